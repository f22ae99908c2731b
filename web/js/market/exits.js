// exits: attaches a take profit and a stop loss to a limit order, as an order list.
// Not here: their fields (views/exits).

import { plain } from '../core/decimal.js';

/**
 * Returns the request for the list. A purchase's exits sell its proceeds (OPO), because the commission makes those less
 * than the amount that was ordered.
 * @param {Record<string, string>} entry the parameters of the order without exits
 * @param {bigint} profit @param {bigint} loss prices; one of them may be 0
 * @param {bigint} worst the limit of the stop loss
 */
export function listOf({ symbol, side, type, price, quantity, timeInForce, newClientOrderId }, profit, loss, worst) {
  const isBuying = side === 'BUY';
  const [gains, loses] = !profit || !loss ? ['', ''] : isBuying ? ['Above', 'Below'] : ['Below', 'Above'];
  const stop = {
    [`pending${loses}Type`]: 'STOP_LOSS_LIMIT',
    [`pending${loses}StopPrice`]: plain(loss),
    [`pending${loses}Price`]: plain(worst),
    [`pending${loses}TimeInForce`]: 'GTC',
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
