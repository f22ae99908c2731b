// history: the page of all orders and trades, with filters, and as a file.
// Not here: the rows (views/past, views/orders), the files (pages/files).

import { LOCALE } from '../core/decimal.js';
import { el, say } from '../core/dom.js';
import { midnight } from '../core/time.js';
import { pastFills, pastOrders } from '../market/history.js';
import { store } from '../market/state.js';
import { t } from '../text/more.js';
import { choiceField } from '../views/field.js';
import { setOptions, textField } from '../views/form.js';
import { ifCurrent, marketName } from '../views/lists.js';
import { note } from '../views/messages.js';
import { openTable } from '../views/orders.js';
import { fillRow, pastRow, tables } from '../views/past.js';
import { saveFills, saveOrders } from './files.js';

const { state } = store;
const PAGE = 100;
/** More do not go into a file: the rest comes by days. */
const FILE = 20_000;
const PAST = /** @type {const} */ ({
  past: { fetch: pastOrders, row: pastRow, save: saveOrders },
  fills: { fetch: pastFills, row: fillRow, save: saveFills },
});

export function history() {
  /** @type {'open' | keyof typeof PAST} */
  let shown = 'open';
  /**
   * Where older ones begin.
   * @type {string | undefined}
   */
  let next;
  /** Counts the questions: the answer to an old one comes too late. */
  let asked = 0;
  const isWanted = (/** @type {{ symbol: string, side: string }} */ one) =>
    (!market.select.value || one.symbol === market.select.value) &&
    (!side.select.value || one.side === side.select.value);
  const views = { open: openTable(isWanted), past: tables.past(), fills: tables.fills() };
  const names = /** @type {(keyof typeof views)[]} */ (Object.keys(views));
  const tabs = names.map((name) => el('button', { role: 'tab', onclick: () => turn(name) }, t(`tab.${name}`)));

  const market = choiceField(t('column.market'), [], () => void load());
  const side = choiceField(
    t('column.side'),
    [
      ['', t('history.all')],
      ['BUY', t('side.BUY')],
      ['SELL', t('side.SELL')],
    ],
    () => void load(),
  );
  const ends = ['FILLED', 'CANCELED', 'EXPIRED', 'EXPIRED_IN_MATCH'];
  const status = choiceField(
    t('column.state'),
    [['', t('history.all')], ...ends.map((one) => /** @type {[string, string]} */ ([one, t(`status.${one}`)]))],
    () => void load(),
  );
  const [from, until] = [t('history.from'), t('history.to')].map((name) =>
    textField(name, { type: 'date', onchange: () => void load() }),
  );
  const filters = [market, side, status, from, until];
  const older = el('button', { class: 'button quiet', onclick: () => void load(true) }, t('history.more'));
  const file = el('button', { class: 'link wide', onclick: () => void save() }, t('history.csv'));
  const nothing = el('p', { class: 'orders-none soft', 'aria-live': 'polite' });
  const main = el(
    'section',
    { class: 'panel' },
    el('div', { class: 'head' }, el('div', { class: 'tabs', role: 'tablist' }, ...tabs), file),
    el('div', { class: 'history-filters' }, ...filters.map((one) => one.element)),
    el('div', { class: 'history-rows', tabindex: -1 }, ...names.map((name) => views[name].element)),
    nothing,
    el('div', { class: 'history-older' }, older),
  );
  const closed = el('p', { class: 'page-closed soft' }, t('empty.account'));
  const element = el(
    'section',
    { class: 'page history', hidden: true, 'aria-label': t('page.orders') },
    el('h1', { class: 'hidden' }, t('page.orders')),
    closed,
    main,
  );

  /** @returns {import('../market/history.js').Filter} */
  const filter = () => ({
    symbol: market.select.value,
    side: side.select.value,
    status: shown === 'past' ? status.select.value : '',
    startTime: from.input.value ? midnight(from.input.value) : undefined,
    endTime: until.input.value ? midnight(until.input.value, 1) - 1 : undefined,
  });

  /** @param {keyof typeof views} name */
  function turn(name) {
    shown = name;
    void load();
  }

  async function load(isMore = false) {
    const turn = ++asked;
    const kind = shown;
    if (!isMore) {
      next = undefined;
      for (const one of [views.past, views.fills]) one.body.replaceChildren();
    }
    if (element.hidden || !state.session || kind === 'open') return paint();
    paint(t('common.loading'));
    older.disabled = true;
    try {
      const { fetch, row } = PAST[kind];
      const page = await fetch(filter(), PAGE, next);
      if (turn !== asked) return;
      next = page.next;
      views[kind].body.append(.../** @type {any[]} */ (page.entries).map(/** @type {typeof pastRow} */ (row)));
      paint();
    } catch {
      if (turn === asked) paint(t('connection.noResponse'));
    } finally {
      older.disabled = false;
    }
  }

  /** @param {string} [instead] why there are no rows */
  function paint(instead) {
    closed.hidden = !!state.session;
    main.hidden = !state.session;
    if (element.hidden) return;
    views.open.paint();
    names.forEach((name, i) => {
      tabs[i].setAttribute('aria-selected', String(name === shown));
      views[name].element.hidden = name !== shown || !views[name].body.childElementCount;
    });
    status.element.hidden = shown !== 'past';
    from.element.hidden = until.element.hidden = file.hidden = shown === 'open';
    older.hidden = !next;
    nothing.hidden = !views[shown].element.hidden;
    const isFiltered = filters.some((one) => !one.element.hidden && ('select' in one ? one.select : one.input).value);
    const none = isFiltered ? t('history.noMatch') : t(`empty.${shown}`);
    say(nothing, instead ?? (shown === 'open' ? ifCurrent(none) : none));
  }

  async function save() {
    if (shown === 'open') return;
    const { fetch, save } = PAST[shown];
    file.disabled = true;
    try {
      const { entries, next } = await fetch(filter(), FILE);
      save(/** @type {any} */ (entries));
      if (next) note('plain', t('history.cut'), t('history.cutText', { count: FILE.toLocaleString(LOCALE) }));
    } catch {
      note('bad', t('connection.noResponse'));
    } finally {
      file.disabled = false;
    }
  }

  store.on(['markets'], () =>
    setOptions(market.select, [
      ['', t('history.all')],
      ...[...state.markets.keys()]
        .map((symbol) => /** @type {[string, string]} */ ([symbol, marketName(symbol)]))
        .sort(),
    ]),
  );
  store.on(['orders'], () => shown === 'open' && paint());
  store.on(['account'], () => void load());
  return { element, show: () => void load() };
}
