// checklist: what is still open before customers can use the exchange, as `exctl checklist` prints it.

import { el } from '../core/dom.js';
import { words } from '../text/operator.js';
import { read } from './api.js';
import { list } from './list.js';
import { action, badge } from './parts.js';
import { store } from './state.js';

const w = words.checklist;
/** Milliseconds between two automatic checks. Each one logs in to the mail server. */
const PAUSE = 60_000;

/** @typedef {{ topic: string, severity: string, problem: string, remedy: string }} Item */

/** @param {string} text has commands and settings between backticks */
export const marked = (text) =>
  el('span', {}, ...text.split('`').map((part, at) => (at % 2 ? el('code', {}, part) : part)));

export function checklist() {
  let due = 0;
  /** @type {import('./list.js').Table} */
  const table = list({
    ...w,
    name: 'checklist',
    tools: action(w.again, () => table.restart()),
    async load() {
      due = Date.now() + PAUSE;
      /** @type {Item[]} */
      const items = (await read('checklist')).items;
      return { items: items.sort((a, b) => a.severity.localeCompare(b.severity)) };
    },
    cells: ({ severity, problem, remedy }) => [
      severity === 'danger' ? el('strong', { class: 'sell' }, w.danger) : badge(w.warning),
      problem,
      marked(remedy),
    ],
  });
  store.watch('changed', () => (due = 0));
  // A slow mail server must not delay the other panels.
  return { element: table.element, refresh: async () => void (Date.now() >= due && table.refresh()) };
}
