// state: everything the trade page knows. Only market/ and net/ write it; the views read it.
//
// Topics that are marked: link, venue, markets, market, tickers, book, tape, candles, account, balances, orders,
// history, choices, draft, notes, fees, indication.
// Not here: what the exchange's messages mean.

import { createStore } from '../core/store.js';
import { Book } from './book.js';

/**
 * @typedef {import('./rules.js').Market} Market
 * @typedef {import('./orders.js').Order} Order
 * @typedef {import('./orders.js').Fill} Fill
 * @typedef {{ last: bigint, open: bigint, high: bigint, low: bigint, volume: bigint, turnover: bigint }} Ticker
 * @typedef {{ id: number, price: bigint, amount: bigint, time: number, isSale: boolean }} Deal
 * @typedef {{ time: number, open: number, high: number, low: number, close: number, volume: number,
 *   last: number }} Candle
 * @typedef {{ name: string, hasLogo: boolean, version: string, login: string, addresses: string[],
 *   links: Record<string, string>, networkNames: Record<string, string>, languages?: string[],
 *   assetNames?: Record<string, string>, assetIcons?: Record<string, string> }} About
 * @typedef {Map<string, { maker: bigint, taker: bigint }>} Fees by symbol, as parts of one
 * @typedef {{ free: bigint, locked: bigint }} Balance
 * @typedef {{ id: string, symbol: string, side: string, type: string, price: bigint, amount: bigint, time: number,
 *   ends: number, account: string, state: 'sending' | 'checking' | 'placed' | 'unknown' }} Sent
 * @typedef {{ symbol: string, price: string, isAbove: boolean }} Alert reached from below, or not
 * @typedef {{ text: string, begins: number, ends: number, stops: boolean }} Notice times are microseconds
 * @typedef {{ id: number, tone: 'good' | 'bad' | 'plain', title: string, text: string, about: string }} Note
 */

const choices = {
  /** @type {'dark' | 'light' | undefined} */
  theme: undefined,
  /** @type {'blue' | undefined} */
  colours: undefined,
  /** @type {string[]} */
  stars: [],
  symbol: '',
  /** @type {import('../core/time.js').Interval | ''} */
  interval: '',
  confirm: true,
  keys: true,
  notices: false,
  /** The chart shows averages. */
  averages: false,
  /** @type {Alert[]} */
  alerts: [],
  /** What stands on the trade page beside the chart, the book and the form. */
  tape: true,
  orders: true,
  /** The form stands on the left. */
  mirrored: false,
  /** The announcement that was read, by its end. */
  noticed: 0,
  /** Somebody has logged in by name here, so that a new page looks for the session. */
  isPerson: false,
};

/** @returns {Partial<typeof choices>} */
function storedChoices() {
  try {
    return JSON.parse(localStorage.getItem('castle.choices') ?? '{}');
  } catch {
    return {};
  }
}

export const store = createStore({
  /** @type {About} the default login form also offers API keys, so it is safe to open before the settings arrive */
  about: { name: 'Castle', hasLogo: false, version: '', login: 'people', addresses: [], links: {}, networkNames: {} },
  /** What the exchange offers to who has no login, and what its operators announce. */
  venue: { signUp: 'off', mail: false, openID: '', passkeySite: '', notice: /** @type {Notice | null} */ (null) },
  /** @type {import('../net/socket.js').Link} */
  link: 'connecting',
  /** Prices are older than they should be. */
  isOld: false,
  /** @type {Map<string, Market>} */
  markets: new Map(),
  /** @type {Map<string, Ticker>} */
  tickers: new Map(),
  /** @type {Map<string, { bid: bigint, ask: bigint }>} the best prices; 0 for an empty side */
  quotes: new Map(),
  /** @type {Market | undefined} */
  market: undefined,
  /** @type {{ price: bigint, volume: bigint, remaining: number, received: number } | undefined} of the shown call */
  indication: undefined,
  book: new Book(),
  /** @type {Deal[]} newest first */
  tape: [],
  /** @type {import('../core/time.js').Interval} */
  interval: '15m',
  /** @type {Candle[]} oldest first */
  candles: [],
  /** Counts whenever the candles are others than before, and not only longer. */
  candlesLoad: 0,
  /** @type {import('../net/signer.js').Session | undefined} */
  session: undefined,
  /** @type {'key' | 'person' | ''} the kind of session that ended without a logout */
  ended: '',
  /** The customer awaits approval. */
  isPending: false,
  /** Whether `balances` and `orders` have been loaded for this session. */
  hasBalances: false,
  /** @type {import('../net/socket.js').Link} the connection that reports the account's changes */
  accountLink: 'live',
  /** The balances and orders may have changed since. */
  isAccountOld: false,
  /** @type {Map<string, Balance>} */
  balances: new Map(),
  /** @type {Map<number, Order>} those that are open */
  orders: new Map(),
  /** @type {Map<string, Sent>} orders that the exchange has not answered yet, by their own id */
  sent: new Map(),
  /** @type {Fees} the standard rates */
  fees: new Map(),
  /** @type {Fees} the account's rates */
  ownFees: new Map(),
  /** @type {Note[]} */
  notes: [],
  choices: { ...choices, ...storedChoices() },
});

/** Whether the exchange is in reach. Polling would otherwise only burden a cluster that is trying to recover. */
export const isLive = () => store.state.link === 'live' && store.state.accountLink === 'live';

/**
 * Returns the rates that the visitor pays on a market, if they are known.
 * @param {string} symbol
 */
export const feesOn = (symbol) => store.state.ownFees.get(symbol) ?? store.state.fees.get(symbol);

/**
 * Remembers a choice in this browser. Nothing that is secret is ever one.
 * @param {Partial<typeof choices>} changes
 */
export function choose(changes) {
  Object.assign(store.state.choices, changes);
  try {
    localStorage.setItem('castle.choices', JSON.stringify(store.state.choices));
  } catch {
    // It holds until the page is closed.
  }
  store.mark('choices');
}
