// time: moments and days in the browser's own time zone, and moments in UTC for files.
// Not here: the exchange's clock (net/cluster).

import { LOCALE } from './decimal.js';

const clockForm = new Intl.DateTimeFormat('en-GB', { hour: '2-digit', minute: '2-digit', second: '2-digit' });
const DATE = /** @type {const} */ ({ year: 'numeric', month: '2-digit', day: '2-digit' });
// English speakers disagree about the order of day and month, so they get ISO dates.
const dateForm = new Intl.DateTimeFormat(LOCALE === 'en' ? 'en-CA' : LOCALE, DATE);

/**
 * "03:52:20".
 * @param {number} milliseconds
 */
export const clock = (milliseconds) => clockForm.format(milliseconds);

/**
 * "2026-12-19 03:52:20", or "19.12.2026 03:52:20" in German.
 * @param {number} milliseconds
 */
export const moment = (milliseconds) => `${dateForm.format(milliseconds)} ${clockForm.format(milliseconds)}`;

/**
 * Like `moment`, without the seconds.
 * @param {number} microseconds
 */
export const minute = (microseconds) => moment(microseconds / 1000).slice(0, -3);

/**
 * "2026-12-19T02:52:20Z", for files, whose readers do not know the browser's time zone.
 * @param {number} milliseconds
 */
export const isoMoment = (milliseconds) => `${new Date(milliseconds).toISOString().slice(0, 19)}Z`;

/**
 * Returns the first millisecond of a local day, or 0 before 1970. A period ends where its next day starts, because a
 * day need not have 24 hours or start at 00:00.
 * @param {string} day as in a date field @param {number} [later] the days to add
 */
export function midnight(day, later = 0) {
  const [year, month, date] = day.split('-').map(Number);
  return Math.max(0, new Date(year, month - 1, date + later).getTime());
}

/**
 * The clock today, the day too for what is older.
 * @param {number} milliseconds
 */
export function recent(milliseconds) {
  return dateForm.format(milliseconds) === dateForm.format(Date.now()) ? clock(milliseconds) : moment(milliseconds);
}

/**
 * "40 s", "12 min", "3 h", "5 days".
 * @param {number} seconds
 */
export function span(seconds) {
  if (seconds < 90) return `${Math.max(1, Math.ceil(seconds))} s`;
  if (seconds < 5400) return `${Math.round(seconds / 60)} min`;
  if (seconds < 172_800) return `${Math.round(seconds / 3600)} h`;
  return Math.round(seconds / 86_400).toLocaleString(LOCALE, { style: 'unit', unit: 'day' });
}

/** Milliseconds between two candles, by the name of their interval. */
export const INTERVALS = /** @type {const} */ ({
  '1s': 1000,
  '1m': 60_000,
  '5m': 300_000,
  '15m': 900_000,
  '1h': 3_600_000,
  '4h': 14_400_000,
  '1d': 86_400_000,
  '1w': 604_800_000,
});
/** @typedef {keyof typeof INTERVALS} Interval */

/**
 * Does something at once, but no more often than the pause allows; whoever asks meanwhile is heard when it is over.
 * @param {() => void} act @param {number} pause milliseconds
 */
export function calmly(act, pause) {
  let isResting = false;
  let isAsked = false;
  return function run() {
    isAsked = true;
    if (isResting) return;
    isAsked = false;
    isResting = true;
    act();
    setTimeout(() => {
      isResting = false;
      if (isAsked) run();
    }, pause);
  };
}
