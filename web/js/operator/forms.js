// forms: the dialogs that describe a change before they make it.
//
// Invariant: an error never closes a dialog or clears a field. It appears beside the field that it names.
// Not here: parsing (values), the changes themselves.

import { el, say } from '../core/dom.js';
import { words } from '../text/operator.js';
import { Refused, sentence } from './api.js';
import { choice, facts, field, number } from './parts.js';
import { store } from './state.js';
import { editable, parse, percent } from './values.js';

/**
 * @typedef {{ name: string, label: string, kind?: import('./values.js').Kind, value?: any, unit?: string,
 *   unitFrom?: string, hint?: string, options?: Record<string, string>, isOptional?: boolean, zero?: string }} Spec
 * `name` is that of the API's field. `unitFrom` names the field in which the amount's asset is chosen. `zero` is
 * the meaning of 0.
 * @typedef {Record<string, any>} Values
 */

let hints = 0;

/** @param {Values} values @param {Spec[]} specs @returns {Values} */
const picked = (values, specs) => Object.fromEntries(specs.map(({ name }) => [name, values[name] ?? '']));

/** @param {Spec} spec */
function control(spec) {
  const { label, kind = 'text', value, unit, hint, options } = spec;
  const wrong = el('span', { class: 'wrong', id: `wrong-${(hints += 1)}` });
  let element, input;
  if (kind === 'flag') {
    input = el('input', { type: 'checkbox', checked: value === true });
    element = el('label', { class: 'check' }, input, label);
  } else if (options) {
    ({ element, select: input } = choice(label, options));
    input.value = String(value ?? Object.keys(options)[0] ?? '');
  } else {
    const type = kind === 'time' ? 'datetime-local' : ['date', 'password', 'file'].includes(kind) ? kind : 'text';
    ({ element, input } = field(label, { type, value: editable(kind, value) }));
    const suffix = kind === 'percent' ? '%' : unit;
    if (suffix) input.after(el('span', { class: 'unit', 'aria-hidden': 'true' }, suffix));
  }
  input.setAttribute('aria-describedby', wrong.id);
  /** @type {HTMLInputElement | HTMLSelectElement} */
  const box = input;
  return {
    spec,
    element: el('div', { class: `control ${kind}` }, element, hint && el('span', { class: 'hint' }, hint), wrong),
    focus: () => box.focus(),
    /** @param {string} problem */
    blame(problem) {
      say(wrong, problem);
      box.setAttribute('aria-invalid', String(problem !== ''));
    },
    typed: () => box.value,
    /** @param {string} [asset] @returns {{ value?: unknown, problem?: string }} */
    read(asset) {
      if (box instanceof HTMLInputElement && kind === 'flag') return { value: box.checked };
      /** @type {{ value?: unknown, problem?: string }} */
      const found = 'files' in box && box.files ? { value: box.files[0] } : parse(kind, box.value, asset ?? unit);
      return found.value === undefined && !found.problem && !spec.isOptional ? { problem: words.form.missing } : found;
    },
  };
}

/**
 * Returns a value as an operator reads it.
 * @param {Spec} spec @param {any} value
 */
export function shown({ kind, unit, options, zero }, value) {
  if (kind === 'flag') return value ? words.people.yes : words.people.no;
  if ((value ?? '') === '') return words.none;
  if (zero && !Number(value)) return zero;
  if (kind === 'file') return value.name;
  if (kind === 'percent') return percent(value);
  if (kind === 'time') return value.replace('T', ' ');
  const isNumber = kind === 'amount' || kind === 'integer';
  return options?.[value] ?? [isNumber ? number(String(value)) : String(value), unit].filter(Boolean).join(' ');
}

/**
 * Opens the dialog for a change. With `review`, a second step lists the new values before they are sent: all of them,
 * or only those that differ from the current ones. `effect` adds a sentence to that step or replaces it, and may reject
 * the values.
 * Without `yes`, the dialog only shows its contents.
 * @param {{ title: string, text: string, yes?: string, isBad?: boolean, isWide?: boolean, body?: Node[],
 *   fields?: Spec[], review?: 'all' | 'changes',
 *   effect?: (values: Values, changed: Values) => string | Promise<string | HTMLElement>,
 *   other?: HTMLElement, change?: (values: Values, changed: Values) => Promise<any> }} question
 */
