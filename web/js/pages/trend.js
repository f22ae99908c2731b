// trend: a market's recent prices as a small line (a sparkline).
// Not here: the table around it (pages/markets).

import { line } from '../core/shape.js';
import { read } from '../net/cluster.js';

/** Milliseconds for which a line is kept. */
const LIFE = 300_000;
const POINTS = 48;

/** @type {WeakMap<Element, () => void>} */
const loaders = new WeakMap();
// Only lines in view are fetched, so that a long list stays within the request limit.
const observer = new IntersectionObserver((entries) => {
  for (const { target, isIntersecting } of entries) if (isIntersecting) loaders.get(target)?.();
});

/**
 * Returns the closing prices of the last 24 hours. A younger market gets shorter intervals.
 * @param {string} symbol @returns {Promise<number[]>}
 */
async function prices(symbol) {
  /** @type {any[]} */
  let candles = [];
  for (const interval of ['30m', '1m', '1s']) {
    candles = (await read(`/api/v3/klines?symbol=${symbol}&interval=${interval}&limit=${POINTS}`)).body;
    if (candles.length === 0 || candles.length > 3) break;
  }
  return candles.map((candle) => Number(candle[4]));
}

/** @param {string} symbol */
export function trend(symbol) {
  const { element, set } = line();
  let loadedAt = 0;
  loaders.set(element, async () => {
    if (Date.now() - loadedAt < LIFE) return;
    loadedAt = Date.now();
    const values = await prices(symbol).catch(() => ((loadedAt = 0), []));
    const [least, most] = [Math.min(...values), Math.max(...values)];
    set(
      values.map((value) => (most > least ? ((value - least) / (most - least)) * 100 : 0.5)),
      values.length,
    );
  });
  observer.observe(element);
  return element;
}
