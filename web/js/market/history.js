// history: orders and trades of the past over all markets, page by page from the newest on.
// Not here: what is open now (market/account).

import { units } from '../core/decimal.js';
import { query } from './account.js';
import { orderOf } from './orders.js';

/**
 * What is wanted; an empty text means all. Times are milliseconds.
 * @typedef {{ symbol?: string, side?: string, status?: string, startTime?: number, endTime?: number }} Filter
 * @typedef {import('./orders.js').Order} Order
 * @typedef {import('./orders.js').Fill} Fill
 */

/**
 * At least so many entries, newest first, and where older ones begin. The exchange's answers can be short of them, for
 * it looks at a part of the past at a time.
 * @template Entry
 * @param {'orders' | 'trades'} kind @param {(one: any) => Entry} read
 * @param {Filter} filter @param {number} count @param {string} [before] the `next` of the newer ones
 * @returns {Promise<{ entries: Entry[], next: string | undefined }>}
 */
async function past(kind, read, filter, count, before) {
  const wanted = Object.entries(filter).filter(([, value]) => value);
  const params = Object.fromEntries(wanted.map(([name, value]) => [name, String(value)]));
  /** @type {Entry[]} */
  const entries = [];
  let next = before;
  do {
    const limit = String(Math.min(1000, count - entries.length));
    const { body } = await query(`/castle/v1/${kind}`, { ...params, limit, ...(next ? { before: next } : {}) });
    entries.push(...body[kind].map(read));
    next = body.next ?? undefined;
  } while (next && entries.length < count);
  return { entries, next };
}

/**
 * Orders that are over.
 * @param {Filter} filter @param {number} count @param {string} [before]
 */
export const pastOrders = (filter, count, before) => past('orders', orderOf, filter, count, before);

/**
 * Trades.
 * @param {Filter} filter @param {number} count @param {string} [before]
 */
export const pastFills = (filter, count, before) => past('trades', fillOf, filter, count, before);

/** @param {any} one a trade as a query answers it @returns {Fill} */
function fillOf(one) {
  return {
    id: one.id,
    order: one.orderId,
    symbol: one.symbol,
    side: one.isBuyer ? 'BUY' : 'SELL',
    price: units(one.price),
    amount: units(one.qty),
    total: units(one.quoteQty),
    fee: units(one.commission),
    feeAsset: one.commissionAsset,
    isMaker: one.isMaker,
    time: one.time,
  };
}
