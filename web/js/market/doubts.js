// doubts: finds the prices of an order that look like mistakes.
// Not here: asking about them (views/review).

import { ONE, over } from '../core/decimal.js';

/** @typedef {import('./draft.js').Draft} Draft */

/** A limit price that is this much worse than the price at which its order starts looks like a mistake. */
const FAR = ONE / 50n;

/**
 * Returns the prices of an order that look like mistakes. Every price is checked, whatever the kind of order.
 * @param {Pick<Draft, 'side' | 'price' | 'stop'> & Partial<Draft>} order a price that it lacks is 0
 * @param {bigint} last the market's price, or 0 if it has none
 * @returns {{ field: 'price' | 'stop' | 'below', from: 'market' | 'trigger', off: bigint }[]} `off` is a part of one
 */
export function farPrices({ side, price, stop, below = 0n }, last) {
  /** @type {ReturnType<typeof farPrices>} */
  const found = [];
  /** @param {'price' | 'below'} field @param {bigint} limit @param {bigint} trigger */
  function check(field, limit, trigger) {
    const start = trigger || last;
    const off = limit && start ? over(limit - start, start) : 0n;
    if (side === 'BUY' ? off > FAR : off < -FAR) found.push({ field, from: trigger ? 'trigger' : 'market', off });
  }
  // The trigger of an OCO belongs to its other leg.
  check('price', price, below ? 0n : stop);
  if (stop && last && (stop > last * 2n || stop * 2n < last)) {
    found.push({ field: 'stop', from: 'market', off: over(stop - last, last) });
  }
  check('below', below, stop);
  return found;
}
