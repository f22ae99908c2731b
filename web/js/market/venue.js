// venue: polls what no stream reports: sign-up options, announcements, fees, and the status and rules of markets.
// Not here: market data (market/feed).

import { now, read } from '../net/cluster.js';
import { Refused } from '../net/request.js';
import { feesOf, marketOf } from './rules.js';
import { store } from './state.js';

const { state, mark } = store;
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

/** Keeps the status and rules of the markets current. */
export function followMarkets() {
  setInterval(() => void refreshMarkets(), PAUSE);
  setTimeout(pollStatus, STATUS_INTERVAL);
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
