// feed: follows the markets: fetches what is there, and keeps it up by the streams, whichever node sends them.
//
// No update is lost: ids go on across nodes, so the book is kept when a node dies. After a gap what comes is held
// until a snapshot stands behind it; a snapshot older than what is shown comes from a node that lags, and is asked for
// again. A quiet market shows no gap: after every switch everything is compared once.
// Not here: accounts (market/account).

import { units } from '../core/decimal.js';
import { calmly } from '../core/time.js';
import { now, read, reloader, setClock } from '../net/cluster.js';
import { Unanswered } from '../net/request.js';
import { keepSocket } from '../net/socket.js';
import { Mark } from './book.js';
import { candleOf, carry, put, toldCandle } from './candles.js';
import { dealOf } from './orders.js';
import { marketOf, mostOpen } from './rules.js';
import { choose, store } from './state.js';
import { fetchTickers, findMarket, followMarkets, takeIndication, takeTickers, viewers } from './venue.js';

const { state, mark, markStreamed } = store;

/**
 * A young market opens in an interval that fills the chart.
 * @type {Partial<Record<Interval, Interval>>}
 */
const FINER = { '15m': '1m', '1m': '1s' };
const FEW = 40;
const TAPE = 60;
const ALL_TICKERS = '!miniTicker@arr';
/** Milliseconds between two changes of the streams. Each takes up to two messages, and a node allows five a second. */
const SUBSCRIBE_PAUSE = 600;

/** @typedef {[bigint, bigint]} Pair */
/** @typedef {import('../core/time.js').Interval} Interval */
/** @param {[string, string][]} levels @returns {Pair[]} */
const pairs = (levels) => levels.map(([price, amount]) => [units(price), units(amount)]);

/**
 * Changes that wait for a snapshot.
 * @type {any[] | undefined}
 */
let held;
/** @type {ReturnType<typeof keepSocket> | undefined} */
let socket;
/** The streams in the socket's URL, and those that it has now. */
let [initial, subscribed] = /** @type {string[][]} */ ([[], []]);

function streams() {
  const name = state.market?.symbol.toLowerCase();
  const watched = new Set([name, ...state.choices.alerts.map((one) => one.symbol.toLowerCase())]);
  const tickers = [...watched].map((one) => `${one}@miniTicker`);
  if (viewers.size) tickers.push(ALL_TICKERS);
  return [`${name}@depth`, `${name}@aggTrade`, `${name}@kline_${state.interval}`, `${name}@auction`, ...tickers];
}

/**
 * Fetches all markets and begins to follow one.
 * @param {() => void} showFirst is called once the markets are known
 */
export async function start(showFirst) {
  const [about, info] = await Promise.all([
    read('/castle/v1/web'),
    read('/api/v3/exchangeInfo?showPermissionSets=false'),
    setClock(),
  ]);
  Object.assign(state.about, about.body);
  state.markets = new Map(info.body.symbols.map((/** @type {any} */ one) => [one.symbol, marketOf(one)]));
  mark('markets');
  showFirst();
  void fetchTickers();
  followMarkets();
  setInterval(setClock, 600_000);
}

/**
 * Follows the named market. Without one, it returns to the last market unless that is delisted.
 * @param {string} name @param {string} [last] takes precedence over the market that the browser remembers
 */
export function show(name, last = '') {
  const market =
    findMarket(name) ??
    [last, state.choices.symbol].map(findMarket).find((one) => one?.isListed) ??
    mostOpen(state.markets.values())[0];
  if (!market || market === state.market) return;
  state.market = market;
  state.book.clear();
  state.book.mark = new Mark();
  state.indication = undefined;
  state.tape = [];
  state.candles = [];
  state.candlesLoad += 1;
  held = [];
  state.interval = state.choices.interval || '15m';
  choose({ symbol: market.symbol });
  mark('market', 'book', 'tape', 'candles', 'orders');
  if (!socket) return connect();
  void fetchTickers();
  void refresh();
}

/** @param {Interval} interval */
export function showInterval(interval) {
  choose({ interval });
  if (interval === state.interval) return;
  follow(interval);
  void refresh();
}

/** @param {Interval} interval */
function follow(interval) {
  state.interval = interval;
  state.candles = [];
  subscribe();
}

// MARK: The socket

/** Brings the socket's streams in line with what the page shows, and fetches what a new stream has missed. */
const subscribe = calmly(() => {
  if (!socket) return;
  const wanted = streams();
  const dropped = subscribed.filter((one) => !wanted.includes(one));
  const added = wanted.filter((one) => !subscribed.includes(one));
  subscribed = wanted;
  if (dropped.length) socket.send({ method: 'UNSUBSCRIBE', params: dropped, id: -1 });
  if (added.length) socket.send({ method: 'SUBSCRIBE', params: added, id: -2 });
  if (added.includes(wanted[2])) void refresh();
  if (added.includes(ALL_TICKERS)) void fetchTickers();
}, SUBSCRIBE_PAUSE);

function connect() {
  // The choices include the shown market and the price alerts.
  store.watch('choices', subscribe);
  socket = keepSocket({
    path: () => `/stream?streams=${(initial = subscribed = streams()).join('/')}`,
    question: (id) => JSON.stringify({ method: 'LIST_SUBSCRIPTIONS', id }),
    greet() {
      // Changes made while the socket was opening were not sent.
      subscribed = initial;
      subscribe();
      void refresh();
    },
    receive: ({ stream, data }) => stream && take(stream, data),
    tell(link, isOld) {
      // The stream reports only the markets that trade from now on.
      if (state.isOld && link === 'live') void fetchTickers();
      [state.link, state.isOld] = [link, isOld];
      mark('link', 'book');
    },
  });
}

