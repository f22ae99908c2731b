// lists: the parts that tables of orders and trades share.
// Not here: open orders (views/orders), past orders and trades (views/past).

import { local, text, units } from '../core/decimal.js';
import { el, mood, say } from '../core/dom.js';
import { isTakeProfit } from '../market/orders.js';
import { store } from '../market/state.js';
import { usual } from '../market/worth.js';
import { t } from '../text/text.js';

const { state } = store;

/**
 * Returns a statement about the account, such as "No open orders", only while the page knows that it is true.
 * @param {string} fact
 */
export const ifCurrent = (fact) =>
  !state.hasBalances ? t('common.loading') : state.isAccountOld ? t('connection.away') : fact;

/** @param {string} symbol */
export const marketName = (symbol) => {
  const market = state.markets.get(symbol);
  return market ? `${market.base}/${market.quote}` : symbol;
};

/** @param {string} symbol */
export const marketURL = (symbol) => `#trade/${encodeURIComponent(symbol)}`;

/** @param {import('../market/state.js').Alert} alert */
export const alertPrice = ({ symbol, price }) => text(units(price), state.markets.get(symbol)?.priceDecimals);

/**
 * An amount of what a market is paid in.
 * @param {bigint} amount @param {string} symbol
 */
export const totalText = (amount, symbol) => text(amount, usual(state.markets.get(symbol)?.quote ?? ''));

/** @param {string[][]} columns @param {string} caption */
export function table(columns, caption) {
  const body = el('tbody', {});
  const element = el(
    'table',
    { 'aria-label': caption },
    el(
      'thead',
      {},
      el('tr', {}, ...columns.map(([name, kind]) => el('th', { class: kind, scope: 'col' }, t(`column.${name}`)))),
    ),
    body,
  );
  return { element, body, columns };
}

/**
 * A row with one cell for each column.
 * @param {string[][]} columns
 */
export function row(columns) {
  const cells = Object.fromEntries(columns.map(([name, kind]) => [name, el('td', { class: kind })]));
  return { cells, element: el('tr', {}, ...Object.values(cells)) };
}

/** @param {Element} cell @param {string} side */
export function saySide(cell, side) {
  say(cell, t(`side.${side}`));
  mood(cell, { buy: side === 'BUY', sell: side === 'SELL' });
}

/**
 * Returns an order's type as the form names it. The API has no separate types for trailing and iceberg orders.
 * @param {import('../market/orders.js').Order} order
 * @param {Iterable<import('../market/orders.js').Order>} [others] in which to look for the rest of its list
 */
export function typeText(order, others = state.orders.values()) {
  const { trail, shown } = order;
  const type = isTakeProfit(order, others) ? 'TAKE_PROFIT' : order.type;
  const name = t(!trail ? `type.${type}` : type.endsWith('LIMIT') ? 'kind.trailLimit' : 'kind.trail');
  return !shown ? name : t(type === 'LIMIT' ? 'kind.iceberg' : 'kind.icebergOf', { type: name });
}

/** @param {...(string | number | bigint | boolean)} parts those that are false, zero or empty are omitted */
export const joined = (...parts) => parts.filter(Boolean).join(' · ');

/** @param {{ trail: number }} order @returns {string} empty unless the order is a trailing stop */
export const trailText = ({ trail }) => (trail ? t('order.trail', { percent: local(String(trail / 100)) }) : '');

/**
 * Describes an order, such as "Buy 0.5 BTC/USDT at 60,000.00". `below` makes it an OCO, and is its stop leg's price.
 * @param {{ side: string, amount: bigint, price: bigint, stop: bigint, below?: bigint }} order @param {string} symbol
 */
export function orderText({ side, amount, price, stop, below }, symbol) {
  const at = (/** @type {bigint} */ value) => text(value, state.markets.get(symbol)?.priceDecimals);
  let order = t('order.terms', {
    side: t(`side.${side}`),
    amount: amount ? text(amount) : '',
    market: marketName(symbol),
  });
  if (price) order = t('order.atPrice', { order, price: at(price) });
  if (below) order = t('order.orAtPrice', { order, price: at(below) });
  return stop ? t('order.whenReached', { order, price: at(stop) }) : order;
}
