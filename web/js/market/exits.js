// exits: attaches a take profit and a stop loss to a limit order, as an order list.
// Not here: their fields (views/exits).

import { plain } from '../core/decimal.js';

/**
 * Returns the request for the list. A purchase's exits sell its proceeds (OPO), because the commission makes those less
 * than the amount that was ordered.
 * @param {Record<string, string>} entry the parameters of the order without exits
 * @param {bigint} profit @param {bigint} loss prices; one of them may be 0
 */
export function listOf({ symbol, side, type, price, quantity, timeInForce, newClientOrderId }, profit, loss) {
  const isBuying = side === 'BUY';
  const [gains, loses] = !profit || !loss ? ['', ''] : isBuying ? ['Above', 'Below'] : ['Below', 'Above'];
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
    ...(loss ? { [`pending${loses}Type`]: 'STOP_LOSS', [`pending${loses}StopPrice`]: plain(loss) } : {}),
    pendingSide: isBuying ? 'SELL' : 'BUY',
  };
  return { path: `/api/v3/orderList/${isBuying ? 'opo' : 'oto'}${gains && 'co'}`, params };
}
