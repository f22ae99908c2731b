// holdings: the account's balances and their present value.
// Not here: their past value (market/past).

import { ONE, over, times } from '../core/decimal.js';
import { valuePrice } from './quotes.js';
import { store } from './state.js';
import { quote } from './worth.js';

const { state } = store;

/**
 * The price of one whole in another asset.
 * @param {string} asset @param {string} target
 * @param {(symbol: string) => bigint | undefined} [lastOf] the price of a market
 * @returns {bigint | undefined} `undefined` where no market tells it
 */
export function priceIn(asset, target, lastOf = valuePrice, isFirst = true) {
  if (asset === target) return ONE;
  for (const market of state.markets.values()) {
    const last = lastOf(market.symbol);
    if (!last) continue;
    if (market.base === asset && market.quote === target) return last;
    if (market.base === target && market.quote === asset) return over(ONE, last);
  }
  if (!isFirst) return undefined;
  for (const market of state.markets.values()) {
    const last = lastOf(market.symbol);
    const next = last && market.base === asset ? priceIn(market.quote, target, lastOf, false) : undefined;
    if (last && next) return times(last, next);
  }
  return undefined;
}

/** Everything that the account holds, the most valuable first. */
export function holdings() {
  return [...state.balances]
    .map(([asset, { free, locked }]) => {
      const total = free + locked;
      const price = priceIn(asset, quote());
      return { asset, free, locked, total, value: price === undefined ? undefined : times(total, price) };
    })
    .sort((a, b) => Number(b.value ?? 0n) - Number(a.value ?? 0n) || a.asset.localeCompare(b.asset));
}
