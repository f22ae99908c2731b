// quotes: polls the best bid and ask of all markets, which no stream has.
// Not here: showing them as a price (views/tape).

import { units } from '../core/decimal.js';
import { read, reloader } from '../net/cluster.js';
import { store } from './state.js';
import { viewers } from './venue.js';

const { state, mark } = store;
const PAUSE = 3000;
let timer = 0;

const fetchQuotes = reloader(async () => {
  const { body } = await read('/api/v3/ticker/bookTicker');
  for (const one of body) state.quotes.set(one.symbol, { bid: units(one.bidPrice), ask: units(one.askPrice) });
  mark('tickers');
});

const hasUntraded = () =>
  [...state.markets.values()].some((one) => one.isListed && !state.tickers.get(one.symbol)?.last);

const isNeeded = () => viewers.size > 0 && !document.hidden && state.link === 'live' && hasUntraded();

/** Fetches the quotes now, and again while an open view shows a market that has not traded. */
export function followQuotes() {
  void fetchQuotes();
  clearInterval(timer);
  timer = setInterval(() => isNeeded() && fetchQuotes(), PAUSE);
}

/**
 * Returns the price at which holdings are valued. Anyone can place a lone or distant quote, so those do not count.
 * @param {string} symbol
 */
export function valuePrice(symbol) {
  // The quotes may date from before a delisting.
  if (!state.markets.get(symbol)?.isListed) return undefined;
  const { bid = 0n, ask = 0n } = state.quotes.get(symbol) ?? {};
  return state.tickers.get(symbol)?.last || (ask && ask * 10n <= bid * 11n ? (bid + ask) / 2n : undefined);
}
