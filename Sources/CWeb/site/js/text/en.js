// en: every word that the page shows, short: what happened, and what to do. Never a code, never blame.
// Not here: names of markets, assets and types of orders that come from the exchange.

import { span } from '../core/time.js';

/** @typedef {import('../net/cluster.js').Refused} Refused */
/** @typedef {import('../market/rules.js').Market} Market */

/**
 * Binance's sentence about a filter, by the filter's name.
 * @type {Record<string, (market?: Market) => string>}
 */
const FILTERS = {
  PRICE_FILTER: () => 'This price does not fit the steps of the market.',
  LOT_SIZE: () => 'This amount does not fit the steps and limits of the market.',
  MARKET_LOT_SIZE: () => 'This amount does not fit the limits for orders at market.',
  NOTIONAL: (market) => `The order is worth too little${market ? ` in ${market.quote}` : ''}.`,
  PERCENT_PRICE: () => 'This price is too far from the market.',
  PERCENT_PRICE_BY_SIDE: () => 'This price is too far from the market.',
  MAX_NUM_ORDERS: () => 'You have as many open orders here as are allowed. Cancel one first.',
  MAX_NUM_ALGO_ORDERS: () => 'You have as many stop orders here as are allowed. Cancel one first.',
  MAX_NUM_ICEBERG_ORDERS: () => 'You have as many icebergs here as are allowed. Cancel one first.',
  ICEBERG_PARTS: () => 'Show a larger part: there would be too many of them.',
  TRAILING_DELTA: () => 'This distance is not allowed here.',
  MAX_POSITION: () => 'You would hold more than is allowed here.',
};

/**
 * What the exchange says about an order, by a part of it.
 * @type {[RegExp, string][]}
 */
const REFUSALS = [
  [/insufficient balance/, 'Your balance is too small.'],
  [/immediately match/, 'Post only: at this price it would trade at once.'],
  [/trigger immediately/, 'The market is past this trigger already.'],
  [/Duplicate order/, 'This order was placed already.'],
  [/relationship of the prices/, 'The limit has to stand on the one side of the market and the stop on the other.'],
  [/Market is closed/, 'Trading is halted. You can cancel orders.'],
  [/liquidity is less/, 'Nobody offers that much now.'],
  [/Unknown order/, 'This order is not open any more.'],
  [/quantity increase/, 'Enter a smaller amount.'],
];

/** @param {Refused} error @param {Market} [market] */
function refusal(error, market) {
  const filter = /Filter failure: (\w+)/.exec(error.message)?.[1];
  if (filter && FILTERS[filter]) return FILTERS[filter](market);
  const known = REFUSALS.find(([part]) => part.test(error.message));
  if (known) return known[1];
  const wait = span(error.retryAfter || 60);
  switch (error.code) {
    case -1003:
      return `Too many requests. Try again in ${wait}.`;
    case -1015:
      return `Too many orders. Try again in ${wait}.`;
    case -1008:
    case -1001:
      return 'The exchange is busy. Nothing was placed; try again.';
    case -1021:
      return 'It came too late to be placed.';
    case -1022:
      return 'The secret does not fit the key.';
    case -2013:
      return 'It never reached the exchange. Nothing was placed.';
    case -2014:
      return 'This is no API key: it has 64 letters and digits.';
    case -2015:
      return 'This key is not valid, or may not do this.';
    default:
      return error.message;
  }
}