export function confirm(question) {
  const { title, text, yes = '', isBad = false, isWide = false, body = [], fields = [], review, change } = question;
  const controls = fields.map(control);
  const form = el('div', { class: 'controls' }, ...controls.map((one) => one.element));
  const summary = el('div', { class: 'effect', tabindex: -1 });
  const wrong = el('p', { class: 'sell', role: 'alert' });
  const go = el('button', { class: 'button', hidden: !yes });
  const back = () => (review && form.hidden ? step(false) : dialog.close());
  const no = el('button', { class: 'button quiet', type: 'button', onclick: back }, yes ? words.back : words.close);
  const onsubmit = (/** @type {Event} */ event) => (event.preventDefault(), void submit());
  const dialog = el(
    'dialog',
    { 'aria-label': title, class: isWide || fields.length > 4 ? 'wide' : '', onclose: () => dialog.remove() },
    el('h2', { tabindex: -1, autofocus: fields.length === 0 || isWide }, title),
    el('p', { class: 'soft' }, text),
    el('form', { onsubmit }, ...body, form, summary, wrong, el('div', { class: 'choice' }, question.other, no, go)),
  );

  /** @param {boolean} isReview */
  function step(isReview) {
    [form.hidden, summary.hidden] = [isReview, !isReview];
    const isLast = isReview || !review;
    say(go, isLast ? yes : words.form.review);
    go.classList.toggle('selling', isLast && isBad);
    say(wrong, '');
    if (isReview) summary.focus();
  }

  /** @param {Values} values @param {Spec[]} changed */
  async function summarise(values, changed) {
    if (review === 'changes' && !changed.length) return say(wrong, words.form.same);
    const lines = (review === 'all' ? fields : changed).map((spec) => {
      const now = el('strong', {}, shown(spec, values[spec.name]));
      const old = review === 'changes' && el('span', { class: 'soft' }, `${shown(spec, spec.value)} → `);
      return /** @type {[string, Node]} */ ([spec.label, el('span', {}, old, now)]);
    });
    const effect = await question.effect?.(values, picked(values, changed));
    summary.replaceChildren(...(effect instanceof HTMLElement ? [effect] : [facts(lines), el('p', {}, effect)]));
    step(true);
  }

  /** @param {Refused} error */
  function report({ message }) {
    // The operator may have closed the dialog while it waited.
    if (!dialog.open) return tell(`${title.replace(/\?$/, '')}: ${sentence(message)}`, 60_000);
    // The admin API starts a message with the name of the field that it rejects.
    const named = controls.find(({ spec }) => message.startsWith(`${spec.name} `));
    const unknown = controls.find(({ spec }) => message.startsWith(`no such ${spec.name}`));
    const one = named ?? unknown;
    if (!one) return say(wrong, sentence(message));
    step(false);
    one.blame(sentence(named ? one.spec.label + message.slice(one.spec.name.length) : message));
    one.focus();
  }

  async function submit() {
    /** @param {Spec} spec */
    const assetOf = ({ unitFrom }) =>
      controls
        .find(({ spec }) => spec.name === unitFrom)
        ?.typed()
        .split(' ')[0];
    const results = controls.map((one) => one.read(assetOf(one.spec)));
    controls.forEach((one, at) => one.blame(results[at].problem ?? ''));
    const invalid = controls.find((_, at) => results[at].problem);
    if (invalid) return invalid.focus();
    /** @type {Values} */
    const values = Object.fromEntries(fields.map(({ name }, at) => [name, results[at].value]));
    const changed = fields.filter((spec) => shown(spec, values[spec.name]) !== shown(spec, spec.value));
    const isPreview = review && !form.hidden;
    go.disabled = !isPreview;
    const silence = setTimeout(() => isPreview || say(go, words.form.waiting), 1500);
    say(wrong, '');
    try {
      if (isPreview) return await summarise(values, changed);
      const result = await change?.(values, picked(values, changed));
      dialog.close();
      const told = result?.told ?? (result?.proposal ? words.form.proposed(result.proposal) : words.form.done(title));
      if (result?.warning) tell(`${told} ${sentence(result.warning)}`, 60_000);
      else tell(told);
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
      report(error);
    } finally {
      clearTimeout(silence);
      if (go.textContent === words.form.waiting) say(go, yes);
      go.disabled = false;
      if (!isPreview) store.mark('changed');
    }
  }

  step(false);
  document.body.append(dialog);
  dialog.showModal();
  return dialog;
}

/**
 * Reads what a dialog needs before it opens, and reports a failure.
 * @param {() => Promise<unknown>} open
 */
export const prepare = (open) =>
  open().catch((error) => {
    if (!(error instanceof Refused)) throw error;
    tell(sentence(error.message));
  });

/**
 * The optional reason that the audit log records.
 * @type {Spec}
 */
export const NOTE = {
  name: 'note',
  label: words.withdrawals.reason,
  isOptional: true,
  hint: words.form.note,
};

export const toast = el('p', { class: 'toast', 'aria-live': 'polite' });
let timer = 0;

/**
 * Reports the result of a change.
 * @param {string} text @param {number} [life] milliseconds
 */
export function tell(text, life = 8000) {
  toast.textContent = text;
  clearTimeout(timer);
  timer = setTimeout(() => toast.replaceChildren(), life);
}

/**
 * Prompts for a new authenticator code.
 * @returns {Promise<string | undefined>}
 */
export const askCode = () =>
  new Promise((resolve) => {
    const { element, input } = field(words.code.name, { autocomplete: 'one-time-code', inputmode: 'numeric' });
    /** @type {string | undefined} */
    let code;
    const onsubmit = (/** @type {Event} */ event) => {
      event.preventDefault();
      code = input.value.normalize('NFKC').replace(/[^!-~]/g, '');
      dialog.close();
    };
    const buttons = el(
      'div',
      { class: 'choice' },
      el('button', { class: 'button quiet', type: 'button', onclick: () => dialog.close() }, words.back),
      el('button', { class: 'button' }, words.code.yes),
    );
    const dialog = el(
      'dialog',
      { 'aria-label': words.code.title, onclose: () => (dialog.remove(), resolve(code)) },
      el('h2', {}, words.code.title),
      el('p', { class: 'soft' }, words.code.text),
      el('form', { onsubmit }, element, buttons),
    );
    document.body.append(dialog);
    dialog.showModal();
  });
