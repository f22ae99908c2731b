// amend: changes the price or amount of an open order. It is loaded with the dialog (views/change).

import { plain } from '../core/decimal.js';
import { change, newID } from './trade.js';

/** @typedef {import('./orders.js').Order} Order */
/** @typedef {import('./trade.js').Outcome} Outcome */

/**
 * Changes an order. A smaller amount alone keeps its place in the queue; any other change replaces it.
 * @param {Order} order @param {bigint} price @param {bigint} amount
 * @param {'ALL_OR_NOTHING' | 'STOP_ON_FAILURE'} mode STOP_ON_FAILURE loses the order if the new one is rejected
 */
export function amend(order, price, amount, mode) {
  const own = { symbol: order.symbol, newClientOrderId: newID() };
  if (price === order.price && amount < order.amount) {
    return change('PUT', '/api/v3/order/amend/keepPriority', {
      ...own,
      orderId: String(order.id),
      newQty: plain(amount),
    });
  }
  const left = amount - order.filled;
  /** @type {Record<string, string>} */
  const params = {
    ...own,
    side: order.side,
    type: order.type,
    quantity: plain(left),
    price: plain(price),
    cancelReplaceMode: mode,
    cancelOrderId: String(order.id),
  };
  if (order.type !== 'LIMIT_MAKER') params.timeInForce = order.force;
  if (order.stop > 0n) params.stopPrice = plain(order.stop);
  if (order.trail > 0) params.trailingDelta = String(order.trail);
  if (order.shown > 0n) params.icebergQty = plain(order.shown < left ? order.shown : left);
  return change('POST', '/api/v3/order/cancelReplace', params);
}

/**
 * Whether the exchange rejected ALL_OR_NOTHING because it is below behaviour version 7 (-1020), or because the node is
 * an older release (-1130).
 * @param {Outcome} outcome
 */
export const lacksAllOrNothing = (outcome) =>
  outcome.result === 'refused' &&
  (outcome.error.code === -1020 || outcome.error.code === -1130) &&
  outcome.error.message.includes('cancelReplaceMode');