export const words = {
  pages: /** @type {Record<string, string>} */ ({
    trade: 'Trade',
    wallet: 'Wallet',
    orders: 'Orders',
    settings: 'Settings',
  }),
  link: { connecting: 'Connecting', live: 'Live', away: 'Reconnecting', lost: 'No connection' },
  /** What the operators announce. */
  notice: {
    /** @param {string} from @param {string} to */
    stops: (from, to) => `The exchange stands still from ${from} to ${to}.`,
    close: 'Do not show this again',
  },
  lostText: 'No node answers; trying again. Open orders stay open.',
  theme: 'Dark or light',
  logIn: 'Log in',
  logOut: 'Log out',
  close: 'Close',
  back: 'Back',
  nobody: 'The exchange does not answer. Try again in a moment.',

  markets: 'Markets',
  findMarket: 'Find a market',
  noMarket: 'No market has this name.',
  halted: 'Halted',
  /** @param {string} name */ star: (name) => `Keep ${name} on top`,
  /** @param {string} name */ unstar: (name) => `Do not keep ${name} on top`,
  day: /** @type {Record<string, string>} */ ({
    change: '24h change',
    high: '24h high',
    low: '24h low',
    volume: '24h volume',
    turnover: '24h turnover',
  }),
  chart: /** @type {Record<string, string>} */ ({
    name: 'Chart',
    price: 'Price',
    depth: 'Depth',
    averages: 'Averages of the last 7, 25 and 99 closes',
    average: 'Average',
  }),
  alerts: {
    title: 'Price alerts',
    /** @param {string} market */ about: (market) => `Price alert for ${market}`,
    text: 'You are told when the market gets there, as long as this page is open.',
    add: 'Tell me',
    forget: 'Forget',
    line: 'Alert',
    /** @param {number} count */ most: (count) => `There are ${count} alerts. Forget one first.`,
    /** @param {string} market @param {string} price */ reached: (market, price) => `${market} has reached ${price}`,
  },
  credit: 'Charts by TradingView Lightweight Charts',
  noChart: 'The price chart is not installed on this node. Everything else works.',
  book: { name: 'Order book', group: 'Group', sum: 'Sum', spread: (/** @type {string} */ size) => `Spread ${size}` },
  tape: 'Trades',

  price: 'Price',
  amount: 'Amount',
  total: 'Total',
  time: 'Time',
  side: 'Side',
  /** @param {string} about */ atMarket: (about) => (about ? `At market, about ${about}` : 'At market'),
  ways: { BUY: 'Buy', SELL: 'Sell' },
  kinds: {
    limit: 'Limit',
    market: 'Market',
    stopLimit: 'Stop limit',
    stopMarket: 'Stop market',
    takeLimit: 'Take profit limit',
    takeMarket: 'Take profit',
    trail: 'Trailing stop',
    pair: 'One cancels other',
    iceberg: 'Iceberg',
  },
  forces: { GTC: 'Until cancelled', IOC: 'At once, as far as possible', FOK: 'At once or not at all' },
  ticket: {
    name: 'New order',
    more: 'More',
    price: 'Price',
    amount: 'Amount',
    total: 'Total',
    stop: 'Trigger price',
    below: 'Stop sells or buys at',
    trail: 'Distance behind the price',
    shown: 'Shown at a time',
    part: 'Part of the balance',
    postOnly: 'Post only',
    force: 'Time in force',
    bestBid: 'Best bid',
    bestAsk: 'Best ask',
    average: 'Average price',
    fee: 'Fee at most',
    receive: 'You receive',
    logIn: 'Log in to trade',
    waiting: 'Waiting for prices',
    halted: 'Trading halted',
    go: {
      /** @param {string} asset */ BUY: (asset) => `Buy ${asset}`,
      /** @param {string} asset */ SELL: (asset) => `Sell ${asset}`,
    },
    available: 'Available',
    market: 'This market',
    rules: ['Fee, maker and taker', 'Smallest order', 'Price step', 'Amount step'],
    /** @param {string} maker @param {string} taker */ rates: (maker, taker) => `${maker} and ${taker}`,
  },
  marketHalted: 'Trading is halted. You can cancel orders.',
  faults: {
    number: 'Enter an amount such as 1234.5.',
    /** @param {string} one @param {string} other */ twofold: (one, other) =>
      `This can mean ${one} or ${other}. Write one of them.`,
    /** @param {string} amount */ filled: (amount) => `${amount} are filled already. Enter more than that.`,
    /** @param {string} fault @param {string} value @param {string} field @param {Market} market */
    rule(fault, value, field, market) {
      const unit = ['amount', 'shown'].includes(field) ? market.base : market.quote;
      switch (fault) {
        case 'missing':
          return field === 'amount' || field === 'shown' ? 'Enter an amount.' : 'Enter a price.';
        case 'tick':
          return `Prices go in steps of ${value}.`;
        case 'step':
          return `Amounts go in steps of ${value}.`;
        case 'least':
          return `The smallest amount is ${value} ${unit}.`;
        case 'most':
          return `The largest amount is ${value} ${unit}.`;
        case 'worth':
          return `An order is worth at least ${value} ${market.quote}.`;
        default:
          return `Your balance is too small: ${value} ${unit}.`;
      }
    },
  },
  doubts: {
    /** @param {string} part @param {boolean} isBuying */
    price: (part, isBuying) => `This price is ${part} ${isBuying ? 'above' : 'below'} the market.`,
    /** @param {string} part */ worst: (part) => `The last part would trade ${part} away.`,
    book: 'The book does not hold this much; the rest will not be filled.',
  },
  neverAsk: 'Do not ask again for orders at market',

  tabs: { open: 'Open orders', past: 'Order history', fills: 'Trade history' },
  columns: /** @type {Record<string, string>} */ ({
    time: 'Time',
    market: 'Market',
    side: 'Side',
    type: 'Type',
    price: 'Price',
    amount: 'Amount',
    filled: 'Filled',
    total: 'Total',
    action: 'Action',
    average: 'Price',
    state: 'State',
    fee: 'Fee',
  }),
  none: /** @type {Record<string, string>} */ ({
    open: 'No open orders.',
    past: 'No orders yet.',
    fills: 'No trades yet.',
    tape: 'Nobody has traded here yet.',
    account: 'Log in to see your orders and balances.',
  }),
  types: /** @type {Record<string, string>} */ ({
    LIMIT: 'Limit',
    MARKET: 'Market',
    LIMIT_MAKER: 'Post only',
    STOP_LOSS: 'Stop',
    STOP_LOSS_LIMIT: 'Stop limit',
    TAKE_PROFIT: 'Take profit',
    TAKE_PROFIT_LIMIT: 'Take profit limit',
    OCO: 'One cancels other',
  }),
  states: /** @type {Record<string, string>} */ ({
    NEW: 'Open',
    PARTIALLY_FILLED: 'Open',
    PENDING_NEW: 'Waiting',
    FILLED: 'Filled',
    CANCELED: 'Cancelled',
    EXPIRED: 'Expired',
    EXPIRED_IN_MATCH: 'Ended: own order met',
    REJECTED: 'Refused',
  }),
  sent: { sending: 'Sending', checking: 'Checking', placed: 'Open', unknown: 'Outcome unknown' },
  checkingText: 'No answer came in time. It is looked up now; do not place it again.',
  /** @param {string} price */ at: (price) => `at ${price}`,
  change: 'Change',
  cancel: 'Cancel',
  cancelAll: 'Cancel all',
  looked: 'I have looked',
  all: 'All',
  older: 'Older',
  loading: 'Loading',
  until: 'Until',
  csv: 'Download CSV',
  /** @param {number} count @param {string} market */
  cancelAllText: (count, market) =>
    `${count === 1 ? 'One open order' : `${count} open orders`} of ${market} will be cancelled.`,

  filled: 'Filled',
  filledPart: (/** @type {string} */ part) => `Filled ${part}`,
  /** @param {'BUY' | 'SELL'} side @param {string} amount @param {string} market @param {string} price */
  fillText: (side, amount, market, price) =>
    `${side === 'BUY' ? 'Buy' : 'Sell'} ${amount} ${market} at ${price} on average`,
  placed: 'Order placed',
  /** @param {'BUY' | 'SELL'} side @param {string} amount @param {string} market @param {string} price may be empty */
  orderText: (side, amount, market, price) =>
    `${side === 'BUY' ? 'Buy' : 'Sell'} ${amount} ${market}${price ? ` at ${price}` : ''}`,
  notPlaced: 'Not placed',
  notChanged: 'Not changed',
  notCancelled: 'Not cancelled',
  expired: 'Nobody offered that at this price.',
  refusal,
  unknown: {
    title: 'Outcome not known yet',
    /** @param {string} id */ text: (id) => `Look for ${id} in your order history before you place it again.`,
    change: 'Look at your open orders before you try again.',
  },
  found: { placed: 'Your order was placed', never: 'Your order never reached the exchange' },

  missing: 'Enter this.',
  person: {
    name: 'Name or e-mail address',
    password: 'Password',
    code: 'Code of your app',
    byKey: 'Use an API key instead',
    signup: 'Open an account',
    recover: 'Forgotten your password?',
  },
  key: {
    title: 'Log in with an API key',
    name: 'API key',
    secret: 'Secret key',
    text: 'The secret stays in this page, signs your orders, and is gone with the page.',
    insecure:
      'This address is not safe enough for a key. Open the page over HTTPS, or on the machine of the exchange itself.',
  },
};
