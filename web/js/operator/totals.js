// totals: the finances in one currency, with charts of the volume, the fee revenue and the coverage by day.
// Not here: the tables per asset (finance).

import { ONE, brief, share, text, units } from '../core/decimal.js';
import { el, rows } from '../core/dom.js';
import { desk } from '../text/operator-desk.js';
import { read } from './api.js';
import { card } from './list.js';
import { choice, filters } from './parts.js';
import { isListed, store, usualQuote } from './state.js';
import * as watch from './watch.js';

const w = desk.finance;
/** Milliseconds for which a report is reused, because it reads the candles of every market. */
const LIFE = 60_000;

/**
 * @typedef {{ day: string, volume: string, fees: string, coverage: string | null, weakest: string | null }} Day
 * @typedef {{ asset: string, owed: string, held: string, missing: string, fees: string, unpriced: string[],
 *   days: Day[] }} Report
 * @typedef {{ day: string, value: bigint, label: string, isBad?: boolean }} Bar
 */

/**
 * A bar for each day. Screen readers get the values as a list.
 * @param {string} title @param {string} headline @param {Bar[]} bars @param {(value: bigint) => string} axis
 * @param {bigint} [least] the lowest value of the top edge
 */
function chart(title, headline, bars, axis, least = 0n) {
  const most = bars.reduce((found, { value }) => (value > found ? value : found), least);
  const items = bars.map(({ day, value, label, isBad }) => {
    const item = el(
      'li',
      { title: `${day}: ${label}`, class: isBad ? 'bad' : '' },
      el('span', { class: 'hidden' }, `${day}: ${label}`),
    );
    item.style.setProperty('--height', `${value > 0n || isBad ? Math.max(1.5, share(value, most) * 100) : 0}%`);
    return item;
  });
  /** @param {string} name @param {string[]} labels */
  const scale = (name, labels) =>
    el('div', { class: `${name} soft`, 'aria-hidden': 'true' }, ...labels.map((one) => el('span', {}, one)));
  return el(
    'figure',
    { class: 'bars' },
    el('figcaption', {}, el('span', { class: 'soft' }, title), el('strong', {}, headline)),
    scale('bars-values', most ? [most, most / 2n, 0n].map(axis) : ['', axis(0n)]),
    el('ul', {}, ...items),
    scale('bars-days', [bars[0].day, bars[bars.length - 1].day]),
  );
}

/** @param {Report} report */
function show({ asset, days, unpriced, ...totals }) {
  // Two decimals would hide most of an amount in a valuable asset.
  const money = (/** @type {bigint} */ value) => `${text(value, value && value < 100n * ONE ? 4 : 2)} ${asset}`;
  const percent = (/** @type {bigint} */ value) => `${text(value * 100n)} %`;
  /** @param {string} label @param {string} value @param {boolean} [isBad] */
  const figure = (label, value, isBad) =>
    el(
      'div',
      {},
      el('span', { class: 'soft' }, label),
      el('strong', { class: isBad ? 'sell' : '' }, money(units(value))),
    );
  /** @param {string} title @param {'volume' | 'fees'} name */
  function amounts(title, name) {
    const bars = days.map((one) => ({ day: one.day, value: units(one[name]), label: money(units(one[name])) }));
    return chart(title, money(bars.reduce((sum, one) => sum + one.value, 0n)), bars, (value) =>
      value ? brief(value) : '0',
    );
  }
  const covered = days.map(({ day, coverage, weakest }) => {
    const value = units(coverage ?? '0');
    return {
      day,
      value,
      label: coverage ? `${percent(value)} (${weakest})` : w.noCoverage,
      isBad: !!coverage && value < ONE,
    };
  });
  const lowest = covered.filter((one) => one.label !== w.noCoverage).sort((a, b) => Number(a.value - b.value))[0];
  return [
    el(
      'div',
      { class: 'totals-figures' },
      figure(w.owed, totals.owed),
      figure(w.held, totals.held),
      figure(w.missing, totals.missing, units(totals.missing) > 0n),
      figure(w.feeAccount, totals.fees),
    ),
    el(
      'div',
      { class: 'totals-charts' },
      amounts(w.volume, 'volume'),
      amounts(w.revenue, 'fees'),
      chart(w.coverage, lowest?.label ?? w.noCoverage, covered, (value) => `${text(value * 100n, 0)} %`, ONE),
    ),
    el('p', { class: 'soft' }, w.method(unpriced)),
  ];
}

export function totals() {
  const [currency, period] = [choice(w.currency, {}), choice(w.period, w.periods)];
  period.select.value = '31';
  /** @type {{ query: string, at: number, report: Report } | undefined} */
  let kept;

  async function load() {
    if (!store.state.markets.length) await watch.markets();
    const query = { asset: currency.select.value || usualQuote(), days: period.select.value };
    if (kept?.query !== JSON.stringify(query) || Date.now() - kept.at > LIFE) {
      kept = { query: JSON.stringify(query), at: Date.now(), report: await read('reports/finance', query) };
    }
    const assets = new Set([kept.report.asset, ...store.state.markets.filter(isListed).map((one) => one.quote)]);
    if (!currency.select.value || assets.size !== currency.select.length) {
      rows(currency.select, [...assets], String, (value) => el('option', { value }, value));
    }
    return kept.report;
  }

  const made = card({ title: w.totals, name: 'totals', load, show });
  const apply = () => made.refresh?.();
  for (const { select } of [currency, period]) select.addEventListener('change', apply);
  made.element.firstChild?.appendChild(filters(apply, currency.element, period.element));
  return made;
}
