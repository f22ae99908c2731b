// parts: what the console's panels are made of: tables, and the question before each change.
// Not here: what they show.

import { text, units } from '../core/decimal.js';
import { el, rows, say } from '../core/dom.js';
import { words } from '../text/operator.js';
import { Refused, sentence } from './api.js';
import { store } from './state.js';

/**
 * A panel with a table. Columns whose name ends with `>` stand on the right.
 * @template Item
 * @param {{ title: string, name: string, columns: string[], topics: string[], none?: string,
 *   key: (item: Item) => string, items: () => Item[],
 *   make: () => { cells: (Node | string)[], update: (item: Item) => void }, tools?: Node }} table
 */
export function panel({ title, name, columns, topics, none = '', key, items, make, tools }) {
  const body = el('tbody');
  const note = el('p', { class: 'panel-none soft' });
  const head = el('tr', {}, ...columns.map(headCell));
  const side = el('span', { class: 'soft' });
  const element = el(
    'section',
    { class: `panel list ${name}`, 'aria-label': title },
    el('header', {}, el('h2', {}, title), tools ?? side),
    el(
      'div',
      { class: 'list-scroll', tabindex: 0, role: 'group', 'aria-label': title },
      el('table', {}, el('thead', {}, head), body),
    ),
    note,
  );
  store.on([...topics, 'reasons'], () => {
    const list = items();
    rows(body, list, key, () => {
      const row = make();
      const cells = row.cells.map((cell, at) => el('td', { class: columns[at]?.endsWith('>') ? 'number' : '' }, cell));
      return Object.assign(el('tr', {}, ...cells), { update: row.update });
    });
    const reason = store.state.reasons[name];
    say(note, reason ?? none);
    note.hidden = list.length > 0 && !reason;
  });
  return { element, side };
}

/** @param {string} name */
const headCell = (name) =>
  name.trim() === '' || name === ' >'
    ? el('td')
    : el('th', { scope: 'col', class: name.endsWith('>') ? 'number' : '' }, name.replace(/>$/, ''));

/**
 * Texts that a row changes.
 * @param {number} count
 */
export const texts = (count) => Array.from({ length: count }, () => el('span'));

/**
 * Says what a change will do, and makes it when somebody agrees. A refusal stays in the question, with its reason.
 * @param {{ title: string, text: string, yes: string, isBad?: boolean, body?: Node[],
 *   change: () => Promise<unknown> }} question `body`: what else has to be said
 */
export function confirm({ title, text, yes, isBad = false, body = [], change }) {
  const wrong = el('p', { class: 'sell', role: 'alert' });
  const go = el('button', { class: `button ${isBad ? 'selling' : ''}` }, yes);
  const no = el('button', { class: 'button quiet', onclick: () => dialog.close() }, words.back);
  const dialog = el(
    'dialog',
    { 'aria-label': title, onclose: () => dialog.remove() },
    el('h2', {}, title),
    el('p', { class: 'soft' }, text),
    ...body,
    wrong,
    el('div', { class: 'choice' }, no, go),
  );
  go.addEventListener('click', async () => {
    go.disabled = true;
    try {
      await change();
      dialog.close();
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
      say(wrong, sentence(error.message));
    } finally {
      go.disabled = false;
    }
  });
  document.body.append(dialog);
  dialog.showModal();
}

/**
 * A field with its name.
 * @param {string} name @param {Record<string, unknown>} [properties]
 */
export function field(name, properties = {}) {
  const input = el('input', { autocomplete: 'off', spellcheck: 'false', ...properties });
  const box = el('span', { class: 'box' }, input);
  return { element: el('label', { class: 'field' }, el('span', { class: 'name' }, name), box), input };
}

/**
 * A choice of a few, with its name.
 * @param {string} name @param {Record<string, string>} options texts by their values
 */
export function choice(name, options) {
  const select = el('select', {}, ...Object.entries(options).map(([value, text]) => el('option', { value }, text)));
  const box = el('span', { class: 'box' }, select);
  return { element: el('label', { class: 'field' }, el('span', { class: 'name' }, name), box), select };
}

/** @param {string} amount as the exchange writes it */
export const number = (amount) => text(units(amount));

/** @param {string} address */
export const brief = (address) => (address.length > 24 ? `${address.slice(0, 10)}…${address.slice(-6)}` : address);
