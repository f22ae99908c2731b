// endings: finds out why an order ended, shrank or stayed open against its owner's expectation.
//
// The emails follow the same rules (Sources/Market/Events/OrderNotice.swift).
// Not here: the sentences and the notes (views/outcomes).

import { isOpen, isStop } from './orders.js';

/** @typedef {import('./orders.js').Order} Order */

/** Milliseconds after which a triggered stop that is still open counts as resting. */
export const REST = 1000;

/** @param {Order} order */
const isResting = (order) => isStop(order) && order.isWorking && isOpen(order);

/**
 * Returns what an order's record says about its fate, as the last part of a message key, or an empty string.
 * @param {Order} order
 */
export function causeOf(order) {
  if (order.status === 'EXPIRED_IN_MATCH') return 'selfTrade';
  if (order.reason) return order.reason;
  if (order.prevented) return 'selfReduced';
  return isStop(order) && order.isWorking && order.price && order.changed >= order.started + REST ? 'rested' : '';
}

/**
 * Returns the cause of which a report must tell the owner, or an empty string. An order that ends in the request that
 * placed it is left to the response. `rests` holds only if the order is still open a moment later.
 * @param {Order} order @param {Order} [before] the same order before the report
 */
export function newsOf(order, before) {
  const { event } = order;
  // The exchange reduces a stop as it triggers, or just before it leaves the pending state.
  if (event === 'REPLACED') return isStop(order) && order.started === order.changed ? 'reduced' : '';
  if (event === 'NEW' && before?.event === 'REPLACED' && before.changed === order.changed && isStop(order)) {
    return 'reduced';
  }
  if (event === 'NEW') return isResting(order) ? 'rests' : '';
  if (!order.reason && event !== 'TRADE_PREVENTION') return '';
  // An exit can fail in the very request that placed its entry.
  const isExit = order.list >= 0 && (!order.isWorking || isStop(order));
  const hasWaited = order.time < order.changed || (isExit && order.reason !== 'OTO_PHASE_ONE_EXPIRED');
  return hasWaited && order.reason !== 'OCO_TRIGGER' ? causeOf(order) : '';
}

/**
 * Returns the entry of a stop that began as a pending leg, once that entry has filled.
 * @param {Order} stop @param {Order[]} others
 */
const filledEntry = (stop, others) =>
  others.find((one) => stop.list >= 0 && one.list === stop.list && one.id < stop.id && one.status === 'FILLED');

/**
 * Whether the exchange may have reduced an order. Only its amendments can tell.
 * @param {Order} order @param {Order[]} others
 */
export const mayBeReduced = (order, others) =>
  isStop(order) &&
  ((order.side === 'BUY' && order.isWorking) || order.amount < (filledEntry(order, others)?.amount ?? 0n));

/**
 * Whether the exchange made one of the amendments: as the stop triggered, or as its entry filled.
 * @param {Order} order @param {Order[]} others
 * @param {{ time: number, origClientOrderId: string, newClientOrderId: string }[]} amendments
 */
export const wasReduced = (order, others, amendments) =>
  amendments.some(
    (one) =>
      one.origClientOrderId === one.newClientOrderId &&
      [order.started, filledEntry(order, others)?.changed].includes(one.time),
  );
