// lists: tables of orders and trades, and the rows of those that are over.
// Not here: open orders (views/orders), where the past comes from (market/history).

import { ONE, text, units } from '../core/decimal.js';
import { el, mood, say } from '../core/dom.js';
import { recent } from '../core/time.js';
import { average } from '../market/orders.js';
import { store } from '../market/state.js';
import { usual } from '../market/worth.js';
import { words } from '../text/en.js';

const { state } = store;

/** @typedef {import('../market/orders.js').Order} Order */
/** @typedef {import('../market/orders.js').Fill} Fill */

/** Columns with their classes: `wide` ones go on phones. */
const PAST = [
  ['time', 'wide'],
  ['market', ''],
  ['side', ''],
  ['type', 'wide'],
  ['average', 'number'],
  ['filled', 'number'],
  ['total', 'number wide'],
  ['state', 'number'],
];
const FILLS = [
  ['time', 'wide'],
  ['market', ''],
  ['side', ''],
  ['price', 'number'],
  ['amount', 'number'],
  ['fee', 'number wide'],
  ['total', 'number'],
];

/** @param {string} symbol */
export const marketName = (symbol) => {
  const market = state.markets.get(symbol);
  return market ? `${market.base}/${market.quote}` : symbol;
};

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
      el('tr', {}, ...columns.map(([name, kind]) => el('th', { class: kind, scope: 'col' }, words.columns[name]))),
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
  say(cell, words.ways[/** @type {'BUY' | 'SELL'} */ (side)]);
  mood(cell, { buy: side === 'BUY', sell: side === 'SELL' });
}

/** @param {Order} order */
export function pastRow(order) {
  const { cells, element } = row(PAST);
  const market = state.markets.get(order.symbol);
  const decimals = market?.priceDecimals ?? 2;
  say(cells.time, recent(order.time));
  say(cells.market, marketName(order.symbol));
  saySide(cells.side, order.side);
  say(cells.type, words.types[order.type] ?? order.type);
  say(
    cells.average,
    order.filled ? text(average(order, ONE), decimals) : order.price ? text(order.price, decimals) : '–',
  );
  say(cells.filled, `${text(order.filled, market?.amountDecimals)} / ${text(order.amount, market?.amountDecimals)}`);
  say(cells.total, order.paid ? totalText(order.paid, order.symbol) : '–');
  say(cells.state, words.states[order.status] ?? order.status);
  return element;
}

/** @param {Fill} fill */
export function fillRow(fill) {
  const { cells, element } = row(FILLS);
  const market = state.markets.get(fill.symbol);
  say(cells.time, recent(fill.time));
  say(cells.market, marketName(fill.symbol));
  saySide(cells.side, fill.side);
  say(cells.price, text(fill.price, market?.priceDecimals));
  say(cells.amount, text(fill.amount, market?.amountDecimals));
  say(cells.fee, `${text(fill.fee)} ${fill.feeAsset}`);
  say(cells.total, totalText(fill.total, fill.symbol));
  return element;
}

export const tables = { past: () => table(PAST, words.tabs.past), fills: () => table(FILLS, words.tabs.fills) };
