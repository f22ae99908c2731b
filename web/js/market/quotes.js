// quotes: polls the best bid and ask of all markets, which no stream has. Importing it starts the polling.
// Not here: showing them as a price (views/tape).

import { units } from '../core/decimal.js';
import { read, reloader } from '../net/cluster.js';
import { store } from './state.js';
import { viewers } from './venue.js';

const { state, mark } = store;
const PAUSE = 3000;

export const fetchQuotes = reloader(async () => {
  if (!viewers.size) return;
  const { body } = await read('/api/v3/ticker/bookTicker');
  for (const one of body) state.quotes.set(one.symbol, { bid: units(one.bidPrice), ask: units(one.askPrice) });
  mark('tickers');
});

const hasUntraded = () =>
  [...state.markets.values()].some((one) => one.isListed && !state.tickers.get(one.symbol)?.last);

void fetchQuotes();
setInterval(() => !document.hidden && state.link === 'live' && hasUntraded() && fetchQuotes(), PAUSE);

/**
 * Returns the price at which holdings are valued. Anyone can place a lone or distant quote, so those do not count.
 * @param {string} symbol
 */
export function valuePrice(symbol) {
  const { bid = 0n, ask = 0n } = state.quotes.get(symbol) ?? {};
  return state.tickers.get(symbol)?.last || (ask && ask * 10n <= bid * 11n ? (bid + ask) / 2n : undefined);
}
