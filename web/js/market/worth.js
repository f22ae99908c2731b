// worth: the asset and the decimals in which values are shown.
// Not here: the value of balances (market/holdings).

import { mostOpen } from './rules.js';
import { store } from './state.js';

const { state } = store;

/** In which asset values are shown: the one that most open markets are paid in. */
export function quote() {
  /** @type {Map<string, number>} */
  const counts = new Map();
  for (const { quote } of mostOpen(state.markets.values())) counts.set(quote, (counts.get(quote) ?? 0) + 1);
  return [...counts].sort(([, a], [, b]) => b - a)[0]?.[0] ?? 'USDT';
}

/**
 * Decimals that an asset is usually written with.
 * @param {string} asset
 */
export function usual(asset) {
  const bought = [...state.markets.values()].filter((market) => market.base === asset);
  return bought.length ? Math.max(...bought.map((market) => market.amountDecimals)) : 2;
}
