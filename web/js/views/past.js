// past: the tables of past orders and trades. They are loaded when one is first shown.
// Not here: fetching the entries (market/history).

import { ONE, text } from '../core/decimal.js';
import { el, say } from '../core/dom.js';
import { recent } from '../core/time.js';
import { isReduced, pastFills, pastOrders } from '../market/history.js';
import { average } from '../market/orders.js';
import { store } from '../market/state.js';
import { t } from '../text/more.js';
import { marketName, row, saySide, table, totalText, typeText } from './lists.js';
import { whyText } from './outcomes.js';

const { state } = store;
/** The number of entries beside the chart. */
const LATEST = 50;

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

/**
 * Returns the row of an order, followed by one that explains its fate if that is not obvious.
 * @param {Order} order @param {number} _ @param {Order[]} page
 */
export function pastRow(order, _, page) {
  const { cells, element } = row(PAST);
  const market = state.markets.get(order.symbol);
  const decimals = market?.priceDecimals ?? 2;
  say(cells.time, recent(order.time));
  say(cells.market, marketName(order.symbol));
  saySide(cells.side, order.side);
  say(cells.type, typeText(order, [...page, ...state.orders.values()]));
  say(
    cells.average,
    order.filled ? text(average(order, ONE), decimals) : order.price ? text(order.price, decimals) : '–',
  );
  say(cells.filled, `${text(order.filled, market?.amountDecimals)} / ${text(order.amount, market?.amountDecimals)}`);
  say(cells.total, order.paid ? totalText(order.paid, order.symbol) : '–');
  say(cells.state, t(`status.${order.status}`));
  const both = new DocumentFragment();
  both.append(element);
  /** @param {string} why */
  const explain = (why) => why && element.after(el('tr', { class: 'why' }, el('td', { colspan: PAST.length }, why)));
  explain(whyText(order));
  isReduced(order, page).then((found) => found && explain(t('why.reduced')), () => {});
  return both;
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

export const tables = { past: () => table(PAST, t('tab.past')), fills: () => table(FILLS, t('tab.fills')) };

/**
 * Returns a table of the latest entries, or `null` if there are none.
 * @param {keyof typeof tables} kind
 */
export async function latestTable(kind) {
  const found =
    kind === 'past'
      ? (await pastOrders({}, LATEST)).entries.map(pastRow)
      : (await pastFills({}, LATEST)).entries.map(fillRow);
  const { element, body } = tables[kind]();
  body.append(...found);
  return found.length ? element : null;
}
