// feed: follows the markets: fetches what is there, and keeps it up by the streams, whichever node sends them.
//
// No update is lost: ids go on across nodes, so the book is kept when a node dies. After a gap what comes is held
// until a snapshot stands behind it; a snapshot older than what is shown comes from a node that lags, and is asked for
// again. A quiet market shows no gap: after every switch everything is compared once.
// Not here: accounts (market/account).

import { units } from '../core/decimal.js';
import { read, reloader, setClock } from '../net/cluster.js';
import { Unanswered } from '../net/request.js';
import { keepSocket } from '../net/socket.js';
import { candleOf, carry, put, toldCandle } from './candles.js';
import { marketOf } from './rules.js';
import { choose, store } from './state.js';
import { followMarkets } from './venue.js';

const { state, mark, markStreamed } = store;

/**
 * A young market opens in an interval that fills the chart.
 * @type {Partial<Record<Interval, Interval>>}
 */
const FINER = { '15m': '1m', '1m': '1s' };
const FEW = 40;
const TAPE = 60;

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

function streams() {
  const name = state.market?.symbol.toLowerCase();
  return [`${name}@depth`, `${name}@aggTrade`, `${name}@kline_${state.interval}`, `${name}@auction`];
}

/**
 * Fetches all markets and begins to follow one.
 * @param {() => string} sought returns its name; the default is the market that was chosen last
 */
export async function start(sought) {
  const [about, info] = await Promise.all([
    read('/castle/v1/web'),
    read('/api/v3/exchangeInfo?showPermissionSets=false'),
    setClock(),
  ]);
  Object.assign(state.about, about.body);
  state.markets = new Map(info.body.symbols.map((/** @type {any} */ one) => [one.symbol, marketOf(one)]));
  mark('markets');
  const wanted = findMarket(sought()) ?? findMarket(state.choices.symbol) ?? state.markets.values().next().value;
  if (wanted) show(wanted.symbol);
  void fetchTickers();
  followMarkets();
  setInterval(setClock, 600_000);
}

/**
 * Reduces a market's name to its letters and digits, so that "btc/usdt" matches BTCUSDT.
 * @param {string} name
 */
export const bare = (name) => name.normalize('NFKC').toUpperCase().replace(/[^\p{L}\p{N}]/gu, '');

/** @param {string} name */
export const findMarket = (name) =>
  state.markets.get(name) ?? [...state.markets.values()].find((one) => bare(one.symbol) === bare(name));

/**
 * Follows another market.
 * @param {string} symbol
 */
export function show(symbol) {
  const market = state.markets.get(symbol);
  if (!market || market === state.market) return;
  const old = state.market ? streams() : [];
  state.market = market;
  state.book.clear();
  state.indication = undefined;
  state.tape = [];
  state.candles = [];
  state.candlesLoad += 1;
  held = [];
  choose({ symbol });
  mark('market', 'book', 'tape', 'candles', 'orders');
  state.interval = state.choices.interval || '15m';
  if (!socket) return connect();
  socket.send({ method: 'UNSUBSCRIBE', params: old, id: -1 });
  socket.send({ method: 'SUBSCRIBE', params: streams(), id: -2 });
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
  const old = streams()[2];
  state.interval = interval;
  state.candles = [];
  socket?.send({ method: 'UNSUBSCRIBE', params: [old], id: -1 });
  socket?.send({ method: 'SUBSCRIBE', params: [streams()[2]], id: -2 });
}

// MARK: The socket

function connect() {
  socket = keepSocket({
    path: () => `/stream?streams=${[...streams(), '!miniTicker@arr'].join('/')}`,
    question: (id) => JSON.stringify({ method: 'LIST_SUBSCRIPTIONS', id }),
    greet: () => void refresh(),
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
  if (stream === '!miniTicker@arr') return takeTickers(data);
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

/** @param {{ price: string | null, volume: string, remainingTime: number }} event */
function takeIndication({ price, volume, remainingTime: remaining }) {
  state.indication = { price: units(price ?? '0'), volume: units(volume), remaining, received: performance.now() };
  mark('indication');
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
  if (state.book.change(change.U, change.u, pairs(change.b), pairs(change.a))) return markStreamed('book');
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
    return mark('book');
  }
}

// MARK: Trades and candles

/** @param {any} one an aggregate trade @returns {import('./state.js').Deal} */
const dealOf = (one) => ({ id: one.l, price: units(one.p), amount: units(one.q), time: one.T, isSale: one.m });

/** @param {any} event */
function takeDeal(event) {
  const deal = dealOf(event);
  if (deal.id <= (state.tape[0]?.id ?? -1)) return;
  state.tape.unshift(deal);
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
  mark('tape', 'tickers');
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

const fetchTickers = reloader(async () => {
  const { body } = await read('/api/v3/ticker/24hr');
  for (const one of body) {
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
function takeTickers(events) {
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
