// values: converts between the text in a form field and the value in the admin API.
// Not here: elements (forms), the limits of each value (the admin API).

import { plain, text, units } from '../core/decimal.js';
import { typed } from '../core/typed.js';
import { words } from '../text/operator.js';

/**
 * @typedef {'text' | 'word' | 'name' | 'amount' | 'percent' | 'integer' | 'flag' | 'choice' | 'date' | 'time'
 *   | 'password' | 'file'} Kind
 * `word` is an address or id, without white space. `name` is an upper-case word. `percent` is sent as a fraction.
 */

/**
 * Removes white space and invisible characters, and converts full-width ones.
 * @param {string} raw
 */
export const word = (raw) => raw.normalize('NFKC').replace(/[\s\p{Cf}]/gu, '');

/**
 * Parses what was typed or pasted. An empty field gives `undefined`.
 * @param {Kind} kind @param {string} raw @param {string} [unit] may follow an amount
 * @returns {{ value?: string | number, problem?: string }}
 */
export function parse(kind, raw, unit) {
  if (kind === 'word' || kind === 'name') {
    return { value: (kind === 'name' ? word(raw).toUpperCase() : word(raw)) || undefined };
  }
  if (kind === 'password') return { value: raw || undefined };
  if (kind !== 'amount' && kind !== 'percent' && kind !== 'integer') return { value: raw.trim() || undefined };
  const own = kind === 'percent' ? '%' : unit;
  const found = typed(raw, own);
  if ('problem' in found) {
    if (found.problem !== 'twofold') {
      return { problem: found.problem === 'unit' ? words.form.unit(own ?? '') : words.form.number };
    }
    // An integer has no decimals, so its comma can only group thousands.
    return kind === 'integer' ? { value: Number(found.one) } : { problem: words.form.twofold(found.one, found.other) };
  }
  if (found.value === '') return {};
  if (kind === 'integer') {
    const isExact = /^\d+$/.test(found.value) && Number.isSafeInteger(Number(found.value));
    return isExact ? { value: Number(found.value) } : { problem: words.form.integer };
  }
  const most = kind === 'percent' ? 6 : 8;
  if ((found.value.split('.')[1] ?? '').replace(/0+$/, '').length > most) return { problem: words.form.decimals(most) };
  const value = plain(units(found.value) / (kind === 'percent' ? 100n : 1n));
  return { value: value === found.value ? value : unambiguous(value) };
}

/**
 * Adds a zero to an amount such as 1.125, which the API rejects for an asset that is paid in cents.
 * @param {string} amount
 */
const unambiguous = (amount) => (/^[1-9]\d{0,2}\.\d{3}$/.test(amount) ? `${amount}0` : amount);

/**
 * Returns an API value as the text of its field.
 * @param {Kind} kind @param {unknown} value
 */
export function editable(kind, value) {
  if (value === undefined || value === null) return '';
  if (kind !== 'amount' && kind !== 'percent') return String(value);
  return kind === 'percent' ? plain(units(String(value)) * 100n) : unambiguous(plain(units(String(value))));
}

/** @param {string} fraction such as "0.001" */
export const percent = (fraction) => `${text(units(fraction) * 100n)} %`;
