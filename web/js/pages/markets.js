// markets: the public overview of all markets, with a search and sortable columns.
// Not here: the short list on the trade page (views/market).

import { brief, over, text } from '../core/decimal.js';
import { el, mood, rows, say } from '../core/dom.js';
import { bare } from '../market/feed.js';
import { store } from '../market/state.js';
import { priceIn, quote } from '../market/worth.js';
import { words } from '../text/en.js';
import { publicWords as w } from '../text/public.js';
import { ratesText } from '../views/facts.js';
import { marketName, marketURL } from '../views/lists.js';
import { change, searchField } from '../views/market.js';

const { state } = store;

/** @typedef {import('../market/state.js').Market} Market */
/**
 * @typedef {object} Column
 * @property {string} name
 * @property {string} kind its classes
 * @property {(market: Market) => string} text
 * @property {(market: Market) => bigint | string} [rank] the value by which it sorts
 */

const NONE = { last: 0n, open: 0n, high: 0n, low: 0n, volume: 0n, turnover: 0n };
/** @param {Market} market */
const day = (market) => state.tickers.get(market.symbol) ?? NONE;
/** @param {'last' | 'high' | 'low'} key */
const price = (key) => (/** @type {Market} */ one) => (day(one)[key] ? text(day(one)[key], one.priceDecimals) : '–');

/** @type {Column[]} */
const COLUMNS = [
  { name: words.columns.market, kind: '', text: (one) => marketName(one.symbol), rank: (one) => one.symbol },
  { name: w.last, kind: 'number', text: price('last'), rank: (one) => day(one).last },
  {
    name: words.day.change,
    kind: 'number',
    text: (one) => change(day(one)).text,
    rank: (one) => over(day(one).last - day(one).open, day(one).open),
  },
  { name: words.day.high, kind: 'number widest', text: price('high') },
  { name: words.day.low, kind: 'number widest', text: price('low') },
  { name: words.day.volume, kind: 'number widest', text: (one) => `${brief(day(one).volume)} ${one.base}` },
  {
    name: words.day.turnover,
    kind: 'number wide',
    text: (one) => `${brief(day(one).turnover)} ${one.quote}`,
    // Markets with different quote assets are compared by value.
    rank: (one) => day(one).turnover * (priceIn(one.quote, quote()) ?? 1n),
  },
  { name: w.rates, kind: 'number wide soft', text: (one) => ratesText(one.symbol) },
];

/** @param {Market} market */
function line(market) {
  const cells = COLUMNS.map(({ kind }) => el('td', { class: kind }));
  const link = el('a', { href: marketURL(market.symbol) });
  const halted = el('span', { class: 'badge' }, words.halted);
  cells[0].append(link, halted);
  return Object.assign(el('tr', {}, ...cells), {
    update() {
      COLUMNS.forEach((column, i) => say(i ? cells[i] : link, column.text(market)));
      const { sign } = change(day(market));
      mood(cells[2], { buy: sign > 0, sell: sign < 0 });
      halted.hidden = market.isOpen;
    },
  });
}

export function markets() {
  let sorted = COLUMNS[6];
  let isAscending = false;
  const search = searchField();
  search.addEventListener('input', paint);
  const heads = COLUMNS.map((column) =>
    el(
      'th',
      { class: column.kind, scope: 'col' },
      column.rank ? el('button', { onclick: () => sort(column) }, column.name) : column.name,
    ),
  );
  const body = el('tbody');
  const table = el('table', { 'aria-label': words.markets }, el('thead', {}, el('tr', {}, ...heads)), body);
  const nothing = el('p', { class: 'orders-none soft', role: 'status' });
  const element = el(
    'section',
    { class: 'page overview', hidden: true, 'aria-label': words.markets },
    el('div', { class: 'page-title' }, el('h1', {}, words.markets), search),
    el('div', { class: 'panel' }, table, nothing),
  );

  /** @param {Column} column */
  function sort(column) {
    isAscending = column === sorted ? !isAscending : column === COLUMNS[0];
    sorted = column;
    paint();
  }

  function paint() {
    if (element.hidden) return;
    const sought = bare(search.value);
    const found = [...state.markets.values()]
      .filter((one) => bare(one.symbol).includes(sought))
      .map((one) => ({ one, rank: sorted.rank?.(one) ?? 0n }))
      .sort((a, b) => (Number(a.rank > b.rank) - Number(a.rank < b.rank)) * (isAscending ? 1 : -1))
      .map(({ one }) => one);
    rows(body, found, (one) => one.symbol, line);
    heads.forEach((head, i) => {
      if (COLUMNS[i] === sorted) head.setAttribute('aria-sort', isAscending ? 'ascending' : 'descending');
      else head.removeAttribute('aria-sort');
    });
    mood(body, { old: state.isOld });
    nothing.hidden = found.length > 0;
    say(nothing, state.link === 'connecting' && !state.markets.size ? words.loading : words.noMarket);
  }

  store.on(['markets', 'tickers', 'fees', 'account', 'link'], paint);
  return { element, show: paint };
}
