// form: a dialog with a few fields that is sent, and says beside the field what was wrong.
// Not here: what is asked (views/signin, pages/credentials).

import { el, say } from '../core/dom.js';
import { Unknown, rejectionIn } from '../net/outcome.js';
import { t } from '../text/more.js';
import { rejection } from '../text/problems.js';
import { WARNING, note } from './messages.js';

/** @typedef {ReturnType<typeof textField>} Field */
/** @typedef {import('../net/request.js').Refused} Refused */

let count = 0;

/** An error that the page itself has found. Its message is shown as it is. */
export class FormError extends Error {}

/** @param {Refused} error @param {boolean} hasField whether the sentence appears beside a field */
function reason(error, hasField) {
  const problem = error.body?.passkey?.problem;
  if (!problem) return rejection(error);
  if (problem === 'cancelled') return t(hasField ? 'passkey.notUsed' : 'passkey.needed');
  return t(`passkeyProblem.${problem}`);
}

/**
 * Explains why a request failed, or that its outcome is unknown.
 * @param {unknown} error
 */
function explain(error) {
  const refused = rejectionIn(error);
  if (!(error instanceof Unknown)) {
    return refused ? reason(refused, false) : error instanceof FormError ? error.message : t('connection.noResponse');
  }
  // A busy exchange would add "Try again".
  const isTelling = refused && refused.status < 500 && !refused.retryAfter;
  return isTelling ? `${t('error.unclear')} ${reason(refused, false)}` : t('error.unclear');
}

/**
 * Reports a change that failed, or whose outcome is unknown, outside a dialog.
 * @param {unknown} error
 */
export function tellFailure(error) {
  if (error instanceof Unknown) note('bad', t('form.unknown'), explain(error), WARNING, 'unknown');
  else if (rejectionIn(error)?.code === 'shown') note('bad', explain(error), '', WARNING);
  else note('bad', t('form.failed'), explain(error));
}

/**
 * @param {object} plan
 * @param {string} plan.title
 * @param {string} [plan.text]
 * @param {Node[]} [plan.body] between the text and the fields
 * @param {Field[]} plan.fields
 * @param {string} plan.yes
 * @param {(intent: import('../net/outcome.js').Intent) => Promise<unknown>} plan.send `false` if the form has to stay
 * @param {(error: Refused) => Field | undefined} [plan.place] the field that a refusal is about
 * @param {(Node | undefined)[]} [plan.extra] below the button
 */
export function openForm({ title, text = '', body = [], fields, yes, send, place, extra = [] }) {
  const fault = el('p', { class: 'doubt', role: 'alert', hidden: true });
  const button = el('button', { class: 'button' }, yes);
  const intent = {};
  const form = el(
    'form',
    { novalidate: true, onsubmit: submit },
    el('h2', {}, title),
    text ? el('p', { class: 'soft' }, text) : undefined,
    ...body,
    ...fields.map((field) => field.element),
    fault,
    el(
      'div',
      { class: 'confirm-choice' },
      el('button', { type: 'button', class: 'button quiet', onclick: () => dialog.close() }, t('common.back')),
      button,
    ),
    ...extra,
  );
  const dialog = el('dialog', { class: 'confirm', 'aria-label': title, onclose: () => dialog.remove() }, form);

  /** @param {Event} event */
  async function submit(event) {
    event.preventDefault();
    fault.hidden = true;
    for (const field of fields) field.fault('');
    const empty = fields.find((field) => !field.element.hidden && field.input.required && !field.input.value.trim());
    if (empty) {
      empty.fault(t('form.required'));
      return empty.input.focus();
    }
    button.disabled = true;
    const silence = setTimeout(say, 1500, button, t('form.waiting'));
    try {
      if ((await send(intent)) !== false) dialog.close();
    } catch (error) {
      if (dialog.open) report(error);
      else tellFailure(error);
    } finally {
      clearTimeout(silence);
      say(button, yes);
      button.disabled = false;
    }
  }

  /** @param {unknown} error */
  function report(error) {
    const refused = rejectionIn(error);
    const field = refused && place?.(refused);
    fault.hidden = !!field && !(error instanceof Unknown);
    if (!fault.hidden) say(fault, field ? t('error.unclear') : explain(error));
    if (!field) return;
    field.element.hidden = false;
    field.fault(reason(refused, true));
    field.input.focus();
  }

  document.body.append(dialog);
  dialog.showModal();
  return dialog;
}

/** The properties of a field for an email address. With `type=email`, browsers reject or rewrite international ones. */
export const EMAIL = {
  inputmode: 'email',
  autocomplete: 'username',
  autocapitalize: 'none',
  spellcheck: 'false',
  required: true,
};

/**
 * A field for a text.
 * @param {string} name @param {Record<string, unknown>} properties @param {Node} [extra]
 */
export function textField(name, properties, extra) {
  const id = `text-${++count}`;
  const input = el('input', { id, 'aria-describedby': `${id}-wrong`, ...properties });
  const label = el('label', { for: id }, name);
  const wrong = el('span', { class: 'wrong', id: `${id}-wrong`, 'aria-live': 'polite' });
  const element = el(
    'div',
    { class: 'field' },
    el('span', { class: 'name' }, label, extra),
    el('span', { class: 'box' }, input),
    wrong,
  );
  return {
    element,
    input,
    label,
    /** @param {string} text */
    fault(text) {
      say(wrong, text);
      input.setAttribute('aria-invalid', String(text !== ''));
    },
  };
}

/**
 * Offers other values, and keeps the choice where it is still there.
 * @param {HTMLSelectElement} select @param {[string, string][]} options @param {string} [wanted]
 */
export function setOptions(select, options, wanted = select.value) {
  const texts = options.map(([value, text]) => `${value} ${text}`).join();
  if (select.dataset.texts !== texts) {
    select.replaceChildren(...options.map(([value, text]) => el('option', { value }, text)));
    select.dataset.texts = texts;
  }
  if (options.some(([value]) => value === wanted)) select.value = wanted;
}
