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
  PRICE_FILTER: () => 'The price does not match the price step.',
  LOT_SIZE: () => 'The amount does not match the step or limits of this market.',
  MARKET_LOT_SIZE: () => 'The amount is outside the limits for market orders.',
  NOTIONAL: (market) => `The order total${market ? ` in ${market.quote}` : ''} is too small.`,
  PERCENT_PRICE: () => 'The price is too far from the market price.',
  PERCENT_PRICE_BY_SIDE: () => 'The price is too far from the market price.',
  MAX_NUM_ORDERS: () => 'Too many open orders. Cancel one first.',
  MAX_NUM_ALGO_ORDERS: () => 'Too many stop orders. Cancel one first.',
  MAX_NUM_ICEBERG_ORDERS: () => 'Too many iceberg orders. Cancel one first.',
  ICEBERG_PARTS: () => 'The visible amount is too small.',
  TRAILING_DELTA: () => 'The trailing distance is outside the limits.',
  MAX_POSITION: () => 'The order would exceed your position limit.',
};

/**
 * What the exchange says about an order, by a part of it.
 * @type {[RegExp, string][]}
 */
const REFUSALS = [
  [/insufficient balance/, 'Insufficient balance.'],
  [/immediately match/, 'The post-only order would fill immediately.'],
  [/trigger immediately/, 'The order would trigger immediately.'],
  [/Duplicate order/, 'This order was already placed.'],
  [/relationship of the prices/, 'The limit and trigger prices must be on opposite sides of the market price.'],
  [/Market is closed/, 'Trading is halted. You can cancel orders.'],
  [/liquidity is less/, 'Insufficient liquidity.'],
  [/Unknown order/, 'This order is no longer open.'],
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
      return 'The exchange is busy. No order was placed. Try again.';
    case -1021:
      return 'The request expired. Try again.';
    case -1022:
      return 'The secret key does not match the API key.';
    case -2013:
      return 'The order did not reach the exchange.';
    case -2014:
      return 'An API key must have 64 letters and digits.';
    case -2015:
      return 'The API key or session is invalid or lacks permission.';
    default:
      return error.message;
  }
}

