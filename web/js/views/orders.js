// orders: the open orders of all markets, and the latest past ones beside the chart.
//
// Rows stay the same elements while their order lives, so that focus and selection last.
// Not here: rows of the past (views/lists), the page with filters (pages/history), changing an order (views/change).

import { text, times } from '../core/decimal.js';
import { el, rows, say } from '../core/dom.js';
import { calmly, recent } from '../core/time.js';
import { show } from '../market/feed.js';
import { pastFills, pastOrders } from '../market/history.js';
import { partText, percent } from '../market/orders.js';
import { store } from '../market/state.js';
import { canChange, cancel, cancelAll, dismiss } from '../market/trade.js';
import { words } from '../text/en.js';
import { ask } from './confirm.js';
import { fillRow, marketName, pastRow, row, saySide, table, tables, totalText } from './lists.js';
import { later, tellCancel } from './messages.js';

const { state } = store;
/** So many past ones stand beside the chart. */
const LATEST = 50;

/** @typedef {import('../market/orders.js').Order} Order */

const OPEN = [
  ['time', 'wide'],
  ['market', ''],
  ['side', ''],
  ['type', 'wide'],
  ['price', 'number'],
  ['amount', 'number'],
  ['filled', 'number'],
  ['total', 'number wide total'],
  ['action', 'number'],
];
/**
 * An order that is open.
 * @param {Order} first
 */
function openRow(first) {
  let order = first;
  const { cells, element } = row(OPEN);
  const bar = el('i', {});
  const part = el('span', {});
  cells.filled.append(part, el('span', { class: 'orders-bar' }, bar));
  const name = el('button', { class: 'orders-market', onclick: () => void show(order.symbol) });
  cells.market.append(name);
  const change = el(
    'button',
    { class: 'link', onclick: () => void later(import('./change.js').then((it) => it.changeOrder(order))) },
    words.change,
  );
  const end = el(
    'button',
    {
      class: 'link',
      onclick: async (/** @type {MouseEvent} */ event) => {
        // The second click of a double click can land on the next row, which has moved up.
        if (event.detail > 1) return;
        end.disabled = true;
        tellCancel(await cancel(order));
        end.disabled = false;
      },
    },
    words.cancel,
  );
  cells.action.append(change, end);
  return Object.assign(element, {
    /** @param {Order} now */
    update(now) {
      order = now;
      const market = state.markets.get(order.symbol);
      const decimals = market?.priceDecimals ?? 2;
      say(cells.time, recent(order.time));
      say(name, marketName(order.symbol));
      saySide(cells.side, order.side);
      say(cells.type, words.types[order.type] ?? order.type);
      const trigger = order.stop ? text(order.stop, decimals) : order.trail ? `${order.trail / 100} %` : '';
      say(
        cells.price,
        [trigger && words.at(trigger), order.price ? text(order.price, decimals) : ''].filter(Boolean).join(' · '),
      );
      say(cells.amount, text(order.amount, market?.amountDecimals));
      say(part, partText(order));
      bar.style.transform = `scaleX(${percent(order) / 100})`;
      say(cells.total, order.price ? totalText(times(order.price, order.amount), order.symbol) : '–');
      change.hidden = !canChange(order);
    },
  });
}

/**
 * An order that nobody has answered yet.
 * @param {import('../market/state.js').Sent} first
 */
function sentRow(first) {
  const { cells, element } = row(OPEN);
  const seen = el('button', { class: 'link', onclick: () => dismiss(first.id) }, words.looked);
  const now = el('span', {});
  cells.action.append(now, seen);
  return Object.assign(element, {
    /** @param {import('../market/state.js').Sent} sent */
    update(sent) {
      const market = state.markets.get(sent.symbol);
      element.classList.add('sent');
      say(cells.time, recent(sent.time));
      say(cells.market, marketName(sent.symbol));
      saySide(cells.side, sent.side);
      say(cells.type, words.types[sent.type] ?? sent.type);
      say(cells.price, sent.price ? text(sent.price, market?.priceDecimals) : '');
      say(cells.amount, sent.amount ? text(sent.amount, market?.amountDecimals) : '');
      say(now, words.sent[sent.state]);
      element.title =
        sent.state === 'checking' ? words.checkingText : sent.state === 'unknown' ? words.unknown.text(sent.id) : '';
      seen.hidden = sent.state !== 'unknown';
    },
  });
}

