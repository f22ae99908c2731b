// market: the bar of the market that is shown, and the list from which another one is chosen.
// Not here: the chart, and the rows of that list (views/picker).

import { brief, text } from '../core/decimal.js';
import { el, mood, say } from '../core/dom.js';
import { needTickers } from '../market/feed.js';
import { store } from '../market/state.js';
import { t } from '../text/text.js';
import { later } from './messages.js';
import { change, sayPrice, tone } from './tape.js';

const { state } = store;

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

function marketList() {
  const search = searchField();
  /** @type {HTMLElement & { togglePopover?: () => void }} */
  const element = el(
    'div',
    { class: 'markets', popover: 'auto', role: 'dialog', 'aria-label': t('page.markets') },
    search,
  );
  /** @type {Promise<(() => void) | void> | undefined} */
  let filled;

  element.addEventListener('toggle', () => {
    needTickers(element, element.matches(':popover-open'));
    if (!element.matches(':popover-open')) return void (search.value = '');
    search.focus();
    filled ??= later(import('./picker.js').then((it) => it.fillList(element, search)));
    void filled.then((show) => show?.());
  });
  element.addEventListener('keydown', (event) => {
    const all = [...element.querySelectorAll('button.markets-pick')];
    const at = all.indexOf(/** @type {Element} */ (document.activeElement));
    const next = event.key === 'ArrowDown' ? at + 1 : event.key === 'ArrowUp' ? at - 1 : undefined;
    if (event.key === 'Enter' && event.target === search) {
      // Else the key would also press the button that gets the focus, and open the list again.
      event.preventDefault();
      void filled?.then(() => /** @type {HTMLElement | null} */ (element.querySelector('.markets-pick'))?.click());
    }
    if (next === undefined) return;
    event.preventDefault();
    const target = all[next] ?? search;
    if (target instanceof HTMLElement) target.focus();
  });
  return { element, toggle: () => element.togglePopover?.() };
}
