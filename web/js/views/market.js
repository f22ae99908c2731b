// market: the bar of the market that is shown, and the list from which another one is chosen.
// Not here: the chart.

import { brief, over, text } from '../core/decimal.js';
import { el, mood, rows, say } from '../core/dom.js';
import { bare, needTickers } from '../market/feed.js';
import { choose, store } from '../market/state.js';
import { t } from '../text/text.js';
import { marketURL } from './lists.js';
import { statusName } from './status.js';
import { sayPrice, tone } from './tape.js';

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
  const sign = rounded < 1_000_000n ? 0 : part < 0n ? -1 : 1;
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
      element: el('span', { class: `market-fact ${key}` }, el('span', { class: 'soft' }, t(`day.${key}`)), value),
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

  store.on(['market', 'tickers', 'tape', 'link', 'book'], () => {
    const { market: present } = state;
    if (!present) return;
    const ticker = state.tickers.get(present.symbol);
    say(name, `${present.base}/${present.quote}`);
    const shown = sayPrice(price, present);
    mood(price, { ...tone(state.tape[0]), old: state.isOld });
    const moved = change(ticker);
    say(facts.change.value, moved.text);
    mood(facts.change.value, { buy: moved.sign > 0, sell: moved.sign < 0 });
    say(facts.high.value, ticker?.high ? text(ticker.high, present.priceDecimals) : '–');
    say(facts.low.value, ticker?.low ? text(ticker.low, present.priceDecimals) : '–');
    say(facts.volume.value, ticker ? `${brief(ticker.volume)} ${present.base}` : '–');
    say(facts.turnover.value, ticker ? `${brief(ticker.turnover)} ${present.quote}` : '–');
    const title = `${present.base}/${present.quote} · ${state.about.name}`;
    document.title = element.closest('[hidden]') ? state.about.name : `${shown} ${title}`.trim();
  });
  return { element, open: () => list.toggle() };
}

export function searchField() {
  return el('input', {
    type: 'search',
    class: 'markets-search',
    placeholder: t('market.search'),
    'aria-label': t('market.search'),
    autocomplete: 'off',
    spellcheck: 'false',
  });
}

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

function marketList() {
  const search = searchField();
  const body = el('div', { class: 'markets-rows' });
  const nothing = el('p', { class: 'soft markets-none' }, t('market.none'));
  /** @type {HTMLElement & { hidePopover?: () => void, togglePopover?: () => void }} */
  const element = el(
    'div',
    { class: 'markets', popover: 'auto', role: 'dialog', 'aria-label': t('page.markets') },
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
  element.addEventListener('toggle', () => {
    needTickers(element, element.matches(':popover-open'));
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