/**
 * The open orders, and those that nobody has answered yet.
 * @param {(order: { symbol: string, side: string }) => boolean} [isWanted]
 */
export function openTable(isWanted = () => true) {
  const made = table(OPEN, words.tabs.open);
  return {
    ...made,
    paint() {
      const present = [...state.orders.values()].sort((a, b) => b.time - a.time || b.id - a.id);
      rows(
        made.body,
        [...[...state.sent.values()].reverse(), ...present].filter(isWanted),
        (one) => String(one.id),
        (one) => /** @type {Element} */ ('state' in one ? sentRow(one) : openRow(one)),
      );
    },
  };
}

export function orders() {
  const open = openTable();
  const past = tables.past();
  const fills = tables.fills();
  const all = { open, past, fills };
  /** @type {keyof typeof all} */
  let shown = 'open';
  /** Which of the past ones have come. @type {Set<string>} */
  const known = new Set();
  const names = /** @type {(keyof typeof all)[]} */ (Object.keys(all));
  const tabs = names.map((name) => el('button', { role: 'tab', onclick: () => turn(name) }, words.tabs[name]));
  const everything = el('button', { class: 'link', onclick: endAll }, words.cancelAll);
  const nothing = el('p', { class: 'orders-none soft' });
  const element = el(
    'section',
    { class: 'orders', 'aria-label': words.pages.orders },
    el('div', { class: 'head' }, el('div', { class: 'tabs', role: 'tablist' }, ...tabs), everything),
    el('div', { class: 'orders-body', tabindex: 0 }, ...names.map((name) => all[name].element), nothing),
  );

  async function endAll() {
    const symbol = state.market?.symbol ?? '';
    const count = [...state.orders.values()].filter((order) => order.symbol === symbol).length;
    const question = words.cancelAllText(count, marketName(symbol));
    if (await ask({ title: words.cancelAll, body: [el('p', {}, question)], yes: words.cancelAll, tone: 'selling' })) {
      tellCancel(await cancelAll(symbol));
    }
  }

  /** @param {keyof typeof all} which */
  function turn(which) {
    shown = which;
    paint();
    fetchPast();
  }

  const fetchPast = calmly(async () => {
    const which = shown;
    const { session } = state;
    if (!session || shown === 'open') return;
    try {
      const found =
        which === 'past'
          ? (await pastOrders({}, LATEST)).entries.map(pastRow)
          : (await pastFills({}, LATEST)).entries.map(fillRow);
      if (session !== state.session) return;
      all[which].body.replaceChildren(...found);
      known.add(which);
      paint();
    } catch {
      // What is there stays; the next event asks again.
    }
  }, 2000);

  function paint() {
    // Who logs in next sees nothing of who was there before.
    if (!state.session) {
      for (const one of [past, fills]) one.body.replaceChildren();
      known.clear();
    }
    open.paint();
    names.forEach((name, i) => {
      tabs[i].setAttribute('aria-selected', String(name === shown));
      all[name].element.hidden = name !== shown || !all[name].body.childElementCount;
    });
    say(tabs[0], state.orders.size ? `${words.tabs.open} (${state.orders.size})` : words.tabs.open);
    everything.hidden =
      shown !== 'open' || ![...state.orders.values()].some((order) => order.symbol === state.market?.symbol);
    nothing.hidden = !all[shown].element.hidden;
    const none = shown !== 'open' && !known.has(shown) ? words.loading : words.none[shown];
    say(nothing, state.session ? none : words.none.account);
  }
  store.on(['orders', 'account', 'market', 'markets'], paint);
  store.on(['history'], fetchPast);
  return element;
}
