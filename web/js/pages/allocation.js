// allocation: shows how an account's value is divided among its assets.
// Not here: the values (market/worth).

import { over, share, text } from '../core/decimal.js';
import { el, rows, say } from '../core/dom.js';
import { t } from '../text/more.js';
import { tinted } from './asset.js';

/** The number of parts. The last one stands for all remaining assets. */
const PARTS = 5;

export function allocation() {
  const bar = el('div', { class: 'allocation-bar', 'aria-hidden': 'true' });
  const legend = el('ul', { 'aria-label': t('wallet.allocation') });
  const element = el('div', { class: 'allocation', hidden: true }, bar, legend);

  /** @param {{ asset: string, value: bigint | undefined }[]} holdings the most valuable first */
  function paint(holdings) {
    const parts = holdings.flatMap(({ asset, value }) => (value ? [{ asset, value }] : []));
    const sum = (/** @type {typeof parts} */ some) => some.reduce((all, one) => all + one.value, 0n);
    const total = sum(parts);
    if (parts.length > PARTS) parts.push({ asset: t('wallet.rest'), value: sum(parts.splice(PARTS - 1)) });
    element.hidden = !total;
    // The rows outlive this call, so they must get the total with each update.
    const items = parts.map((one) => ({ ...one, total }));
    /** @typedef {typeof items[0]} Part */
    const key = (/** @type {Part} */ one) => one.asset;
    /** @param {HTMLElement} part @param {string} asset */
    const coloured = (part, asset) => (asset === t('wallet.rest') ? part : tinted(part, asset));
    rows(bar, items, key, ({ asset }) => {
      const piece = coloured(el('i'), asset);
      const update = (/** @type {Part} */ one) => (piece.style.flexBasis = `${share(one.value, one.total) * 100}%`);
      return Object.assign(piece, { update });
    });
    rows(legend, items, key, ({ asset }) => {
      const percent = el('span', { class: 'soft' });
      // Adding half of the last digit rounds to the nearest tenth.
      const update = (/** @type {Part} */ one) =>
        say(percent, `${text(over(one.value * 100n, one.total) + 5_000_000n, 1)} %`);
      return Object.assign(coloured(el('li', {}, asset, ' ', percent), asset), { update });
    });
  }
  return { element, paint };
}
