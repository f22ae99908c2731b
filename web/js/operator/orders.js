// orders: open orders with their cancellation, and a customer's past orders and trades.
// Not here: cancelling a whole market's orders (markets).

import { over, text, units } from '../core/decimal.js';
import { el } from '../core/dom.js';
import { words } from '../text/operator.js';
import { needs } from './access.js';
import { read, write } from './api.js';
import { compensateAction } from './corrections.js';
import { identify } from './customers.js';
import { confirm } from './forms.js';
import { PAGE, list } from './list.js';
import { action, customer, facts, field, filters, marketChoice, marketName, number, sum, when } from './parts.js';
import { store } from './state.js';
import * as watch from './watch.js';

const w = words.orders;

/**
 * @typedef {{ orderId: number, orderListId: number, symbol: string, side: string, type: string, status: string,
 *   price: string, stopPrice: string, origQty: string, executedQty: string, cummulativeQuoteQty: string,
 *   time: number, isWorking: boolean, expiryReason?: string, preventedQuantity?: string }} Order
 */

/** @param {string} constant such as "STOP_LOSS" */
const spoken = (constant) => constant[0] + constant.slice(1).toLowerCase().replaceAll('_', ' ');

/** @param {string} name @param {string} detail */
const explained = (name, detail) =>
  detail ? el('div', { class: 'lines' }, name, el('div', { class: 'soft' }, detail)) : name;

/** @param {Order} order */
function triggerOf({ type, isWorking, status }) {
  if (!isWorking || !/^(STOP_LOSS|TAKE_PROFIT)/.test(type)) return '';
  return status === 'NEW' || status === 'PARTIALLY_FILLED' ? w.rests : w.triggered;
}

/** @param {Order} order */
function statusOf({ status, expiryReason, preventedQuantity }) {
  const reason = expiryReason && (w.reasons[expiryReason] ?? spoken(expiryReason));
  return explained(w.states[status] ?? spoken(status), reason || (preventedQuantity ? w.selfTrade : ''));
}

/** @param {Order} order */
function cellsOf(order) {
  const [amount, filled] = [units(order.origQty), units(order.executedQty)];
  return [
    String(order.orderId),
    marketName(order.symbol),
    el('span', { class: order.side === 'BUY' ? 'buy' : 'sell' }, spoken(order.side)),
    explained(spoken(order.type), triggerOf(order)),
    units(order.stopPrice ?? '0') ? number(order.stopPrice) : words.none,
    units(order.price) ? number(order.price) : words.none,
    number(order.origQty),
    `${amount && filled ? (filled * 100n) / amount || '< 1' : 0} %`,
    filled ? text(over(units(order.cummulativeQuoteQty), filled)) : words.none,
  ];
}

/** @param {string} account @param {Order} order */
function cancel(account, order) {
  const cells = cellsOf(order);
  confirm({
    title: w.ask(order.orderId, account),
    text: order.orderListId >= 0 ? w.listText : w.askText,
    body: [facts(w.columns.map((name, at) => [name.replace('>', ''), cells[at]]))],
    yes: w.cancelOne,
    isBad: true,
    change: () => write('orders/cancel', { account, symbol: order.symbol, orderId: order.orderId }),
  });
}

/** @param {string} account */
function cancelAll(account) {
  confirm({
    title: `${w.cancelAll}: ${account}`,
    text: w.allText,
    yes: w.cancelAll,
    isBad: true,
    change: () => write('orders/cancel', { account }),
  });
}

/**
 * Reads a full page of open orders. The node examines a bounded number per request, so this may take several.
 * @param {import('./api.js').Query} query @param {string | undefined} from @param {number} limit
 */
export async function readOrders(query, from, limit) {
  /** @type {{ account: string, order: Order }[]} */
  const items = [];
  /** @type {string | null | undefined} */
  let next = from;
  do {
    /** @type {any} */
    const page = await read('orders/page', { ...query, from: next, limit: limit - items.length });
    items.push(...page.orders);
    next = page.next;
  } while (next !== null && items.length < limit);
  return { items, next };
}

/** @param {string} [only] the account whose orders are shown; without it, the operator chooses */
export function openOrders(only) {
  const account = field(w.account);
  let typed = '';
  const apply = () => ((typed = account.input.value.trim()), table.restart());
  const market = marketChoice(apply, w.allMarkets);
  const all = needs(
    action(w.cancelAll, () => cancelAll(only ?? ''), true),
    'cancelOrders',
  );
  const show = el('button', { class: 'button quiet' }, w.show);
  /** @type {import('./list.js').Table} */
  const table = list({
    title: w.title,
    name: 'orders',
    columns: [w.time, ...(only ? [] : [w.account]), ...w.columns, ' >'],
    none: w.none,
    tools: only ? all : filters(apply, account.element, market.element, show),
    async load(from) {
      if (!only && !store.state.markets.length) await watch.markets();
      market.fill();
      const wanted = only ?? (typed && (await identify(typed)).account);
      const page = await readOrders({ account: wanted, symbol: market.select.value }, from, only ? 10 : PAGE);
      all.hidden = page.items.length === 0;
      return page;
    },
    cells: ({ account, order }) => [
      when(order.time),
      ...(only ? [] : [customer(account)]),
      ...cellsOf(order),
      needs(
        action(w.cancel, () => cancel(account, order), true),
        'cancelOrders',
      ),
    ],
  });
  return table;
}

/**
 * A table of a customer's history on the market that the operator chooses.
 * @param {string} account as it is written in a URL @param {'orders' | 'trades'} kind
 * @param {{ title: string, name: string, columns: string[], none: string,
 *   cells: (item: any) => (Node | string)[] }} plan
 */
function byMarket(account, kind, plan) {
  const market = marketChoice(() => table.restart());
  /** @type {import('./list.js').Table} */
  const table = list({
    ...plan,
    tools: filters(() => table.restart(), market.element),
    async load(before) {
      if (!store.state.markets.length) await watch.markets();
      market.fill();
      if (!market.select.value) return { items: [] };
      const page = await read(`customers/${account}/${kind}`, { symbol: market.select.value, before, limit: 10 });
      return { items: page[kind], next: page.next };
    },
  });
  return table;
}

/** @param {string} account as it is written in a URL */
export const orderHistory = (account) =>
  byMarket(account, 'orders', {
    title: w.history,
    name: 'history',
    columns: [w.time, ...w.columns, w.status],
    none: w.noHistory,
    cells: ({ order }) => [when(order.time), ...cellsOf(order), statusOf(order)],
  });

/** @param {string} account as it is written in a URL */
export const trades = (account) =>
  byMarket(account, 'trades', {
    title: w.trades,
    name: 'trades',
    columns: w.tradeColumns,
    none: w.noTrades,
    cells: (one) => [
      when(one.time),
      String(one.id),
      String(one.orderId),
      marketName(one.symbol),
      el('span', { class: one.isBuyer ? 'buy' : 'sell' }, one.isBuyer ? 'Buy' : 'Sell'),
      one.isMaker ? 'Maker' : 'Taker',
      ...[one.price, one.qty, one.quoteQty].map(number),
      sum({ amount: one.commission, asset: one.commissionAsset }),
      one.counterparty ? customer(one.counterparty) : words.none,
      compensateAction(one, decodeURIComponent(account)),
    ],
  });
