// form: a dialog with a few fields that is sent, and says beside the field what was wrong.
// Not here: what is asked (views/signin, pages/credentials).

import { el, say } from '../core/dom.js';
import { Refused } from '../net/cluster.js';
import { t } from '../text/more.js';
import { rejection } from '../text/problems.js';

/** @typedef {ReturnType<typeof import('./field.js').textField>} Field */

/** An error that the page itself has found. Its message is shown as it is. */
export class FormError extends Error {}

/** @param {unknown} error @param {boolean} hasField whether the sentence appears beside a field */
function explain(error, hasField) {
  if (!(error instanceof Refused)) return error instanceof FormError ? error.message : t('connection.noResponse');
  return error.body?.passkey ? t(hasField ? 'passkey.notUsed' : 'passkey.needed') : rejection(error);
}

/**
 * @param {object} plan
 * @param {string} plan.title
 * @param {string} [plan.text]
 * @param {Node[]} [plan.body] between the text and the fields
 * @param {Field[]} plan.fields
 * @param {string} plan.yes
 * @param {() => Promise<unknown>} plan.send rejected with `Refused`; `false` if the form has to stay
 * @param {(error: Refused) => Field | undefined} [plan.place] the field that a refusal is about
 * @param {(Node | undefined)[]} [plan.extra] below the button
 */
export function openForm({ title, text = '', body = [], fields, yes, send, place, extra = [] }) {
  const fault = el('p', { class: 'doubt', role: 'alert', hidden: true });
  const button = el('button', { class: 'button' }, yes);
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
    try {
      if ((await send()) !== false) dialog.close();
    } catch (error) {
      const field = error instanceof Refused ? place?.(error) : undefined;
      const sentence = explain(error, !!field);
      if (field) {
        field.element.hidden = false;
        field.fault(sentence);
        field.input.focus();
      } else {
        fault.hidden = false;
        say(fault, sentence);
      }
    } finally {
      button.disabled = false;
    }
  }

  document.body.append(dialog);
  dialog.showModal();
  return dialog;
}
