// field: one amount that people type. What they write is kept as they wrote it; it is read when they leave the field,
// and a text that is no amount, or could be two, is answered beside it.
// Not here: what the amounts mean together (views/ticket).

import { el, say } from '../core/dom.js';
import { local, plain, units } from '../core/decimal.js';
import { typed } from '../core/typed.js';
import { t } from '../text/text.js';

let count = 0;

/**
 * @param {object} plan
 * @param {string} plan.name
 * @param {() => bigint} [plan.step] by which the arrow keys go
 * @param {() => void} plan.onchange somebody has changed it
 * @param {Node} [plan.extra] what stands beside the name
 */
export function amountField({ name, step = () => 0n, onchange, extra }) {
  const id = `field-${++count}`;
  const input = el('input', {
    id,
    inputmode: 'decimal',
    autocomplete: 'off',
    spellcheck: 'false',
    enterkeyhint: 'done',
    'aria-describedby': `${id}-wrong`,
    maxlength: 40,
  });
  const unit = el('span', { class: 'unit' });
  const label = el('label', { for: id }, name);
  const wrong = el('span', { class: 'wrong', id: `${id}-wrong`, 'aria-live': 'polite' });
  const element = el(
    'div',
    { class: 'field number' },
    el('span', { class: 'name' }, label, extra),
    el('span', { class: 'box' }, input, unit),
    wrong,
  );

  const read = () => typed(input.value, unit.textContent ?? '');

  /** @param {string} text */
  function fault(text) {
    say(wrong, text);
    input.setAttribute('aria-invalid', String(text !== ''));
  }

  /**
   * The amount; `undefined` for what is none.
   * @returns {bigint | undefined}
   */
  function value() {
    const found = read();
    return 'value' in found ? units(found.value || '0') : undefined;
  }

  /** Shows why the text is not an amount, or clears the message. */
  function explain() {
    const found = read();
    if (!('problem' in found)) fault('');
    else if (found.problem === 'twofold') fault(t('invalid.ambiguous', { one: found.one, other: local(found.other) }));
    else fault(found.problem === 'unit' ? t('invalid.unit', { unit: unit.textContent ?? '' }) : t('invalid.number'));
  }

  input.addEventListener('input', () => {
    explain();
    onchange();
  });
  input.addEventListener('change', () => {
    const found = read();
    if ('value' in found) input.value = local(found.value);
  });
  input.addEventListener('keydown', (event) => {
    if (event.key !== 'ArrowUp' && event.key !== 'ArrowDown') return;
    event.preventDefault();
    const size = step() * (event.shiftKey ? 100n : 1n) * (event.key === 'ArrowUp' ? 1n : -1n);
    const next = (value() ?? 0n) + size;
    if (size === 0n || next < 0n) return;
    input.value = local(plain(next));
    fault('');
    onchange();
  });

  return {
    element,
    input,
    label,
    value,
    fault,
    explain,
    /**
     * Writes an amount; an empty one clears the field.
     * @param {bigint | undefined} amount @param {number} [decimals]
     */
    set(amount, decimals) {
      const padded = amount ? plain(amount, decimals) : '';
      const text = local('value' in typed(local(padded)) ? padded : plain(units(padded)));
      if (input.value !== text) input.value = text;
      fault('');
    },
    /** @param {string} text */
    setUnit: (text) => say(unit, text),
  };
}

/**
 * A choice of a few.
 * @param {string} name @param {[string, string][]} options values and texts @param {(value: string) => void} onchange
 * @param {Node} [extra] what stands beside the name
 */
export function choiceField(name, options, onchange, extra) {
  const id = `field-${++count}`;
  const select = el(
    'select',
    { id, 'aria-label': name, onchange: () => onchange(select.value) },
    ...options.map(([value, text]) => el('option', { value }, text)),
  );
  const element = el(
    'div',
    { class: 'field' },
    el('span', { class: 'name' }, el('label', { for: id }, name), extra),
    el('span', { class: 'box' }, select),
  );
  return { element, select };
}
