// chart: the chart's place, with the choice of its interval and of what it shows: candles, or the depth of the book.
//
// The library is the only foreign code of the page, and is loaded after the first paint; without it everything else
// works, and the chart's place says what is missing.
// Not here: the candles as they are drawn (views/candles), the depth (views/depth).

import { el, mood } from '../core/dom.js';
import { INTERVALS } from '../core/time.js';
import { showInterval } from '../market/feed.js';
import { choose, store } from '../market/state.js';
import { t } from '../text/text.js';
import { candleChart } from './candles.js';
import { icon } from './header.js';
import { later } from './messages.js';
import { isUntraded } from './tape.js';

const { state } = store;
const LIBRARY = new URL('../../vendor/lightweight-charts.js', import.meta.url).href;
const HOME = 'https://www.tradingview.com/';
const WAVE = 'M2 13c3 0 3-7 6-7s3 6 6 6 2-3 4-3v2c-1 0-2 3-4 3-4 0-4-6-6-6s-2 7-6 7z';
const BELL = 'M10 2a5 5 0 0 0-5 5v4l-2 3v1h14v-1l-2-3V7a5 5 0 0 0-5-5zM8 16a2 2 0 0 0 4 0z';

export function chart() {
  const place = el('div', { class: 'chart-place' });
  const depth = el('div', { class: 'chart-depth' });
  const legend = el('div', { class: 'chart-legend' });
  const missing = el('p', { class: 'chart-missing soft', hidden: true }, t('chart.missing'));
  const empty = el('p', { class: 'chart-missing soft', hidden: true }, t('empty.fills'));
  const credit = el('a', { class: 'chart-credit', href: HOME, target: '_blank', rel: 'noopener' }, t('chart.credit'));
  const intervals = /** @type {(keyof typeof INTERVALS)[]} */ (Object.keys(INTERVALS)).map((interval) =>
    el('button', { 'data-interval': interval, onclick: () => showInterval(interval) }, interval),
  );
  /** @param {string} name @param {string} shape @param {string} kind @param {() => void} onclick */
  const tool = (name, shape, kind, onclick) =>
    el('button', { class: `chart-tool ${kind}`, 'aria-label': name, title: name, onclick }, icon(shape, 16));
  const averages = tool(t('chart.averages'), WAVE, 'wide', () => choose({ averages: !state.choices.averages }));
  const alerts = tool(
    t('chart.alerts'),
    BELL,
    '',
    () => void later(import('./alerts.js').then((it) => it.openAlerts())),
  );
  const views = ['price', 'depth'].map((view) => el('button', { onclick: () => turn(view) }, t(`chart.${view}`)));
  const body = el('div', { class: 'chart-body' }, place, depth, legend, missing, empty, credit);
  const element = el(
    'section',
    { class: 'chart', 'aria-label': t('chart.name') },
    el(
      'div',
      { class: 'chart-bar' },
      el('div', { class: 'chart-choice' }, ...intervals),
      el('div', { class: 'chart-choice' }, averages, alerts, ...views),
    ),
    body,
  );

  /** @param {string} view */
  function turn(view) {
    const isDepth = view === 'depth';
    views.forEach((button, i) => button.setAttribute('aria-pressed', String(isDepth === (i === 1))));
    place.hidden = legend.hidden = credit.hidden = isDepth;
    depth.hidden = !isDepth;
    if (isDepth) void later(import('./depth.js').then((it) => depth.firstChild ?? it.depthChart(depth)));
  }
  turn('price');
  store.on(['link'], () => mood(body, { old: state.isOld }));
  store.on(['choices'], () => averages.setAttribute('aria-pressed', String(state.choices.averages)));
  store.on(['candles', 'market', 'tickers'], () => {
    empty.hidden = !missing.hidden || !isUntraded();
    for (const button of intervals) {
      button.setAttribute('aria-pressed', String(button.dataset.interval === state.interval));
    }
  });

  import(LIBRARY).then(
    () => candleChart(/** @type {any} */ (globalThis).LightweightCharts, place, legend),
    () => {
      missing.hidden = false;
      credit.hidden = true;
    },
  );
  return element;
}
