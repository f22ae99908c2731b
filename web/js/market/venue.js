// venue: follows the whole venue: sign-up options, announcements, fees, and each market's status, rules and ticker.
// Not here: the streams, and the shown market's book and trades (market/feed).

import { units } from '../core/decimal.js';
import { now, read, reloader } from '../net/cluster.js';
import { Refused } from '../net/request.js';
import { feesOf, marketOf } from './rules.js';
import { store } from './state.js';

const { state, mark, markStreamed } = store;
const PAUSE = 60_000;
/** Milliseconds between two checks of the shown market's status. */
const STATUS_INTERVAL = 3000;
/** The error code for a symbol that does not have the requested status. */
const STATUS_MISMATCH = -1220;

/** Asks now, and each minute. */
export async function followVenue() {
  fetchRates().catch(() => {});
  const answer = await read('/castle/v1/venue', { cache: 'no-store' }).catch(() => undefined);
  if (answer) {
    const { notice, ...rest } = answer.body;
    state.venue = { ...rest, notice: notice && notice.ends / 1000 > now() ? notice : null };
    mark('venue');
  }
  setTimeout(followVenue, PAUSE);
}

/** Fetches the standard trading fees. Returns the whole response, which also has the withdrawal fees. */
export async function fetchRates() {
  const { body } = await read('/castle/v1/rates');
  state.fees = feesOf(body.markets);
  mark('fees');
  return body;
}

/**
 * Reduces a market's name to its letters and digits, so that "btc/usdt" matches BTCUSDT.
 * @param {string} name
 */
export const bare = (name) => name.normalize('NFKC').toUpperCase().replace(/[^\p{L}\p{N}]/gu, '');

/** @param {string} name */
export const findMarket = (name) =>
  state.markets.get(name) ?? [...state.markets.values()].find((one) => bare(one.symbol) === bare(name));

/** Keeps the status and rules of the markets current, and the mark of the shown one. */
export function followMarkets() {
  setInterval(() => void refreshMarkets(), PAUSE);
  setTimeout(pollStatus, STATUS_INTERVAL);
  setInterval(advanceMark, 1000);
}

function advanceMark() {
  const { price, target } = state.book.mark;
  state.book.mark.follow(target, now());
  if (price !== target) mark('book');
}

/** Detects that the shown market has changed. It asks for a ticker, which weighs a tenth of exchangeInfo. */
async function pollStatus() {
  const { market } = state;
  if (market && !document.hidden && state.link === 'live') {
    const path = `/api/v3/ticker/price?symbol=${market.symbol}&symbolStatus=${market.status}`;
    const hasOtherStatus = await read(path).then(
      () => false,
      (error) => error instanceof Refused && error.code === STATUS_MISMATCH,
    );
    const hasFinerTick = [state.book.bids, state.book.asks].some(({ prices }) => prices.some((at) => at % market.tick));
    // A call and a delisted market have the same status, so only the stream tells them apart.
    const isCalling = !!state.indication && performance.now() - state.indication.received < STATUS_INTERVAL;
    if (hasOtherStatus || hasFinerTick || isCalling !== !!market.auction?.running) await refreshMarkets();
  }
  setTimeout(pollStatus, STATUS_INTERVAL);
}

/** @param {{ running: boolean, price: string | null, volume: string, remainingTime: number }} event */
export function takeIndication({ running, price, volume, remainingTime: remaining }) {
  const received = performance.now();
  state.indication = running ? { price: units(price ?? '0'), volume: units(volume), remaining, received } : undefined;
  if (!running) void refreshMarkets();
  mark('indication');
}

async function refreshMarkets() {
  const { body } = await read('/api/v3/exchangeInfo?showPermissionSets=false').catch(() => ({ body: undefined }));
  if (!body) return;
  const tick = state.market?.tick;
  for (const one of body.symbols) {
    const market = state.markets.get(one.symbol);
    if (market) Object.assign(market, marketOf(one));
    else state.markets.set(one.symbol, marketOf(one));
    if (one.status === 'BREAK' && !one.auction?.running) state.tickers.delete(one.symbol);
  }
  // The chart takes its decimals from the tick size when it loads.
  if (tick !== state.market?.tick) state.candlesLoad += 1;
  mark('markets', 'market', 'tickers');
}

/**
 * The open views that need the prices of other markets.
 * @type {Set<Element>}
 */
export const viewers = new Set();

/** Fetches all tickers at the start and while a view needs them, and otherwise that of the shown market. */
export const fetchTickers = reloader(async () => {
  const query = viewers.size || !state.tickers.size || !state.market?.isListed ? '' : `?symbol=${state.market.symbol}`;
  const { body } = await read(`/api/v3/ticker/24hr${query}`);
  for (const one of [body].flat()) {
    state.tickers.set(one.symbol, {
      last: units(one.lastPrice),
      open: units(one.openPrice),
      high: units(one.highPrice),
      low: units(one.lowPrice),
      volume: units(one.volume),
      turnover: units(one.quoteVolume),
    });
  }
  mark('tickers');
});

/** @param {any[]} events */
export function takeTickers(events) {
  for (const one of events) {
    const isShown = one.s === state.market?.symbol && state.tape.length > 0;
    state.tickers.set(one.s, {
      last: isShown ? state.tape[0].price : units(one.c),
      open: units(one.o),
      high: units(one.h),
      low: units(one.l),
      volume: units(one.v),
      turnover: units(one.q),
    });
  }
  markStreamed('tickers');
}
