// depth: how much the book holds up to each price, as two hills.
// Not here: the book (market/book).

import { decimalsOf, share, text } from '../core/decimal.js';
import { colour, el } from '../core/dom.js';
import { store } from '../market/state.js';
import { t } from '../text/more.js';

const { state } = store;
const FOOT = 20;

/**
 * Levels of a side with their sums.
 * @param {import('../market/book.js').Side} side @param {bigint} low @param {bigint} high
 */
function sums({ prices, amounts }, low, high) {
  let sum = 0n;
  /** @type {[bigint, bigint][]} */
  const found = [];
  for (let i = 0; i < prices.length && prices[i] >= low && prices[i] <= high; i += 1) {
    sum += amounts[i];
    found.push([prices[i], sum]);
  }
  return found;
}

/**
 * Returns round amounts for the axis: multiples of 1, 2 or 5 times a power of ten, up to `most`.
 * @param {bigint} most @param {number} count the maximum number of amounts
 */
function marks(most, count) {
  for (let power = 1n; ; power *= 10n) {
    const step = [power, 2n * power, 5n * power].find((one) => most / one <= count);
    if (step) return Array.from({ length: Number(most / step) }, (_, i) => BigInt(i + 1) * step);
  }
}

/** @param {HTMLElement} element */
export function depthChart(element) {
  const canvas = el('canvas', { role: 'img', 'aria-label': t('chart.depth') });
  element.append(canvas);

  function paint() {
    const { book, market } = state;
    if (element.hidden) return;
    const { width, height } = element.getBoundingClientRect();
    const scale = devicePixelRatio;
    canvas.width = width * scale;
    canvas.height = height * scale;
    if (!market || !book.middle) return;
    const pen = /** @type {CanvasRenderingContext2D} */ (canvas.getContext('2d'));
    pen.scale(scale, scale);
    // As far as the orders within one percent reach, so that a single one far away does not flatten the rest.
    const middle = book.middle;
    const limit = middle / 100n;
    const far = [...book.bids.prices, ...book.asks.prices]
      .map((price) => (price > middle ? price - middle : middle - price))
      .reduce((most, away) => (away > most && away <= limit ? away : most), 0n);
    const reach = far + far / 10n || limit;
    const [low, high] = [middle - reach, middle + reach];
    const [bids, asks] = [sums(book.bids, low, high), sums(book.asks, low, high)];
    const most = [bids, asks].map((side) => side[side.length - 1]?.[1] ?? 0n).reduce((a, b) => (a > b ? a : b));
    const floor = height - FOOT;
    const amounts = marks(most, Math.max(3, Math.floor(floor / 50)));
    const labels = amounts.map((amount) => text(amount, decimalsOf(amounts[0])));
    pen.font = `11px ${getComputedStyle(element).fontFamily}`;
    const right = width - 16 - Math.max(...[market.base, ...labels].map((label) => pen.measureText(label).width));
    /** @param {bigint} price */
    const x = (price) => share(price - low, high - low) * right;
    /** @param {bigint} sum */
    const y = (sum) => floor - share(sum, most) * (floor - 32);
    pen.fillStyle = colour('--line');
    for (const amount of [0n, ...amounts]) pen.fillRect(0, Math.round(y(amount)), right, 1);
    pen.fillRect(Math.round(right), 0, 1, floor);
    for (const [side, edge, name] of /** @type {[typeof bids, number, string][]} */ ([
      [bids, 0, 'buy'],
      [asks, right, 'sell'],
    ])) {
      if (!side.length) continue;
      pen.beginPath();
      pen.moveTo(x(side[0][0]), floor);
      let last = floor;
      for (const [price, sum] of side) {
        pen.lineTo(x(price), last);
        last = y(sum);
        pen.lineTo(x(price), last);
      }
      pen.lineTo(edge, last);
      pen.strokeStyle = colour(`--${name}`);
      pen.lineWidth = 1.5;
      pen.stroke();
      pen.lineTo(edge, floor);
      pen.fillStyle = colour(`--${name}-tint`);
      pen.fill();
    }
    pen.fillStyle = colour('--soft');
    pen.fillText(market.base, right + 8, 16);
    amounts.forEach((amount, i) => pen.fillText(labels[i], right + 8, y(amount) + 4));
    for (const part of width < 520 ? [0n, 50n, 100n] : [0n, 25n, 50n, 75n, 100n]) {
      const price = low + ((high - low) * part) / 100n;
      pen.textAlign = part === 0n ? 'left' : part === 100n ? 'right' : 'center';
      pen.fillText(
        text(price, market.priceDecimals),
        x(price) + (part === 0n ? 6 : part === 100n ? -6 : 0),
        height - 6,
      );
    }
  }

  store.on(['book', 'choices', 'market'], paint);
  new ResizeObserver(paint).observe(element);
}
