// ladder: the order book, best prices in the middle.
//
// Rows keep their place; a paint changes the texts that differ and the length of the bars. A price that changed a
// moment ago is not the one that was clicked: the one before is taken.
// Not here: the book (market/book), the form that a click fills (views/ticket).

import { floor, share, text } from '../core/decimal.js';
import { el, mood, say } from '../core/dom.js';
import { store } from '../market/state.js';
import { t } from '../text/text.js';
import { sayPrice, tone } from './tape.js';

const { state } = store;
const ROW = 20;
const HESITATION = 150;

/** @typedef {import('../market/book.js').Level} Level */

/** @param {(price: bigint, sum: bigint | undefined, side: 'BUY' | 'SELL') => void} onpick */
export function ladder(onpick) {
  const group = el('select', { 'aria-label': t('book.group'), onchange: () => store.mark('book') });
  const last = el('span', { class: 'ladder-last' });
  const spread = el('span', { class: 'soft' });
  const [asks, bids] = [half('sell'), half('buy')];
  const body = el(
    'div',
    { class: 'ladder-body' },
    asks.element,
    el('div', { class: 'ladder-middle' }, last, spread),
    bids.element,
  );
  const element = el(
    'section',
    { class: 'ladder', 'aria-label': t('book.name') },
    el(
      'div',
      { class: 'head' },
      el('h2', {}, t('book.name')),
      el('label', { class: 'ladder-group' }, el('span', { class: 'soft' }, t('book.group')), group),
    ),
    el(
      'div',
      { class: 'ladder-names soft' },
      el('span', {}, t('column.price')),
      el('span', {}, t('column.amount')),
      el('span', {}, t('book.sum')),
    ),
    body,
  );

  /** @param {'buy' | 'sell'} tone */
  function half(tone) {
    /** @type {ReturnType<typeof line>[]} */
    const lines = [];
    const element = el('div', { class: `ladder-half ${tone}-side` });
    element.addEventListener('keydown', (event) => {
      const all = [...body.querySelectorAll('button')];
      const step = event.key === 'ArrowDown' ? 1 : event.key === 'ArrowUp' ? -1 : 0;
      if (!step) return;
      event.preventDefault();
      all[all.indexOf(/** @type {HTMLButtonElement} */ (event.target)) + step]?.focus();
    });
    return { element, lines, tone };
  }

  /** @param {'buy' | 'sell'} tone */
  function line(tone) {
    const [price, amount, sum] = [el('span', { class: tone }), el('span', {}), el('span', {})];
    const bar = el('i', { class: 'ladder-bar' });
    /** @type {{ level: Level, since: number, before: Level | undefined } | undefined} */
    let shown;
    const row = el(
      'button',
      {
        class: 'ladder-row none',
        'aria-label': '–',
        tabindex: -1,
        onclick: (/** @type {MouseEvent} */ event) => {
          if (!shown) return;
          const isFresh = performance.now() - shown.since < HESITATION;
          const level = (isFresh && shown.before) || shown.level;
          onpick(level.price, event.target === sum ? level.sum : undefined, tone === 'buy' ? 'BUY' : 'SELL');
        },
      },
      bar,
      price,
      amount,
      sum,
    );
    return {
      row,
      /** @param {Level | undefined} level @param {bigint} most @param {boolean} isOwn */
      set(level, most, isOwn) {
        const { market } = state;
        mood(row, { none: !level, own: isOwn });
        if (!level !== !shown) row.ariaLabel = level ? null : '–';
        if (!level || !market) return void (shown = undefined);
        const isOther = shown?.level.price !== level.price;
        shown = isOther || !shown ? { level, since: performance.now(), before: shown?.level } : { ...shown, level };
        say(price, text(level.price, market.priceDecimals));
        say(amount, text(level.amount, market.amountDecimals));
        say(sum, text(level.sum, market.amountDecimals));
        bar.style.transform = `scaleX(${share(level.sum, most)})`;
      },
    };
  }

  /** As many rows as there is room for. */
  function fit() {
    const room = Math.max(5, Math.floor((body.clientHeight - 34) / 2 / ROW));
    for (const side of [asks, bids]) {
      while (side.lines.length > room) side.lines.pop()?.row.remove();
      while (side.lines.length < room) {
        const one = line(/** @type {'buy' | 'sell'} */ (side.tone));
        side.lines.push(one);
        if (side === asks) side.element.prepend(one.row);
        else side.element.append(one.row);
      }
    }
    bids.lines.forEach(({ row }, i) => row.setAttribute('tabindex', i === 0 ? '0' : '-1'));
    store.mark('book');
  }
  new ResizeObserver(fit).observe(body);

  store.on(['market'], () => {
    const { market } = state;
    // The rules of a market are read anew each minute; the group that somebody chose stays.
    if (!market || group.options[0]?.value === String(market.tick)) return;
    group.replaceChildren(
      ...[1n, 2n, 5n, 10n, 20n, 50n, 100n, 1000n, 10000n].map((many) =>
        el('option', { value: many * market.tick }, text(market.tick * many, undefined)),
      ),
    );
  });

  store.on(['book', 'market', 'orders', 'tape', 'tickers'], () => {
    const { book, market } = state;
    if (!market) return;
    const size = BigInt(group.value || market.tick);
    const own = new Set(
      [...state.orders.values()]
        .filter((order) => order.symbol === market.symbol)
        .map(({ side, price }) => side + floor(side === 'BUY' ? price : price + size - 1n, size)),
    );
    const sides = /** @type {const} */ ([
      [book.asks, asks, 'SELL'],
      [book.bids, bids, 'BUY'],
    ]).map(([side, half, way]) => ({ half, way, levels: side.groups(size, half.lines.length) }));
    const most = sides.map(({ levels }) => levels[levels.length - 1]?.sum ?? 0n).reduce((a, b) => (a > b ? a : b));
    for (const { half, way, levels } of sides) {
      half.lines.forEach((one, i) => one.set(levels[i], most, !!levels[i] && own.has(way + levels[i].price)));
    }
    sayPrice(last, market);
    mood(last, tone(state.tape[0]));
    const [bid, ask] = [book.bids.prices[0], book.asks.prices[0]];
    say(
      spread,
      bid !== undefined && ask !== undefined ? t('book.spread', { size: text(ask - bid, market.priceDecimals) }) : '',
    );
    mood(element, { old: state.isOld });
  });
  return element;
}
