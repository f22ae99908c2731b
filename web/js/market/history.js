// history: orders and trades of the past over all markets, page by page from the newest on.
// Not here: what is open now (market/account).

import { units } from '../core/decimal.js';
import { query } from './account.js';
import { mayBeReduced, wasReduced } from './endings.js';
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

/** The most orders of one page whose amendments are fetched, because each takes a request. */
const LOOKUPS = 20;
/**
 * The results so far, by market and order id.
 * @type {Map<string, boolean>}
 */
const reduced = new Map();

/**
 * Finds out whether the exchange reduced a closed order for lack of funds.
 * @param {Order} order @param {Order[]} page
 */
export async function isReduced(order, page) {
  const key = `${order.symbol} ${order.id}`;
  if (!reduced.has(key) && mayBeReduced(order, page)) {
    if (page.filter((one) => mayBeReduced(one, page)).indexOf(order) >= LOOKUPS) return false;
    const { body } = await query('/api/v3/order/amendments', { symbol: order.symbol, orderId: String(order.id) });
    reduced.set(key, wasReduced(order, page, body));
  }
  return reduced.get(key) ?? false;
}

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
