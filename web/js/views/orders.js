// orders: the open orders of all markets, and the latest past ones beside the chart.
//
// Rows stay the same elements while their order lives, so that focus and selection last.
// Not here: rows of the past (views/past), the page with filters (pages/history), changing an order (views/change).

import { text, times } from '../core/decimal.js';
import { el, rows, say } from '../core/dom.js';
import { calmly, recent } from '../core/time.js';
import { partText, percent } from '../market/orders.js';
import { store } from '../market/state.js';
import { canChange, cancel, cancelAll, dismiss, legsOf } from '../market/trade.js';
import { words } from '../text/en.js';
import { ask } from './confirm.js';
import { marketName, marketURL, row, saySide, table, totalText, typeText } from './lists.js';
import { later, tellCancel } from './messages.js';

const { state } = store;

/** @typedef {import('../market/orders.js').Order} Order */
/** @typedef {'open' | 'past' | 'fills'} Tab */

const OPEN = [
  ['time', 'wide'],
  ['id', 'roomy soft'],
  ['market', ''],
  ['side', ''],
  ['type', 'roomy'],
  ['price', 'number'],
  ['amount', 'number'],
  ['filled', 'number'],
  ['total', 'number wide total'],
  ['action', 'number'],
];

/**
 * Names the list that links an order to others, such as "OCO 7". Orders do not report the kind, but the legs show it.
 * @param {Order} order
 */
function listText(order) {
  const legs = legsOf(order);
  if (legs.length < 2) return '';
  const waiting = legs.find((one) => one.status === 'PENDING_NEW');
  const kind = !waiting ? 'OCO' : (waiting.amount ? 'OTO' : 'OPO') + (legs.length > 2 ? 'CO' : '');
  return `${kind}\u00a0${order.list}`;
}

/** @param {...(string | number | bigint | boolean)} parts those that are false, zero or empty are omitted */
const joined = (...parts) => parts.filter(Boolean).join(' · ');

/**
 * Whether the user accepts that the other legs of an order's list are cancelled too.
 * @param {Order} order
 */
function acceptsLegs(order) {
  const legs = legsOf(order);
  const title = words.legs.title(legs.length);
  const lines = legs.map((one) => {
    const price = one.price || one.stop;
    const at = price ? text(price, state.markets.get(one.symbol)?.priceDecimals) : '';
    const size = one.amount ? text(one.amount) : '';
    const terms = words.orderText(one.side, size, marketName(one.symbol), at);
    return el('p', {}, terms, el('small', {}, joined(typeText(one), `#${one.id}`)));
  });
  const body = [el('p', { class: 'doubt' }, words.legs.text), ...lines];
  return legs.length < 2 || ask({ title, body, yes: title, tone: 'selling' });
}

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
  // Replaces the columns of the id and the type where there is no room for them.
  const summary = el('small', { class: 'cramped' });
  cells.market.append(el('a', { href: marketURL(order.symbol) }, marketName(order.symbol)), summary);
  const [type, price, amount] = [cells.type, cells.price, cells.amount].map((cell) => {
    const [value, detail] = [el('span'), el('small')];
    cell.append(value, detail);
    return (/** @type {string} */ one, /** @type {string} */ other) => (say(value, one), say(detail, other));
  });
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
        if (event.detail > 1 || !(await acceptsLegs(order)) || !state.session) return;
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
      say(cells.id, String(order.id));
      saySide(cells.side, order.side);
      const link = joined(listText(order), order.status === 'PENDING_NEW' && words.states.PENDING_NEW);
      type(typeText(order), link);
      say(summary, `${typeText(order)} #${order.id}\n${link}`);
      const trigger = joined(
        order.stop && words.trigger(text(order.stop, decimals)),
        order.trail && words.trail(order.trail / 100),
      );
      price(
        order.price ? text(order.price, decimals) : words.kinds.market,
        trigger && order.isWorking ? words.triggered : trigger,
      );
      amount(
        order.amount ? text(order.amount, market?.amountDecimals) : '–',
        order.shown ? words.visible(text(order.shown)) : '',
      );
      say(part, partText(order));
      bar.style.transform = `scaleX(${percent(order) / 100})`;
      say(cells.total, order.price ? totalText(times(order.price, order.amount), order.symbol) : '–');
      change.hidden = !order.amount || !(canChange(order) || market?.canAmend);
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
  made.element.className = 'open';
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
  const past = el('div');
  const names = /** @type {const} */ (['open', 'past', 'fills']);
  /** @type {Tab} */
  let shown = 'open';
  /**
   * The tables of the past that have arrived; `undefined` for an empty one.
   * @type {Map<string, HTMLElement | undefined>}
   */
  const known = new Map();
  const tabs = names.map((name) => el('button', { role: 'tab', onclick: () => turn(name) }, words.tabs[name]));
  const everything = el('button', { class: 'link', onclick: endAll }, words.cancelAll);
  const nothing = el('p', { class: 'orders-none soft' });
  const element = el(
    'section',
    { class: 'orders', 'aria-label': words.pages.orders },
    el('div', { class: 'head' }, el('div', { class: 'tabs', role: 'tablist' }, ...tabs), everything),
    el('div', { class: 'orders-body', tabindex: 0 }, open.element, past, nothing),
  );

  async function endAll() {
    const symbol = state.market?.symbol ?? '';
    const count = [...state.orders.values()].filter((order) => order.symbol === symbol).length;
    const question = words.cancelAllText(count, marketName(symbol));
    if (await ask({ title: words.cancelAll, body: [el('p', {}, question)], yes: words.cancelAll, tone: 'selling' })) {
      tellCancel(await cancelAll(symbol));
    }
  }

  /** @param {Tab} which */
  function turn(which) {
    shown = which;
    paint();
    fetchPast();
  }

  const fetchPast = calmly(async () => {
    const which = shown;
    const { session } = state;
    if (!session || which === 'open') return;
    try {
      const module = import('./past.js');
      void later(module);
      const found = await (await module).latestTable(which);
      if (session !== state.session) return;
      known.set(which, found);
      paint();
    } catch {
      // What is there stays; the next event asks again.
    }
  }, 2000);

  function paint() {
    // Who logs in next sees nothing of who was there before.
    if (!state.session) known.clear();
    open.paint();
    open.element.hidden = shown !== 'open' || !open.body.childElementCount;
    const found = known.get(shown);
    if (past.firstChild !== found) past.replaceChildren(found ?? '');
    names.forEach((name, i) => tabs[i].setAttribute('aria-selected', String(name === shown)));
    say(tabs[0], state.orders.size ? `${words.tabs.open} (${state.orders.size})` : words.tabs.open);
    everything.hidden =
      shown !== 'open' || ![...state.orders.values()].some((order) => order.symbol === state.market?.symbol);
    nothing.hidden = !!found || !open.element.hidden;
    const none = shown !== 'open' && !known.has(shown) ? words.loading : words.none[shown];
    say(nothing, state.session ? none : words.none.account);
  }
  store.on(['orders', 'account', 'market', 'markets'], paint);
  store.on(['history'], fetchPast);
  return element;
}
