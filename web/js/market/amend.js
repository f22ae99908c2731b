// amend: changes the price, trigger or amount of an open order. It is loaded with the dialog (views/change).

import { plain } from '../core/decimal.js';
import { isStop } from './orders.js';
import { change, newID } from './trade.js';

/** @typedef {import('./orders.js').Order} Order */

/** @typedef {Pick<Order, 'price' | 'amount' | 'stop' | 'trail'>} Terms */

/**
 * Whether the new terms only reduce the amount, which needs no replacement.
 * @param {Order} order @param {Terms} terms
 */
export const keepsPlace = (order, { price, amount, stop, trail }) =>
  price === order.price && stop === order.stop && trail === order.trail && amount < order.amount;

/** @param {Order} order @param {Terms} terms */
function typeOf(order, { price }) {
  if (!isStop(order)) return order.type;
  // A stop that has triggered must not wait for its trigger again.
  if (order.isWorking) return 'LIMIT';
  return price && !order.type.endsWith('_LIMIT') ? `${order.type}_LIMIT` : order.type;
}

/**
 * Changes an order. A smaller amount alone keeps its place in the queue; any other change replaces it.
 * @param {Order} order @param {Terms} terms
 */
export function amend(order, terms) {
  const own = { symbol: order.symbol, newClientOrderId: newID() };
  if (keepsPlace(order, terms)) {
    return change('PUT', '/api/v3/order/amend/keepPriority', {
      ...own,
      orderId: String(order.id),
      newQty: plain(terms.amount),
    });
  }
  const left = terms.amount - order.filled;
  /** @type {Record<string, string>} */
  const params = {
    ...own,
    side: order.side,
    type: typeOf(order, terms),
    quantity: plain(left),
    cancelReplaceMode: 'ALL_OR_NOTHING',
    cancelOrderId: String(order.id),
  };
  if (terms.price > 0n) params.price = plain(terms.price);
  if (params.type.endsWith('LIMIT')) params.timeInForce = order.type.endsWith('LIMIT') ? order.force : 'GTC';
  if (!order.isWorking) {
    if (terms.stop > 0n) params.stopPrice = plain(terms.stop);
    if (terms.trail > 0) params.trailingDelta = String(terms.trail);
    // If the order triggers and trades while this request is on its way, its whole amount must not be placed again.
    params.cancelRestrictions = 'ONLY_NEW';
  }
  if (order.shown > 0n) params.icebergQty = plain(order.shown < left ? order.shown : left);
  return change('POST', '/api/v3/order/cancelReplace', params);
}
