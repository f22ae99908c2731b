// candles: the market's candles and their volume, as the chart library draws them.
//
// Not here: the candles themselves (market/candles), their averages (views/averages), lines at a price (views/lines).

import { LOCALE, fromFloat, text, units } from '../core/decimal.js';
import { colour, el, mood, say } from '../core/dom.js';
import { INTERVALS } from '../core/time.js';
import { showOlder } from '../market/feed.js';
import { store } from '../market/state.js';
import { averageLines } from './averages.js';

const { state } = store;

/** @typedef {import('../market/state.js').Candle} Candle */

/**
 * The library knows no time zones: it is told local time as if it were UTC.
 * @param {number} time
 */
function shifted(time) {
  const isDay = INTERVALS[state.interval] >= INTERVALS['1d'];
  return (time - (isDay ? 0 : new Date(time).getTimezoneOffset() * 60_000)) / 1000;
}

/** @param {any} library @param {HTMLElement} place @param {HTMLElement} legend */
export function candleChart(library, place, legend) {
  const drawing = library.createChart(place, {
    autoSize: true,
    layout: { fontFamily: getComputedStyle(document.body).fontFamily, fontSize: 11 },
    rightPriceScale: { borderVisible: true, scaleMargins: { top: 0.08, bottom: 0.24 } },
    timeScale: { timeVisible: true, secondsVisible: false, rightOffset: 4, barSpacing: 8 },
    crosshair: { mode: 0 },
    localization: { locale: LOCALE === 'en' ? 'en-GB' : LOCALE },
  });
  const candles = drawing.addCandlestickSeries({ priceLineStyle: 1 });
  const volume = drawing.addHistogramSeries({
    priceScaleId: 'volume',
    priceFormat: { type: 'volume' },
    lastValueVisible: false,
    priceLineVisible: false,
  });
  drawing.priceScale('volume').applyOptions({ scaleMargins: { top: 0.84, bottom: 0 } });
  const averages = averageLines(drawing, legend, shifted);

  let tints = { buy: '', sell: '' };
  function dye() {
    const [text, line, grid, panel, buy, sell] = ['--soft', '--line', '--grid', '--panel', '--buy', '--sell'].map(
      colour,
    );
    tints = { buy: colour('--buy-tint'), sell: colour('--sell-tint') };
    drawing.applyOptions({
      layout: { background: { color: panel }, textColor: text },
      grid: { vertLines: { color: grid }, horzLines: { color: grid } },
      rightPriceScale: { borderColor: line },
      timeScale: { borderColor: line },
    });
    candles.applyOptions({
      upColor: buy,
      downColor: sell,
      wickUpColor: buy,
      wickDownColor: sell,
      borderVisible: false,
    });
    loaded = -1;
    store.mark('candles', 'orders');
  }

  /** @param {Candle} candle */
  const bar = ({ time, open, high, low, close }) => ({ time: shifted(time), open, high, low, close });
  /** @param {Candle} candle */
  const column = ({ time, open, close, volume: value }) => ({
    time: shifted(time),
    value,
    color: close >= open ? tints.buy : tints.sell,
  });

  let loaded = -1;
  let count = 0;
  let interval = '';
  function paint() {
    const { candles: all, candlesLoad } = state;
    if (loaded !== candlesLoad) {
      const range = drawing.timeScale().getVisibleLogicalRange();
      const grown = all.length - count;
      const isOther = interval !== state.interval + state.market?.symbol;
      const decimals = state.market?.priceDecimals ?? 2;
      const formatter = (/** @type {number} */ price) => text(units(price.toFixed(decimals)), decimals);
      candles.applyOptions({ priceFormat: { type: 'custom', formatter, minMove: 10 ** -decimals } });
      drawing.timeScale().applyOptions({ secondsVisible: state.interval === '1s' });
      candles.setData(all.map(bar));
      volume.setData(all.map(column));
      averages.load(all, decimals);
      if (!isOther && range && grown > 0 && range.from < 10) {
        drawing.timeScale().setVisibleLogicalRange({ from: range.from + grown, to: range.to + grown });
      } else if (isOther && all.length) {
        drawing.timeScale().resetTimeScale();
        interval = state.interval + state.market?.symbol;
      }
      loaded = candlesLoad;
    } else {
      for (let at = Math.max(0, count - 1); at < all.length; at += 1) {
        candles.update(bar(all[at]));
        volume.update(column(all[at]));
        averages.follow(all, at);
      }
    }
    count = all.length;
    tell(state.candles[state.candles.length - 1]);
  }

  const parts = ['O', 'H', 'L', 'C', 'Vol'].map((name) => {
    const value = el('b', {});
    legend.append(el('span', {}, name, ' ', value));
    return value;
  });
  let isPointing = false;
  /** @param {Candle | undefined} candle @param {boolean} [isPointed] */
  function tell(candle, isPointed = false) {
    legend.classList.toggle('none', !candle);
    if (!candle || (isPointing && !isPointed)) return;
    const decimals = state.market?.priceDecimals ?? 2;
    const { open, high, low, close, volume: size } = candle;
    const shown = [open, high, low, close].map((price) => text(fromFloat(price), decimals));
    [...shown, size.toLocaleString(LOCALE, { maximumFractionDigits: 2 })].forEach((value, i) => say(parts[i], value));
    mood(legend, { buy: close >= open, sell: close < open });
    averages.tell(state.candles.indexOf(candle));
  }
  drawing.subscribeCrosshairMove((/** @type {any} */ event) => {
    isPointing = event.logical !== undefined && event.logical !== null;
    const at = isPointing ? state.candles[event.logical] : state.candles[state.candles.length - 1];
    tell(at, isPointing);
  });
  drawing.timeScale().subscribeVisibleLogicalRangeChange((/** @type {any} */ range) => {
    if (range && range.from < 10) void showOlder();
  });

  // A chart that got its candles while it was hidden has not scrolled to the latest one.
  let width = place.clientWidth;
  new ResizeObserver(() => {
    if (!width) requestAnimationFrame(() => drawing.timeScale().resetTimeScale());
    width ||= place.clientWidth;
  }).observe(place);

  dye();
  store.on(['choices'], dye);
  matchMedia('(prefers-color-scheme: light)').addEventListener('change', dye);
  store.on(['candles'], paint);
  /** @type {Promise<unknown> | undefined} */
  let lines;
  store.on(['account', 'choices'], () => {
    // A visitor without alerts has no lines to draw.
    if (lines || (!state.session && !state.choices.alerts.length)) return;
    lines = import('./lines.js').then((it) => it.priceLines(place, candles)).catch(() => (lines = undefined));
  });
}
