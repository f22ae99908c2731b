// market: the bar of the market that is shown, and the list from which another one is chosen.
// Not here: the chart.

import { brief, decimalsOf, over, text } from '../core/decimal.js';
import { el, mood, rows, say } from '../core/dom.js';
import { bare } from '../market/feed.js';
import { choose, store } from '../market/state.js';
import { words } from '../text/en.js';
import { marketURL } from './lists.js';
import { tone } from './tape.js';

const { state } = store;
/** @typedef {import('../market/state.js').Market} Market */

/**
 * The change of a day as people read it.
 * @param {import('../market/state.js').Ticker | undefined} ticker
 */
export function change(ticker) {
  if (!ticker || ticker.open === 0n) return { text: '–', sign: 0 };
  const part = over(ticker.last - ticker.open, ticker.open) * 100n;
  const rounded = (part < 0n ? -part : part) + 500_000n;
  const digits = text(rounded, 2);
  const sign = digits === '0.00' ? 0 : part < 0n ? -1 : 1;
  return { text: `${sign < 0 ? '−' : sign > 0 ? '+' : ''}${digits} %`, sign };
}

export function market() {
  const name = el('span', { class: 'market-name' });
  const price = el('span', { class: 'market-price' });
  /** @param {string} key */
  const fact = (key) => {
    const value = el('span', { class: 'market-value' });
    return {
      value,
      element: el('span', { class: `market-fact ${key}` }, el('span', { class: 'soft' }, words.day[key]), value),
    };
  };
  const facts = {
    change: fact('change'),
    high: fact('high'),
    low: fact('low'),
    volume: fact('volume'),
    turnover: fact('turnover'),
  };
  const list = marketList();
  const button = el(
    'button',
    { class: 'market-choose', 'aria-haspopup': 'dialog', 'aria-expanded': 'false', onclick: () => list.toggle() },
    name,
    el('i', { class: 'arrow' }),
  );
  list.element.addEventListener('toggle', (event) =>
    button.setAttribute('aria-expanded', String(/** @type {any} */ (event).newState === 'open')),
  );
  const element = el(
    'div',
    { class: 'market' },
    button,
    price,
    ...Object.values(facts).map((one) => one.element),
    list.element,
  );

  store.on(['market', 'tickers', 'tape', 'link'], () => {
    const { market: present } = state;
    if (!present) return;
    const ticker = state.tickers.get(present.symbol);
    const last = state.tape[0]?.price ?? ticker?.last;
    say(name, `${present.base}/${present.quote}`);
    say(price, last ? text(last, present.priceDecimals) : '–');
    mood(price, { ...tone(state.tape[0]), old: state.isOld });
    const moved = change(ticker);
    say(facts.change.value, moved.text);
    mood(facts.change.value, { buy: moved.sign > 0, sell: moved.sign < 0 });
    say(facts.high.value, ticker?.high ? text(ticker.high, present.priceDecimals) : '–');
    say(facts.low.value, ticker?.low ? text(ticker.low, present.priceDecimals) : '–');
    say(facts.volume.value, ticker ? `${brief(ticker.volume)} ${present.base}` : '–');
    say(facts.turnover.value, ticker ? `${brief(ticker.turnover)} ${present.quote}` : '–');
    const title = `${present.base}/${present.quote} · ${state.about.name}`;
    document.title = last ? `${text(last, present.priceDecimals)} ${title}` : title;
  });
  return { element, open: () => list.toggle() };
}

export function searchField() {
  return el('input', {
    type: 'search',
    class: 'markets-search',
    placeholder: words.findMarket,
    'aria-label': words.findMarket,
    autocomplete: 'off',
    spellcheck: 'false',
  });
}

function marketList() {
  const search = searchField();
  const body = el('div', { class: 'markets-rows' });
  const nothing = el('p', { class: 'soft markets-none' }, words.noMarket);
  /** @type {HTMLElement & { hidePopover?: () => void, togglePopover?: () => void }} */
  const element = el(
    'div',
    { class: 'markets', popover: 'auto', role: 'dialog', 'aria-label': words.markets },
    search,
    body,
    nothing,
  );

  function wanted() {
    const sought = bare(search.value);
    const stars = new Set(state.choices.stars);
    /** @param {Market} one */
    const worth = (one) => state.tickers.get(one.symbol)?.turnover ?? 0n;
    return [...state.markets.values()]
      .filter((one) => bare(one.symbol).includes(sought))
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
    const star = el('button', {
      class: 'markets-star',
      onclick: () => {
        const { stars } = state.choices;
        choose({
          stars: stars.includes(one.symbol) ? stars.filter((name) => name !== one.symbol) : [...stars, one.symbol],
        });
      },
    });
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
    const row = el('div', { class: 'markets-row' }, star, pick);
    return Object.assign(row, {
      update() {
        const ticker = state.tickers.get(one.symbol);
        const isStarred = state.choices.stars.includes(one.symbol);
        say(star, isStarred ? '★' : '☆');
        star.setAttribute('aria-label', isStarred ? words.unstar(one.symbol) : words.star(one.symbol));
        say(price, ticker?.last ? text(ticker.last, decimalsOf(one.tick)) : '–');
        const moved = change(ticker);
        say(day, one.isOpen ? moved.text : words.halted);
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
  element.addEventListener('toggle', () => {
    paint();
    if (element.matches(':popover-open')) search.focus();
    else search.value = '';
  });
  element.addEventListener('keydown', (event) => {
    const all = [...element.querySelectorAll('button.markets-pick')];
    const at = all.indexOf(/** @type {Element} */ (document.activeElement));
    const next = event.key === 'ArrowDown' ? at + 1 : event.key === 'ArrowUp' ? at - 1 : undefined;
    if (event.key === 'Enter' && event.target === search) {
      // Else the key would also press the button that gets the focus, and open the list again.
      event.preventDefault();
      /** @type {HTMLElement | undefined} */ (all[0])?.click();
    }
    if (next === undefined) return;
    event.preventDefault();
    const target = all[next] ?? search;
    if (target instanceof HTMLElement) target.focus();
  });
  return { element, toggle: () => element.togglePopover?.() };
}
