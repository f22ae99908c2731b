// exits: builds the request for an order, and the order list that attaches a take profit and a stop loss to it. It is
// loaded at the login.
//
// Invariant: every request has a limit price, unless the exchange sets one when the order triggers.
// Not here: the fields (views/ticket, views/exits).

import { plain } from '../core/decimal.js';
import { FIELDS, TYPES } from './draft.js';

/** @typedef {import('./draft.js').Draft} Draft */

/**
 * The request that places an order under an id of its own.
 * @param {Draft} draft @param {import('./rules.js').Market} market @param {string} id
 * @returns {import('./draft.js').Request}
 */
export function requestOf(draft, market, id) {
  const { kind, side } = draft;
  /** @type {Record<string, string>} */
  const params = { symbol: market.symbol, side };
  if (kind === 'pair') {
    return { path: '/api/v3/orderList/oco', params: { ...params, ...pairOf(draft), listClientOrderId: id } };
  }
  params.type = kind === 'limit' && draft.isPostOnly ? 'LIMIT_MAKER' : TYPES[kind];
  params.quantity = plain(draft.amount);
  if (FIELDS[kind].includes('price')) {
    params.price = plain(draft.price);
    if (params.type !== 'LIMIT_MAKER') params.timeInForce = draft.force;
  } else if (kind === 'market' || !market.limitsStops) {
    params.type = kind === 'market' ? 'LIMIT' : `${params.type}_LIMIT`;
    params.price = plain(draft.worst ?? 0n);
    params.timeInForce = kind === 'market' ? 'IOC' : 'GTC';
  }
  if (FIELDS[kind].includes('stop')) params.stopPrice = plain(draft.stop);
  if (kind === 'trail') params.trailingDelta = String(draft.trail);
  if (kind === 'iceberg') params.icebergQty = plain(draft.shown);
  params.newClientOrderId = id;
  return draft.asList?.(params) ?? { path: '/api/v3/order', params };
}

/**
 * Selling, the limit stands above the market and the stop below; buying the other way round.
 * @param {Draft} draft
 */
function pairOf({ side, amount, price, stop, below }) {
  const [limit, loss] = side === 'SELL' ? ['above', 'below'] : ['below', 'above'];
  return {
    quantity: plain(amount),
    [`${limit}Type`]: 'LIMIT_MAKER',
    [`${limit}Price`]: plain(price),
    [`${loss}Type`]: 'STOP_LOSS_LIMIT',
    [`${loss}StopPrice`]: plain(stop),
    [`${loss}Price`]: plain(below),
    [`${loss}TimeInForce`]: 'GTC',
  };
}

/**
 * Returns the request for the list. A purchase's exits sell its proceeds (OPO), because the commission makes those less
 * than the amount that was ordered.
 * @param {Record<string, string>} entry the parameters of the order without exits
 * @param {bigint} profit @param {bigint} loss prices; one of them may be 0
 * @param {bigint} worst the limit of the stop loss, or 0 if the exchange sets it
 */
export function listOf({ symbol, side, type, price, quantity, timeInForce, newClientOrderId }, profit, loss, worst) {
  const isBuying = side === 'BUY';
  const [gains, loses] = !profit || !loss ? ['', ''] : isBuying ? ['Above', 'Below'] : ['Below', 'Above'];
  const stop = {
    [`pending${loses}Type`]: worst ? 'STOP_LOSS_LIMIT' : 'STOP_LOSS',
    [`pending${loses}StopPrice`]: plain(loss),
    ...(worst ? { [`pending${loses}Price`]: plain(worst), [`pending${loses}TimeInForce`]: 'GTC' } : {}),
  };
  /** @type {Record<string, string>} */
  const params = {
    symbol,
    listClientOrderId: newClientOrderId,
    workingSide: side,
    workingType: type,
    workingPrice: price,
    workingQuantity: quantity,
    ...(timeInForce ? { workingTimeInForce: timeInForce } : {}),
    ...(isBuying ? {} : { pendingQuantity: quantity }),
    ...(profit ? { [`pending${gains}Type`]: 'LIMIT_MAKER', [`pending${gains}Price`]: plain(profit) } : {}),
    ...(loss ? stop : {}),
    pendingSide: isBuying ? 'SELL' : 'BUY',
  };
  return { path: `/api/v3/orderList/${isBuying ? 'opo' : 'oto'}${gains && 'co'}`, params };
}