export const words = {
  pages: /** @type {Record<string, string>} */ ({
    markets: 'Markets',
    trade: 'Trade',
    wallet: 'Wallet',
    orders: 'Orders',
    settings: 'Settings',
    fees: 'Fees',
  }),
  links: /** @type {Record<string, string>} */ ({ support: 'Support', terms: 'Terms', privacy: 'Privacy' }),
  link: { connecting: 'Connecting', live: 'Live', away: 'Reconnecting', lost: 'No connection' },
  /** What the operators announce. */
  notice: {
    /** @param {string} from @param {string} to */
    stops: (from, to) => `The exchange is unavailable from ${from} to ${to}.`,
    close: 'Dismiss',
  },
  lostText: 'Reconnecting. Your open orders remain open.',
  theme: 'Switch theme',
  logIn: 'Log in',
  logOut: 'Log out',
  close: 'Close',
  back: 'Back',
  nobody: 'The exchange is not responding. Try again.',
  reload: 'Reload',
  outdated: 'The exchange was updated. Reload the page to continue. Your orders stay open.',

  markets: 'Markets',
  findMarket: 'Search markets',
  noMarket: 'No markets found.',
  /** @param {string} name */ unknownMarket: (name) => `There is no market ${name}`,
  halted: 'Halted',
  /** @param {string} name */ star: (name) => `Pin ${name}`,
  /** @param {string} name */ unstar: (name) => `Unpin ${name}`,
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
    averages: 'Moving averages (7, 25, 99)',
    average: 'MA',
  }),
  alerts: {
    title: 'Price alerts',
    line: 'Alert',
    /** @param {string} market @param {string} price */ reached: (market, price) => `${market} has reached ${price}`,
  },
  credit: 'Charts by TradingView Lightweight Charts',
  noChart: 'The price chart is not installed on this node.',
  book: { name: 'Order book', group: 'Group', sum: 'Total', spread: (/** @type {string} */ size) => `Spread ${size}` },
  tape: 'Trades',

  price: 'Price',
  amount: 'Amount',
  total: 'Total',
  time: 'Time',
  side: 'Side',
  /** @param {string} about */ atMarket: (about) => (about ? `Market, about ${about}` : 'Market'),
  ways: { BUY: 'Buy', SELL: 'Sell' },
  kinds: {
    limit: 'Limit',
    market: 'Market',
    stopLimit: 'Stop limit',
    stopMarket: 'Stop market',
    takeLimit: 'Take profit limit',
    takeMarket: 'Take profit',
    trail: 'Trailing stop',
    pair: 'OCO',
    iceberg: 'Iceberg',
  },
  forces: { GTC: 'Good till cancel', IOC: 'Immediate or cancel (IOC)', FOK: 'Fill or kill (FOK)' },
  ticket: {
    name: 'New order',
    more: 'More',
    price: 'Price',
    amount: 'Amount',
    total: 'Total',
    stop: 'Trigger price',
    below: 'Stop-limit price',
    trail: 'Trailing distance',
    shown: 'Visible amount',
    part: 'Percentage of balance',
    postOnly: 'Post only',
    force: 'Time in force',
    bestBid: 'Best bid',
    bestAsk: 'Best ask',
    average: 'Average price',
    fee: 'Max fee',
    receive: 'You receive',
    logIn: 'Log in to trade',
    waiting: 'Waiting for prices',
    halted: 'Trading halted',
    pending: 'Awaiting approval',
    go: {
      /** @param {string} asset */ BUY: (asset) => `Buy ${asset}`,
      /** @param {string} asset */ SELL: (asset) => `Sell ${asset}`,
    },
    available: 'Available',
    market: 'Trading rules',
    rules: ['Maker / taker fee', 'Minimum order', 'Price step', 'Amount step'],
  },
  marketHalted: 'Trading is halted. You can cancel orders.',
  faults: {
    number: 'Enter an amount such as 1234.5.',
    /** @param {string} one @param {string} other */ twofold: (one, other) =>
      `Did you mean ${one} or ${other}?`,
    /** @param {string} fault @param {string} value @param {string} field @param {Market} market */
    rule(fault, value, field, market) {
      const unit = ['amount', 'shown'].includes(field) ? market.base : market.quote;
      switch (fault) {
        case 'missing':
          if (field === 'trail') return 'Enter a distance.';
          return field === 'amount' || field === 'shown' ? 'Enter an amount.' : 'Enter a price.';
        case 'tick':
          return `The price must be a multiple of ${value}.`;
        case 'step':
          return `The amount must be a multiple of ${value}.`;
        case 'least':
          return `The minimum amount is ${value} ${unit}.`;
        case 'most':
          return `The maximum amount is ${value} ${unit}.`;
        case 'worth':
          return `The minimum order is ${value} ${market.quote}.`;
        default:
          return `Insufficient balance: ${value} ${unit} available.`;
      }
    },
  },
  doubts: {
    /** @param {string} part @param {boolean} isAbove */
    price: (part, isAbove, name = 'price') => `This ${name} is ${part} ${isAbove ? 'above' : 'below'} the market.`,
    /** @param {string} part */ worst: (part) => `Slippage may reach ${part}.`,
    book: 'Insufficient liquidity. The order will not fill completely.',
  },
  neverAsk: 'Do not ask again for market orders',

  tabs: { open: 'Open orders', past: 'Order history', fills: 'Trade history' },
  columns: /** @type {Record<string, string>} */ ({
    time: 'Time',
    id: 'ID',
    market: 'Market',
    side: 'Side',
    type: 'Type',
    price: 'Price',
    amount: 'Amount',
    filled: 'Filled',
    total: 'Total',
    action: 'Action',
    average: 'Price',
    state: 'Status',
    fee: 'Fee',
  }),
  none: /** @type {Record<string, string>} */ ({
    open: 'No open orders.',
    past: 'No orders yet.',
    fills: 'No trades yet.',
    tape: 'No trades yet.',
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
    OCO: 'OCO',
  }),
  states: /** @type {Record<string, string>} */ ({
    NEW: 'Open',
    PARTIALLY_FILLED: 'Open',
    PENDING_NEW: 'Pending',
    FILLED: 'Filled',
    CANCELED: 'Cancelled',
    EXPIRED: 'Expired',
    EXPIRED_IN_MATCH: 'Expired (self-trade)',
    REJECTED: 'Rejected',
  }),
  sent: { sending: 'Sending', checking: 'Checking', placed: 'Open', unknown: 'Status unknown' },
  checkingText: 'Checking the order status. Do not place it again.',
  /** @param {string} price */ trigger: (price) => `Trigger ${price}`,
  /** @param {number} percent */ trail: (percent) => `Trail ${percent} %`,
  /** @param {string} amount */ visible: (amount) => `Visible ${amount}`,
  triggered: 'Triggered',
  legs: {
    /** @param {number} count */ title: (count) => `Cancel ${count === 2 ? 'both' : `all ${count}`} orders`,
    text: 'These orders are linked. Cancelling one cancels them all.',
  },
  change: 'Change',
  cancel: 'Cancel',
  cancelAll: 'Cancel all',
  looked: 'Dismiss',
  all: 'All',
  older: 'Load more',
  loading: 'Loading',
  until: 'To',
  csv: 'Download CSV',
  /** @param {number} count @param {string} market */
  cancelAllText: (count, market) =>
    `${count === 1 ? '1 open order' : `${count} open orders`} on ${market} will be cancelled.`,

  filled: 'Filled',
  filledPart: (/** @type {string} */ part) => `Filled ${part}`,
  /** @param {'BUY' | 'SELL'} side @param {string} amount @param {string} market @param {string} price */
  fillText: (side, amount, market, price) =>
    `${side === 'BUY' ? 'Buy' : 'Sell'} ${amount} ${market} at an average price of ${price}`,
  placed: 'Order placed',
  /** @param {'BUY' | 'SELL'} side @param {string} amount @param {string} market @param {string} price may be empty */
  orderText: (side, amount, market, price) =>
    `${side === 'BUY' ? 'Buy' : 'Sell'} ${amount} ${market}${price ? ` at ${price}` : ''}`,
  notPlaced: 'Order not placed',
  notChanged: 'Change failed',
  notCancelled: 'Order not cancelled',
  expired: 'Insufficient liquidity at this price.',
  refusal,
  unknown: {
    title: 'Order status unknown',
    /** @param {string} id */ text: (id) => `Check your order history for ${id} before you place it again.`,
    change: 'Check your open orders before you try again.',
  },
  found: { placed: 'Your order was placed', never: 'Your order did not reach the exchange' },

  missing: 'This field is required.',
  person: {
    name: 'Username or email',
    password: 'Password',
    code: 'Authenticator code',
    byKey: 'Use an API key instead',
    via: 'Continue with ',
    signup: 'Sign up',
    recover: 'Forgot password?',
  },
  key: {
    title: 'Log in with an API key',
    name: 'API key',
    secret: 'Secret key',
    text: 'The secret key signs your orders in this page. It is never sent or stored.',
    insecure: 'To log in with an API key, open this page over HTTPS or on localhost.',
  },
};
