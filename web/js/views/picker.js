// picker: the rows of the list from which a market is chosen. It loads when the list first opens.
// Not here: the list's frame, search field and keys (views/market).

import { el, mood, rows, say } from '../core/dom.js';
import { followQuotes } from '../market/quotes.js';
import { choose, store } from '../market/state.js';
import { bare } from '../market/venue.js';
import { t } from '../text/more.js';
import { marketURL } from './lists.js';
import { statusName } from './status.js';
import { change, sayPrice } from './tape.js';

const { state } = store;
/** @typedef {import('../market/state.js').Market} Market */

/**
 * The button that makes a market a favourite.
 * @param {string} name the market's symbol
 */
export function starButton(name) {
  const isOn = () => state.choices.stars.includes(name);
  const onclick = () => {
    const { stars } = state.choices;
    choose({ stars: isOn() ? stars.filter((one) => one !== name) : [...stars, name] });
  };
  const element = el('button', { class: 'markets-star', onclick });
  return {
    element,
    paint() {
      say(element, isOn() ? '★' : '☆');
      element.setAttribute('aria-label', t(isOn() ? 'market.unpin' : 'market.pin', { name }));
    },
  };
}

/**
 * Adds the markets to the list, and returns the function to call whenever it opens.
 * @param {HTMLElement & { hidePopover?: () => void }} element @param {HTMLInputElement} search
 */
export function fillList(element, search) {
  const body = el('div', { class: 'markets-rows' });
  const nothing = el('p', { class: 'soft markets-none' }, t('market.none'));
  element.append(body, nothing);

  function wanted() {
    const sought = bare(search.value);
    const stars = new Set(state.choices.stars);
    /** @param {Market} one */
    const worth = (one) => state.tickers.get(one.symbol)?.turnover ?? 0n;
    return [...state.markets.values()]
      .filter((one) => one.isListed && bare(one.symbol).includes(sought))
      .sort(
        (a, b) =>
          Number(stars.has(b.symbol)) - Number(stars.has(a.symbol)) ||
          Number(worth(b) > worth(a)) - Number(worth(b) < worth(a)),
      );
  }

  /** @param {Market} one */
  function choice(one) {
    const price = el('span', { class: 'number' });
    const day = el('span', { class: 'number' });
    const star = starButton(one.symbol);
    const pick = el(
      'button',
      {
        class: 'markets-pick',
        onclick: () => {
          element.hidePopover?.();
          location.hash = marketURL(one.symbol);
        },
      },
      el('span', { class: 'markets-name' }, `${one.base}/${one.quote}`),
      price,
      day,
    );
    const row = el('div', { class: 'markets-row' }, star.element, pick);
    return Object.assign(row, {
      update() {
        const ticker = state.tickers.get(one.symbol);
        star.paint();
        sayPrice(price, one);
        const moved = change(ticker);
        say(day, statusName(one) || moved.text);
        mood(day, { buy: moved.sign > 0, sell: moved.sign < 0 });
        mood(row, { chosen: one === state.market });
      },
    });
  }

  const paint = () => {
    if (!element.matches(':popover-open')) return;
    const found = wanted();
    rows(body, found, (one) => one.symbol, choice);
    nothing.hidden = found.length > 0;
  };
  store.on(['tickers', 'markets', 'choices', 'market'], paint);
  search.addEventListener('input', paint);
  return () => (followQuotes(), paint());
}
