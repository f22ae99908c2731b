// range: fits the worst price of a market order into the PERCENT_PRICE filters, which would reject it otherwise.
//
// Invariant: the order never gets a worse price than the one that the customer has seen.
// Not here: choosing the worst price (market/draft).

import { floor, times, units } from '../core/decimal.js';
import { read } from '../net/cluster.js';

/** @typedef {import('./draft.js').Draft} Draft */
/** @typedef {import('./rules.js').Market} Market */

/**
 * @param {Draft} draft @param {Market} market
 * @param {bigint} reference the price that the filters surround, or 0 if there is none
 * @returns {Draft}
 */
export function fitted(draft, market, reference) {
  const { side, worst = 0n } = draft;
  const [down, up] = market.range[side];
  if (!reference || !worst) return draft;
  const [low, high] = [-floor(-times(reference, down), market.tick), floor(times(reference, up), market.tick)];
  const isAbove = up > 0n && worst > high;
  if (worst >= low && !isAbove) return draft;
  // If the edge is a worse price, no price would do, and the exchange says so.
  return isAbove === (side === 'BUY') ? { ...draft, worst: isAbove ? high : low } : draft;
}

/**
 * Fetches the reference price if the order needs it. Without a response, the exchange's own check decides.
 * @param {Draft} draft @param {Market} market
 */
export async function admitted(draft, market) {
  if (draft.kind !== 'market' || !market.range[draft.side].some(Boolean)) return draft;
  const query = new URLSearchParams({ symbol: market.symbol });
  const answer = await read(`/api/v3/referencePrice?${query}`).catch(() => undefined);
  return fitted(draft, market, units(answer?.body.referencePrice ?? '0'));
}
