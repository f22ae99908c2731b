// markets: the overview on which visitors land, with a search, tabs, favourites and sortable columns.
// Not here: the short list on the trade page (views/picker).

import { brief, over, text } from '../core/decimal.js';
import { el, mood, rows, say } from '../core/dom.js';
import { followQuotes } from '../market/quotes.js';
import { store } from '../market/state.js';
import { bare } from '../market/venue.js';
import { quote } from '../market/worth.js';
import { priceIn } from '../market/holdings.js';
import { t } from '../text/more.js';
import { ratesText } from '../views/facts.js';
import { canSignUp } from '../views/header.js';
import { marketName, marketURL } from '../views/lists.js';
import { searchField } from '../views/market.js';
import { starButton } from '../views/picker.js';
import { delistingText, statusName } from '../views/status.js';
import { change, priceOf, sayPrice } from '../views/tape.js';
import { assetLabel, assetName } from './asset.js';
import { trend } from './trend.js';

const { state } = store;

/** @typedef {import('../market/state.js').Market} Market */
/**
 * @typedef {object} Column
 * @property {string} name
 * @property {string} kind its classes
 * @property {(market: Market) => string} [text]
 * @property {(market: Market) => bigint | string} [rank] the value by which it sorts
 */

/** The tabs that are not named after a quote asset. */
const [ALL, FAVOURITES] = ['*', '★'];
const NONE = { last: 0n, open: 0n, high: 0n, low: 0n, volume: 0n, turnover: 0n };
/** @param {Market} market */
const day = (market) => state.tickers.get(market.symbol) ?? NONE;
/** @param {'high' | 'low'} key */
const price = (key) => (/** @type {Market} */ one) => (day(one)[key] ? text(day(one)[key], one.priceDecimals) : '–');

/** @type {Column[]} */
const COLUMNS = [
  { name: t('column.market'), kind: '', rank: (one) => one.symbol },
  { name: t('overview.last'), kind: 'number', rank: (one) => priceOf(one).price },
  {
    name: t('day.change'),
    kind: 'number',
    text: (one) => change(day(one)).text,
    rank: (one) => over(day(one).last - day(one).open, day(one).open),
  },
  { name: t('overview.trend'), kind: 'trend wide' },
  { name: t('day.high'), kind: 'number widest', text: price('high') },
  { name: t('day.low'), kind: 'number widest', text: price('low') },
  {
    name: t('day.turnover'),
    kind: 'number wide',
    text: (one) => (day(one).turnover ? `${brief(day(one).turnover)} ${one.quote}` : '–'),
    // Markets with different quote assets are compared by value.
    rank: (one) => day(one).turnover * (priceIn(one.quote, quote()) ?? 1n),
  },
  { name: t('ticket.rates'), kind: 'number widest soft', text: (one) => ratesText(one.symbol) },
];

/** @param {Market} market */
function line(market) {
  const cells = COLUMNS.map(({ kind }) => el('td', { class: kind }));
  const star = starButton(market.symbol);
  const badge = el('span', { class: 'badge' });
  const link = el('a', { href: marketURL(market.symbol) }, marketName(market.symbol));
  cells[0].append(star.element, assetLabel(market.base, link, badge));
  cells[3].append(trend(market.symbol));
  return Object.assign(el('tr', {}, ...cells), {
    update() {
      COLUMNS.forEach((column, i) => column.text && say(cells[i], column.text(market)));
      sayPrice(cells[1], market);
      const { sign } = change(day(market));
      for (const cell of cells.slice(2, 4)) mood(cell, { buy: sign > 0, sell: sign < 0 });
      star.paint();
      say(badge, statusName(market) || delistingText(market));
      badge.hidden = !badge.textContent;
    },
  });
}

export function markets() {
  let sorted = COLUMNS[6];
  let isAscending = false;
  let tab = ALL;
  const tabs = el('div', { class: 'tabs', role: 'tablist' });
  const title = el('h1');
  const invitation = el('p', { class: 'soft' }, t('overview.welcomeText'));
  const signUp = el('a', { class: 'button', href: '#signup' }, t('header.signUp'));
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
  const table = el('table', { 'aria-label': t('page.markets') }, el('thead', {}, el('tr', {}, ...heads)), body);
  const nothing = el('p', { class: 'orders-none soft', role: 'status' });
  const element = el(
    'section',
    { class: 'page overview', hidden: true, 'aria-label': t('page.markets') },
    el('div', { class: 'page-title' }, el('div', {}, title, invitation), signUp),
    el('div', { class: 'panel' }, el('div', { class: 'head' }, tabs, search), table, nothing),
  );

  /** @param {Column} column */
  function sort(column) {
    isAscending = column === sorted ? !isAscending : column === COLUMNS[0];
    sorted = column;
    paint();
  }

  /** @param {string} name */
  function tabButton(name) {
    const label = name === ALL ? t('history.all') : name === FAVOURITES ? t('overview.favourites') : name;
    const button = el('button', { role: 'tab', onclick: () => ((tab = name), paint()) }, label);
    return Object.assign(button, { update: () => button.setAttribute('aria-selected', String(tab === name)) });
  }

  /** @param {Market} one */
  const isInTab = (one) =>
    tab === FAVOURITES ? state.choices.stars.includes(one.symbol) : tab === ALL || tab === one.quote;

  function paint() {
    if (element.hidden) return;
    const isVisitor = !state.session && state.markets.size > 0;
    say(title, isVisitor ? t('overview.welcome', { name: state.about.name }) : t('page.markets'));
    invitation.hidden = !!state.session;
    signUp.hidden = !canSignUp();
    const listed = [...state.markets.values()].filter((one) => one.isListed);
    rows(tabs, [FAVOURITES, ALL, ...new Set(listed.map((one) => one.quote))], String, tabButton);
    const sought = bare(search.value);
    const found = listed
      .filter((one) => isInTab(one) && [one.symbol, assetName(one.base)].some((name) => bare(name).includes(sought)))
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
    const none = tab === FAVOURITES && !sought ? 'overview.noFavourites' : 'market.none';
    say(nothing, t(state.link !== 'live' && !state.markets.size ? 'common.loading' : none));
  }

  store.on(['markets', 'tickers', 'fees', 'account', 'link', 'choices', 'venue'], paint);
  return { element, show: () => (followQuotes(), paint()) };
}
