// proof: code that the public proof page and the wallet's panel share.
// Not here: the page (pages/reserves), the panel (pages/inclusion).

import { saveFile } from '../core/csv.js';
import { el } from '../core/dom.js';
import { moment } from '../core/time.js';
import { read } from '../net/cluster.js';

// The trade page does not need these styles, so they load with this module.
document.head.append(el('link', { rel: 'stylesheet', href: new URL('../../css/reserves.css', import.meta.url) }));

/**
 * Formats a time in UTC, as in statements.
 * @param {string} time ISO 8601
 */
export const when = (time) =>
  `${moment(Date.parse(`${time.slice(0, 10)}T12:00`)).slice(0, -8)}${time.slice(11, 19)} UTC`;

/** @returns {Promise<any>} the response of `GET /castle/v1/reserves` */
export const fetchSummary = async () => (await read('/castle/v1/reserves', { cache: 'no-store' })).body;

/**
 * Hands a JSON file to the browser.
 * @param {string} name @param {unknown} value
 */
export const saveJSON = (name, value) => saveFile(name, JSON.stringify(value, null, 1), 'application/json');

/**
 * Returns a table whose first column names an asset and whose other columns are right-aligned.
 * @param {string} label @param {string[]} columns @param {(Node | string)[][]} lines
 */
export function table(label, columns, lines) {
  /** @param {number} column */
  const kind = (column) => (column ? 'number' : undefined);
  const head = columns.map((name, i) => el('th', { scope: 'col', class: kind(i) }, name));
  const body = lines.map((cells) => el('tr', {}, ...cells.map((cell, i) => el('td', { class: kind(i) }, cell))));
  return el('table', { 'aria-label': label }, el('thead', {}, el('tr', {}, ...head)), el('tbody', {}, ...body));
}
