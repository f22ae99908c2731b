// candles: the chart's candles, from the exchange's and from the trades since the last of them.
//
// The stream tells a candle every two seconds, trades come at once: between two candles the trades carry the last one
// on, so that the chart, the book and the header always name the same price.
// Invariant: sorted by time, each time once.
// Not here: drawing (views/chart). Charts are drawn with floats; nothing is decided by them.

import { ONE } from '../core/decimal.js';
import { INTERVALS } from '../core/time.js';

/**
 * @typedef {import('./state.js').Candle} Candle
 * @typedef {import('./state.js').Deal} Deal
 * @typedef {import('../core/time.js').Interval} Interval
 */

/** @param {any[]} row of klines @returns {Candle} */
export function candleOf(row) {
  const [time, open, high, low, close, volume] = row.slice(0, 6).map(Number);
  return { time, open, high, low, close, volume, last: 0 };
}

/** @param {any} k of a kline event @returns {Candle} */
export function toldCandle(k) {
  return { time: k.t, open: +k.o, high: +k.h, low: +k.l, close: +k.c, volume: +k.v, last: k.L };
}

/**
 * Puts a candle in the place of the last one, or behind it.
 * @param {Candle[]} candles @param {Candle} candle
 */
export function put(candles, candle) {
  const last = candles[candles.length - 1];
  if (!last || candle.time > last.time) candles.push(candle);
  else if (candle.time === last.time) candles[candles.length - 1] = candle;
}

/**
 * Carries the last candle on with a trade that is not in it.
 * @param {Candle[]} candles @param {Deal} deal @param {Interval} interval
 */
export function carry(candles, deal, interval) {
  const last = candles[candles.length - 1];
  if (!last || deal.id <= last.last || deal.time < last.time) return;
  const price = Number(deal.price) / Number(ONE);
  const amount = Number(deal.amount) / Number(ONE);
  if (deal.time < last.time + INTERVALS[interval]) {
    last.close = price;
    last.high = Math.max(last.high, price);
    last.low = Math.min(last.low, price);
    last.volume += amount;
    last.last = deal.id;
    return;
  }
  const periods = Math.floor((deal.time - last.time) / INTERVALS[interval]);
  const time = last.time + periods * INTERVALS[interval];
  candles.push({ time, open: price, high: price, low: price, close: price, volume: amount, last: deal.id });
}

/** Of how many closes the chart shows the average. */
export const AVERAGES = [7, 25, 99];

/**
 * The mean of the last closes up to a candle; `undefined` where there are too few.
 * @param {Candle[]} candles @param {number} at @param {number} size
 */
export function averageAt(candles, at, size) {
  if (at + 1 < size) return undefined;
  let sum = 0;
  for (let i = at + 1 - size; i <= at; i += 1) sum += candles[i].close;
  return sum / size;
}
