// lines: own open orders and awaited prices as lines in the chart. An order's line can be dragged to another price;
// what that does is said before it is done.
// Not here: candles (views/candles), changing the order (views/change).

import { ONE, floor, fromFloat, text, units } from '../core/decimal.js';
import { colour } from '../core/dom.js';
import { store } from '../market/state.js';
import { canChange } from '../market/trade.js';
import { t } from '../text/more.js';
import { joined, typeText } from './lists.js';
import { later } from './messages.js';

const { state } = store;
/** So many pixels beside a line still mean it. */
const REACH = 5;

/** @typedef {import('../market/orders.js').Order} Order */
/** @typedef {{ price: bigint, token: string, title: string, amount?: bigint, order?: Order }} Wanted */

/** @param {Order} order */
const waits = (order) => order.status === 'PENDING_NEW';

/** @returns {Map<string, Wanted>} */
function wanted() {
  const symbol = state.market?.symbol;
  /** @type {Map<string, Wanted>} */
  const all = new Map();
  /**
   * Orders with the same side, type and price share a line.
   * @param {string} kind @param {bigint} price @param {Order} order
   */
  function add(kind, price, order) {
    const isPending = waits(order);
    const name = typeText(order);
    const type = kind === 'stop' ? t('lines.trigger', { type: name }) : name;
    const key = `${order.side} ${price} ${type} ${isPending}`;
    const amount = (all.get(key)?.amount ?? 0n) + order.amount - order.filled;
    const size = [t(`side.${order.side}`), amount && text(amount)].filter(Boolean).join(' ');
    const title = joined(size, type, isPending && t('lines.pending'));
    const token = order.side === 'BUY' ? '--buy-button' : '--sell-button';
    all.set(key, { price, amount, token, title, order: kind === 'price' ? order : undefined });
  }
  for (const alert of state.choices.alerts) {
    if (alert.symbol !== symbol) continue;
    all.set(`alert ${alert.price}`, { price: units(alert.price), token: '--accent-button', title: t('chart.alert') });
  }
  for (const order of state.orders.values()) {
    if (order.symbol !== symbol) continue;
    if (order.price) add('price', order.price, order);
    if (order.stop && !order.isWorking) add('stop', order.stop, order);
  }
  return all;
}

/** @param {HTMLElement} place @param {any} series of the chart library */
export function priceLines(place, series) {
  /** @type {Map<string, Wanted & { line: any }>} */
  const drawn = new Map();
  /** @type {{ order: Order, line: any, price: bigint } | undefined} */
  let dragged;

  function draw() {
    const all = wanted();
    for (const [key, { line }] of drawn) {
      if (all.has(key)) continue;
      series.removePriceLine(line);
      drawn.delete(key);
    }
    for (const [key, one] of all) {
      const line = drawn.get(key)?.line ?? series.createPriceLine({ price: 0, lineWidth: 1, lineStyle: 1 });
      drawn.set(key, { ...one, line });
      if (line === dragged?.line) continue;
      line.applyOptions({ price: Number(one.price) / Number(ONE), color: colour(one.token), title: one.title });
    }
  }

  /** @param {MouseEvent} event */
  const heightOf = (event) => event.clientY - place.getBoundingClientRect().top;
  /** @param {MouseEvent} event */
  const found = (event) =>
    [...drawn.values()].find(
      ({ order, price }) =>
        order &&
        canChange(order) &&
        Math.abs(series.priceToCoordinate(Number(price) / Number(ONE)) - heightOf(event)) <= REACH,
    );

  function drop() {
    dragged = undefined;
    draw();
  }

  place.addEventListener('pointermove', (event) => {
    if (!dragged) return void place.classList.toggle('chart-grab', event.buttons === 0 && !!found(event));
    const tick = state.market?.tick ?? 1n;
    const at = floor(fromFloat(series.coordinateToPrice(heightOf(event)) ?? 0) + tick / 2n, tick);
    if (at <= 0n) return;
    dragged.price = at;
    dragged.line.applyOptions({ price: Number(at) / Number(ONE) });
  });
  // Fingers move the chart.
  place.addEventListener('pointerdown', (event) => {
    const one = event.button === 0 && event.pointerType !== 'touch' ? found(event) : undefined;
    if (!one?.order) return;
    dragged = { order: one.order, line: one.line, price: one.price };
    place.setPointerCapture(event.pointerId);
  });
  // Else the library would move the chart, too.
  place.addEventListener('mousedown', (event) => dragged && event.stopPropagation(), true);
  place.addEventListener('pointerup', () => {
    if (!dragged) return;
    const { order, price } = dragged;
    if (price === order.price || !state.orders.has(order.id)) return drop();
    const asked = import('./change.js').then(({ changeOrder }) => changeOrder(order, price, drop));
    asked.catch(drop);
    void later(asked);
  });
  place.addEventListener('pointercancel', drop);
  addEventListener('keydown', (event) => event.key === 'Escape' && dragged && drop());

  store.on(['orders', 'market', 'choices'], draw);
  matchMedia('(prefers-color-scheme: light)').addEventListener('change', draw);
}