/** @param {string} stream @param {any} data */
function take(stream, data) {
  if (stream.includes('miniTicker')) return takeTickers([data].flat());
  if (data.s !== state.market?.symbol) return;
  if (data.e === 'depthUpdate') takeDepth(data);
  else if (data.e === 'aggTrade') takeDeal(data);
  else if (data.e === 'auction') takeIndication(data);
  else if (data.e === 'kline' && data.k.i === state.interval) {
    if (!state.candles.length) {
      // The market had not traded when its candles were fetched.
      if (data.k.n > 0) void refresh();
      return;
    }
    put(state.candles, toldCandle(data.k));
    for (const deal of state.tape.slice(0, 20).reverse()) carry(state.candles, deal, state.interval);
    markStreamed('candles');
  }
}

/** Compares everything with what a node has now. */
const refresh = reloader(async () => {
  const onloaded = socket?.loading();
  if (!onloaded) return;
  await Promise.all([fetchBook(), fetchTape(), fetchCandles()]);
  onloaded();
});

// MARK: Book

/** @param {any} change */
function takeDepth(change) {
  if (held) return void held.push(change);
  const follows = state.book.change(change.U, change.u, pairs(change.b), pairs(change.a));
  state.book.followQuotes(now());
  if (follows) return markStreamed('book');
  held = [change];
  void refresh();
}

async function fetchBook() {
  const symbol = state.market?.symbol;
  for (let tries = 0; ; tries += 1) {
    const { body } = await read(`/api/v3/depth?symbol=${symbol}&limit=500`);
    if (symbol !== state.market?.symbol) return;
    const next = held?.[0]?.U ?? 0;
    // A snapshot that is older than what is known comes from a node that lags.
    if (body.lastUpdateId < state.book.id || body.lastUpdateId + 1 < next) {
      if (tries > 5) throw new Unanswered();
      await new Promise((resolve) => setTimeout(resolve, 150));
      continue;
    }
    if (body.lastUpdateId > state.book.id) state.book.load(body.lastUpdateId, pairs(body.bids), pairs(body.asks));
    const waiting = held ?? [];
    held = undefined;
    for (const change of waiting) takeDepth(change);
    state.book.followQuotes(now());
    return mark('book');
  }
}

// MARK: Trades and candles

/** @param {any} event */
function takeDeal(event) {
  const deal = dealOf(event);
  if (deal.id <= (state.tape[0]?.id ?? -1)) return;
  state.tape.unshift(deal);
  state.book.mark.follow(deal.price, now());
  if (state.tape.length > TAPE) state.tape.length = TAPE;
  const ticker = state.tickers.get(event.s);
  if (ticker) ticker.last = deal.price;
  carry(state.candles, deal, state.interval);
  markStreamed('tape', 'candles', 'tickers');
}

async function fetchTape() {
  const symbol = state.market?.symbol;
  const { body } = await read(`/api/v3/aggTrades?symbol=${symbol}&limit=${TAPE}`);
  if (symbol !== state.market?.symbol) return;
  const known = new Set(body.map((/** @type {any} */ one) => one.l));
  const newer = state.tape.filter((deal) => !known.has(deal.id) && deal.id > (body.at(-1)?.l ?? -1));
  state.tape = [...newer, ...body.map(dealOf).reverse()].slice(0, TAPE);
  state.book.mark = new Mark(state.tape);
  state.book.followQuotes(now());
  mark('tape', 'tickers', 'book');
}

/** @param {number} [before] older ones than this @returns {Promise<number>} how many were found */
async function fetchCandles(before) {
  const { market, interval } = state;
  const end = before ? `&endTime=${before - 1}` : '';
  const { body } = await read(`/api/v3/klines?symbol=${market?.symbol}&interval=${interval}&limit=500${end}`);
  if (market !== state.market || interval !== state.interval) return 0;
  const found = body.map(candleOf);
  const finer = !before && !state.choices.interval && found.length < FEW ? FINER[interval] : undefined;
  if (finer) {
    follow(finer);
    return fetchCandles();
  }
  if (before) {
    state.candles = [...found, ...state.candles];
  } else {
    const first = found[0]?.time ?? 0;
    state.candles = [...state.candles.filter((candle) => candle.time < first), ...found];
    for (const deal of [...state.tape].reverse()) {
      const last = state.candles[state.candles.length - 1];
      if (last && deal.time >= last.time + 1 && last.last === 0) last.last = deal.id;
    }
  }
  state.candlesLoad += 1;
  mark('candles');
  return found.length;
}

let isFetching = false;
let oldest = 0;

/** Fetches the candles before the first one, once. */
export async function showOlder() {
  const first = state.candles[0]?.time ?? 0;
  if (isFetching || !first || first === oldest) return;
  isFetching = true;
  // After a failure, the next movement of the chart asks again.
  if ((await fetchCandles(first).catch(() => 1)) === 0) oldest = first;
  isFetching = false;
}

// MARK: All markets

/**
 * Keeps the tickers of all markets current while a view is open. Otherwise only those of the shown market and of the
 * markets with a price alert are current.
 * @param {Element} view @param {boolean} isNeeded
 */
export function needTickers(view, isNeeded) {
  if (isNeeded) viewers.add(view);
  else viewers.delete(view);
  subscribe();
}
