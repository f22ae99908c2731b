// keys: the form that creates an API key, and the description of a key's rights.
// Not here: the list of keys (pages/security).

import { el } from '../core/dom.js';
import { moment } from '../core/time.js';
import { call } from '../net/person.js';
import { account } from '../text/account.js';
import { words } from '../text/en.js';
import { textField } from '../views/field.js';
import { openForm } from '../views/form.js';
import { proofField, showOnce } from './credentials.js';

const w = account.security;

/** @param {{ permissions: string[], addresses: string[], until: number | null }} key */
export function keyText({ permissions, addresses, until }) {
  const rights = ['read', ...permissions].map((name) => w.rights[name]?.[0] ?? name).join(', ');
  const end = until ? w.expires(moment(until / 1000).slice(0, 16)) : '';
  return [permissions.length ? rights : w.readOnly, addresses.join(', '), end].filter(Boolean).join(' · ');
}

/**
 * Asks for a key's terms and creates it. A key is read-only unless the customer selects more.
 * @param {{ factor: boolean }} me @param {() => void} ondone
 */
export function createKey(me, ondone) {
  const label = textField(w.label, { autocomplete: 'off', maxlength: 40 });
  const addresses = textField(w.addresses, { autocomplete: 'off', placeholder: w.anywhere });
  // A text input would join the lines of a pasted list without a separator.
  addresses.input.addEventListener('paste', (event) => {
    const { input } = addresses;
    event.preventDefault();
    const pasted = (event.clipboardData?.getData('text') ?? '').replace(/[\r\n]+/g, ' ');
    input.setRangeText(pasted, input.selectionStart ?? 0, input.selectionEnd ?? 0, 'end');
  });
  const proof = proofField(me.factor);
  const boxes = Object.keys(w.rights).map((value) =>
    el('input', { type: 'checkbox', value, checked: value === 'read', disabled: value === 'read' }),
  );
  const choices = boxes.map((box) => {
    const [name, effect] = w.rights[box.value];
    return el('label', {}, box, el('span', {}, name, el('small', {}, effect)));
  });
  openForm({
    title: w.newKey,
    text: w.keyText,
    body: [el('fieldset', { class: 'rights' }, el('legend', { class: 'soft' }, w.permissions), ...choices)],
    fields: [label, addresses, proof],
    yes: w.newKey,
    async send() {
      const places = addresses.input.value.normalize('NFKC').split(/[\s,;"'[\]\p{Cf}]+/u).filter(Boolean);
      const made = await call('POST', 'keys', {
        label: label.input.value.trim(),
        permissions: boxes.filter((box) => box.checked && !box.disabled).map((box) => box.value),
        ...(places.length ? { addresses: places } : {}),
        [me.factor ? 'code' : 'password']: proof.input.value,
      });
      void showOnce(w.newKey, w.once, [
        [words.key.name, made.apiKey],
        [words.key.secret, made.secretKey],
      ]).then(ondone);
    },
    place(error) {
      if (['code', 'used', 'wrong', 'password'].includes(String(error.code))) return proof;
      if (error.code !== 'input') return undefined;
      return /addresses/.test(error.message) ? addresses : /label/.test(error.message) ? label : undefined;
    },
  });
}
