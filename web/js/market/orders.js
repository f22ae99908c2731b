// orders: the exchange's words for orders and trades, from its answers and from its reports, as one kind of object.
//
// Not here: what people want to place (market/draft).

import { units } from '../core/decimal.js';

/**
 * @typedef {'BUY' | 'SELL'} Way
 * @typedef {object} Order
 * @property {number} id
 * @property {string} client its own id
 * @property {string} symbol
 * @property {Way} side
 * @property {string} type as the exchange names it
 * @property {string} force GTC, IOC or FOK
 * @property {bigint} price 0: at market
 * @property {bigint} stop 0: none
 * @property {number} trail how far behind, in hundredths of a percent; 0: none
 * @property {bigint} shown of an iceberg; 0: all
 * @property {bigint} amount
 * @property {bigint} filled
 * @property {bigint} paid what was filled, in the quote asset
 * @property {bigint} prevented what self-trade prevention has removed
 * @property {string} status
 * @property {string} reason why it expired, as the exchange names it; empty otherwise
 * @property {boolean} isWorking false while it waits for its trigger or for another order
 * @property {number} list the list that it belongs to; -1: none
 * @property {number} time
 * @property {number} started when it began to work; -1: not yet
 * @property {number} changed
 * @property {string} [event] the execution type of the report that it comes from
 *
 * @typedef {{ id: number, order: number, symbol: string, side: Way, price: bigint, amount: bigint, total: bigint,
 *   fee: bigint, feeAsset: string, isMaker: boolean, time: number }} Fill
 */

/** @param {any} one an order as a query answers it @returns {Order} */
export function orderOf(one) {
  return {
    id: one.orderId,
    client: one.clientOrderId,
    symbol: one.symbol,
    side: one.side,
    type: one.type,
    force: one.timeInForce,
    price: units(one.price),
    stop: units(one.stopPrice ?? '0'),
    trail: one.trailingDelta ?? 0,
    shown: units(one.icebergQty ?? '0'),
    // Unknown as long as another order decides it.
    amount: units(one.origQty ?? '0'),
    filled: units(one.executedQty),
    paid: units(one.cummulativeQuoteQty),
    prevented: units(one.preventedQuantity ?? '0'),
    status: one.status,
    reason: one.expiryReason ?? '',
    isWorking: one.isWorking,
    list: one.orderListId ?? -1,
    time: one.time ?? one.transactTime,
    started: one.workingTime ?? -1,
    changed: one.updateTime ?? one.transactTime,
  };
}

/** @param {any} report an executionReport @returns {Order} */
export function reportedOrder(report) {
  return {
    id: report.i,
    client: report.C || report.c,
    symbol: report.s,
    side: report.S,
    type: report.o,
    force: report.f,
    price: units(report.p),
    stop: units(report.P),
    trail: report.d ?? 0,
    shown: units(report.F),
    amount: units(report.q),
    filled: units(report.z),
    paid: units(report.Z),
    prevented: units(report.A ?? '0'),
    status: report.X,
    reason: report.eR ?? '',
    isWorking: 'W' in report,
    list: report.g,
    time: report.O,
    started: report.W ?? -1,
    changed: report.T,
    event: report.x,
  };
}

/** @param {any} one an aggregate trade @returns {import('./state.js').Deal} */
export const dealOf = (one) => ({ id: one.l, price: units(one.p), amount: units(one.q), time: one.T, isSale: one.m });

/** @param {Order} order */
export const isOpen = (order) =>
  order.status === 'NEW' || order.status === 'PARTIALLY_FILLED' || order.status === 'PENDING_NEW';

/** @param {{ type: string }} order */
export const isStop = ({ type }) => /^(STOP_LOSS|TAKE_PROFIT)/.test(type);

/**
 * Whether a post-only order is the take profit of its list. It is the entry if a later order of the list reverses it.
 * @param {Order} order @param {Iterable<Order>} others
 */
export const isTakeProfit = (order, others) =>
  order.type === 'LIMIT_MAKER' &&
  order.list >= 0 &&
  ![...others].some((one) => one.list === order.list && one.id > order.id && one.side !== order.side);

/**
 * How much of an order is filled, in whole percent; only a whole one shows 100.
 * @param {Order} order
 */
export const percent = (order) => (order.amount > 0n ? Number((order.filled * 100n) / order.amount) : 0);

/**
 * The same as people read it: a beginning is not nothing.
 * @param {Order} order
 */
export const partText = (order) => (order.filled > 0n && percent(order) === 0 ? '<1 %' : `${percent(order)} %`);

/**
 * What a filled part cost for one.
 * @param {Order} order @param {bigint} one
 */
export const average = (order, one) => (order.filled > 0n ? (order.paid * one) / order.filled : 0n);
