// orders: the open orders of all markets, and the latest past ones beside the chart.
//
// Rows stay the same elements while their order lives, so that focus and selection last.
// Not here: rows of the past (views/past), the page with filters (pages/history), changing an order (views/change).

import { text, times } from '../core/decimal.js';
import { el, mood, rows, say } from '../core/dom.js';
import { calmly, recent } from '../core/time.js';
import { reloader } from '../net/cluster.js';
import { partText, percent } from '../market/orders.js';
import { store } from '../market/state.js';
import { canChange, cancel, cancelAll, dismiss, legsOf } from '../market/trade.js';
import { t } from '../text/text.js';
import { ask } from './confirm.js';
import {
  ifCurrent,
  joined,
  marketName,
  marketURL,
  orderText,
  row,
  saySide,
  table,
  totalText,
  trailText,
  typeText,
} from './lists.js';
import { later, tellCancel } from './messages.js';
import { delistingText } from './status.js';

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
 * Whether the user accepts that the other legs of an order's list are cancelled too.
 * @param {Order} order
 */
function acceptsLegs(order) {
  const legs = legsOf(order);
  const title = t(legs.length === 2 ? 'order.cancelBoth' : 'order.cancelThree');
  const lines = legs.map((one) =>
    el('p', {}, orderText(one, one.symbol), el('small', {}, joined(typeText(one), `#${one.id}`))),
  );
  const body = [el('p', { class: 'doubt' }, t('order.linked')), ...lines];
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
  const delisting = el('small', { class: 'sell' });
  cells.market.append(el('a', { href: marketURL(order.symbol) }, marketName(order.symbol)), summary, delisting);
  const [type, price, amount] = [cells.type, cells.price, cells.amount].map((cell) => {
    const [value, detail] = [el('span'), el('small')];
    cell.append(value, detail);
    return (/** @type {string} */ one, /** @type {string} */ other) => (say(value, one), say(detail, other));
  });
  const change = el(
    'button',
    { class: 'link', onclick: () => void later(import('./change.js').then((it) => it.changeOrder(order))) },
    t('common.change'),
  );
  const end = el(
    'button',
    {
      class: 'link',
      onclick: async (/** @type {MouseEvent} */ event) => {
        // The second click of a double click can land on the next row, which has moved up.
        if (event.detail > 1 || !(await acceptsLegs(order)) || !state.session) return;
        // The row is about to disappear, and would take the focus with it.
        /** @type {HTMLElement | null} */ (element.closest('[tabindex]'))?.focus({ preventScroll: true });
        end.disabled = true;
        tellCancel(await cancel(order), t('order.cancelled'), orderText(order, order.symbol));
        end.disabled = false;
      },
    },
    t('common.cancel'),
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
      say(delisting, delistingText(market));
      saySide(cells.side, order.side);
      const list = legsOf(order).length > 1 && t('order.list', { id: order.list });
      const link = joined(list, order.status === 'PENDING_NEW' && t('status.PENDING_NEW'));
      type(typeText(order), link);
      say(summary, `${typeText(order)} #${order.id}\n${link}`);
      const trigger = joined(order.stop && t('order.trigger', { price: text(order.stop, decimals) }), trailText(order));
      price(
        order.price ? text(order.price, decimals) : t('kind.market'),
        trigger && order.isWorking ? t('order.triggered') : trigger,
      );
      amount(
        order.amount ? text(order.amount, market?.amountDecimals) : '–',
        order.shown ? t('order.visible', { amount: text(order.shown) }) : '',
      );
      say(part, partText(order));
      bar.style.transform = `scaleX(${percent(order) / 100})`;
      say(cells.total, order.price && order.amount ? totalText(times(order.price, order.amount), order.symbol) : '–');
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
  const seen = el('button', { class: 'link', onclick: () => dismiss(first.id) }, t('common.dismiss'));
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
      say(cells.type, t(`type.${sent.type}`));
      say(cells.price, sent.price ? text(sent.price, market?.priceDecimals) : '');
      say(cells.amount, sent.amount ? text(sent.amount, market?.amountDecimals) : '');
      say(now, t(`sent.${sent.state}`));
      element.title =
        sent.state === 'checking'
          ? t('order.checking')
          : sent.state === 'unknown'
            ? t('order.checkHistory', { id: sent.id })
            : '';
      seen.hidden = sent.state !== 'unknown';
    },
  });
}

/**
 * The open orders, and those that nobody has answered yet.
 * @param {(order: { symbol: string, side: string }) => boolean} [isWanted]
 */
export function openTable(isWanted = () => true) {
  const made = table(OPEN, t('tab.open'));
  made.element.className = 'open';
  return {
    ...made,
    paint() {
      mood(made.element, { old: state.isAccountOld });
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
   * The tables of the past that have arrived; `null` for an empty one.
   * @type {Map<string, HTMLElement | null>}
   */
  const known = new Map();
  const tabs = names.map((name) => el('button', { role: 'tab', onclick: () => turn(name) }, t(`tab.${name}`)));
  const everything = el('button', { class: 'link', onclick: endAll }, t('order.cancelAll'));
  const nothing = el('p', { class: 'orders-none soft' });
  const element = el(
    'section',
    { class: 'orders', 'aria-label': t('page.orders') },
    el('div', { class: 'head' }, el('div', { class: 'tabs', role: 'tablist' }, ...tabs), everything),
    el('div', { class: 'orders-body', tabindex: 0 }, open.element, past, nothing),
  );

  async function endAll() {
    const symbol = state.market?.symbol ?? '';
    const count = [...state.orders.values()].filter((order) => order.symbol === symbol).length;
    const question = t('order.cancelAllText', { count, market: marketName(symbol) });
    if (
      await ask({
        title: t('order.cancelAll'),
        body: [el('p', {}, question)],
        yes: t('order.cancelAll'),
        tone: 'selling',
      })
    ) {
      tellCancel(await cancelAll(symbol), t('order.allCancelled'), marketName(symbol));
    }
  }

  /** @param {Tab} which */
  function turn(which) {
    shown = which;
    paint();
    fetchPast();
  }

  const loadPast = reloader(async () => {
    const which = shown;
    const { session } = state;
    if (!session || which === 'open') return;
    const module = import('./past.js');
    void later(module);
    const found = await (await module.catch(() => undefined))?.latestTable(which);
    if (session !== state.session || found === undefined) return;
    known.set(which, found);
    paint();
  });
  const fetchPast = calmly(loadPast, 2000);

  function paint() {
    // Who logs in next sees nothing of who was there before.
    if (!state.session) known.clear();
    open.paint();
    open.element.hidden = shown !== 'open' || !open.body.childElementCount;
    const found = known.get(shown);
    if (past.firstChild !== found) past.replaceChildren(found ?? '');
    names.forEach((name, i) => tabs[i].setAttribute('aria-selected', String(name === shown)));
    say(tabs[0], state.orders.size ? `${t('tab.open')} (${state.orders.size})` : t('tab.open'));
    everything.hidden =
      shown !== 'open' || ![...state.orders.values()].some((order) => order.symbol === state.market?.symbol);
    nothing.hidden = !!found || !open.element.hidden;
    const none = shown !== 'open' && !known.has(shown) ? t('common.loading') : ifCurrent(t(`empty.${shown}`));
    say(nothing, state.session ? none : t('empty.account'));
  }
  store.on(['orders', 'account', 'market', 'markets'], paint);
  store.on(['history'], fetchPast);
  return element;
}
