// typed: reads amounts as people type and paste them: with spaces, thousands, a comma, full-width digits, or the name
// of the asset. Where a text can mean two amounts it says so, because a factor of a thousand is money.
//
// Not here: whether the amount is allowed (market/rules).

import { POINT } from './decimal.js';

/** Where digits of other scripts begin; full-width ones are made plain by NFKC. */
const ZEROS = [0x660, 0x6f0, 0x966, 0x9e6];

/**
 * @typedef {{ value: string } | { problem: 'number' | 'unit' } | { problem: 'twofold', one: string, other: string }}
 *   Typed
 */

/** @param {string} raw */
function simple(raw) {
  return [...raw.normalize('NFKC')]
    .map((letter) => {
      const code = letter.codePointAt(0) ?? 0;
      const zero = ZEROS.find((first) => code >= first && code < first + 10);
      return zero === undefined ? letter : String(code - zero);
    })
    .join('')
    .replace(/\p{Cf}/gu, '')
    .replace(/[٫。]/g, '.')
    .replace(/[٬、]/g, ',')
    .replace(/^[\s+]+|\s+$/g, '');
}

/**
 * Removes the unit's name or sign from one end of a text.
 * @param {string} text @param {string} unit
 */
function withoutUnit(text, unit) {
  const isCurrency = /^[A-Z]{3}$/.test(unit);
  const options = /** @type {const} */ ({ style: 'currency', currency: unit, currencyDisplay: 'narrowSymbol' });
  const sign = unit === 'BTC' ? '₿' : isCurrency ? (0).toLocaleString('en', options).replace(/[\d.\s]/g, '') : '';
  for (const name of [unit, sign].filter(Boolean).map((one) => one.toUpperCase())) {
    const upper = text.toUpperCase();
    // A digit at the edge of a name, as in 1INCH, must not be taken from the amount.
    if (upper.endsWith(name) && !/\d\d$/.test(upper.slice(0, upper.length - name.length + 1))) {
      return text.slice(0, -name.length).trim();
    }
    if (upper.startsWith(name)) return text.slice(name.length).trim();
  }
  return text;
}

/**
 * Removes spaces and apostrophes where they group digits by three. Elsewhere they may stand for a decimal mark.
 * @param {string} text
 */
const ungrouped = (text) =>
  text.replace(/^[1-9]\d{0,2}([\s_'’]\d{3})+(?![\d\s_'’])|^0[.,](\d{3}[\s_])+\d{1,3}$/, (all) =>
    all.replace(/[\s_'’]/g, ''),
  );

/**
 * @param {string} raw
 * @param {string} [unit] may stand at either end; any other, such as $, mBTC or million, means another amount
 * @param {string} [point] the decimal mark of the reader's language
 * @returns {Typed} digits with at most one point; empty for an empty text
 */
export function typed(raw, unit = '', point = POINT) {
  // Where the mark is a comma, a single apostrophe can be one too, as in the Spanish 12'50.
  const whole = simple(point === ',' ? raw.replace(/^([^.,'’´]*\d)['’´](?=\d[^.,'’´]*$)/, '$1.') : raw);
  if (whole === '') return { value: '' };
  const text = ungrouped(withoutUnit(whole, unit));
  if (unit && /\d/.test(text) && /^[\p{L}\p{Sc}]|[\p{L}\p{Sc}%]$/u.test(text)) return { problem: 'unit' };
  const [commas, points] = [text.split(',').length - 1, text.split('.').length - 1];
  let result = text;
  if (commas && points) {
    const [thousands, decimal] = text.lastIndexOf(',') > text.lastIndexOf('.') ? ['.', ','] : [',', '.'];
    if (text.split(decimal).length > 2 || !isGrouped(text.split(decimal)[0], thousands)) return { problem: 'number' };
    result = text.replaceAll(thousands, '').replace(decimal, '.');
  } else if (commas > 1 || points > 1) {
    const mark = commas ? ',' : '.';
    if (!isGrouped(text, mark)) return { problem: 'number' };
    result = text.replaceAll(mark, '');
  } else if (commas) {
    result = text.replace(',', '.');
  }
  if (!/^(\d+\.?\d*|\.\d+)$/.test(result)) return { problem: 'number' };
  const value = result.replace(/^0+(?=\d)/, '').replace(/^\./, '0.');
  // After the language's own mark, only a needless last zero suggests thousands. Otherwise 1.234 could not be entered.
  if (/^[1-9]\d{0,2}\.\d{3}$/.test(value) && (!text.includes(point) || value.endsWith('0'))) {
    return { problem: 'twofold', one: value.replace('.', ''), other: value.replace(/\.?0+$/, '') };
  }
  return { value };
}

/** @param {string} text @param {string} mark */
function isGrouped(text, mark) {
  const [first, ...rest] = text.split(mark);
  return /^[1-9]\d{0,2}$/.test(first) && rest.every((group) => /^\d{3}$/.test(group));
}
