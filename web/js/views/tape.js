// tape: the latest trades of the market, and a market's price and its change.
// Not here: trades of one's own (views/orders).

import { over, text } from '../core/decimal.js';
import { el, mood, say } from '../core/dom.js';
import { clock } from '../core/time.js';
import { store } from '../market/state.js';
import { t } from '../text/text.js';

const { state } = store;
const ROW = 20;

/**
 * The colour of who came last: buyers or sellers.
 * @param {import('../market/state.js').Deal | undefined} deal
 */
export const tone = (deal) => ({ buy: deal?.isSale === false, sell: deal?.isSale === true });

/**
 * Returns the price of a market's last trade, or of its quotes until it has traded. It is 0 without either.
 * @param {import('../market/rules.js').Market} market
 */
export function priceOf(market) {
  const isShown = market === state.market;
  if (!market.isListed) return { price: 0n };
  const last = (isShown && state.tape[0]?.price) || state.tickers.get(market.symbol)?.last;
  // Without a ticker, the market may have traded.
  if (last !== 0n) return { price: last ?? 0n };
  const { bid = 0n, ask = 0n } = state.quotes.get(market.symbol) ?? {};
  const price = isShown ? (state.book.middle ?? 0n) : bid && ask ? (bid + ask) / 2n : bid || ask;
  return { price, isQuoted: price > 0n };
}

/**
 * Shows a market's price, and returns that text. A price from the quotes is marked as approximate.
 * @param {HTMLElement} element @param {import('../market/rules.js').Market} market
 */
export function sayPrice(element, market) {
  const { price, isQuoted } = priceOf(market);
  const shown = price ? `${isQuoted ? '≈ ' : ''}${text(price, market.priceDecimals)}` : '';
  say(element, shown || '–');
  element.title = isQuoted ? t('book.quoted') : '';
  return shown;
}

/**
 * The change of a day as people read it.
 * @param {import('../market/state.js').Ticker | undefined} ticker
 */
export function change(ticker) {
  if (!ticker || ticker.open === 0n) return { text: '–', sign: 0 };
  const part = over(ticker.last - ticker.open, ticker.open) * 100n;
  const rounded = (part < 0n ? -part : part) + 500_000n;
  const digits = text(rounded, 2);
  const sign = rounded < 1_000_000n ? 0 : part < 0n ? -1 : 1;
  return { text: `${sign < 0 ? '−' : sign > 0 ? '+' : ''}${digits} %`, sign };
}

/** Whether the market has never seen a trade. */
export const isUntraded = () => state.tape.length === 0 && state.tickers.get(state.market?.symbol ?? '')?.last === 0n;

export function tape() {
  const body = el('div', { class: 'tape-body' });
  const nothing = el('p', { class: 'tape-none soft', hidden: true }, t('empty.fills'));
  const element = el(
    'section',
    { class: 'tape', 'aria-label': t('book.trades') },
    el('div', { class: 'head' }, el('h2', {}, t('book.trades'))),
    el(
      'div',
      { class: 'tape-names soft' },
      el('span', {}, t('column.price')),
      el('span', {}, t('column.amount')),
      el('span', {}, t('column.time')),
    ),
    nothing,
    body,
  );
  /** @type {[HTMLElement, HTMLElement, HTMLElement, HTMLElement][]} */
  const lines = [];

  /** As many rows as there is room for. Not at each paint: asking for a height makes the browser lay out the page. */
  function fit() {
    const room = Math.max(0, Math.floor(body.clientHeight / ROW));
    while (lines.length > room) lines.pop()?.[0].remove();
    while (lines.length < room) {
      const parts = [el('span', {}), el('span', {}), el('span', { class: 'soft' })];
      const row = el('div', { class: 'tape-row' }, ...parts);
      body.append(row);
      lines.push([row, parts[0], parts[1], parts[2]]);
    }
    paint();
  }

  function paint() {
    const { market } = state;
    lines.forEach(([row, price, amount, time], i) => {
      const deal = state.tape[i];
      row.hidden = !deal || !market;
      if (!deal || !market) return;
      say(price, text(deal.price, market.priceDecimals));
      mood(price, tone(deal));
      say(amount, text(deal.amount, market.amountDecimals));
      say(time, clock(deal.time));
    });
    nothing.hidden = !isUntraded();
    mood(element, { old: state.isOld });
  }
  new ResizeObserver(fit).observe(body);
  store.on(['tape', 'market', 'link', 'tickers'], paint);
  return element;
}
