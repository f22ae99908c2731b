// alerts: prices of which somebody wants to be told. This browser keeps them, and looks for them while a page is open.
// Not here: how they are told and asked for (views/alerts).

import { plain, units } from '../core/decimal.js';
import { choose, store } from './state.js';

const { state } = store;
/** More than that would be forgotten ones. */
export const MOST_ALERTS = 20;

/** @typedef {import('./state.js').Alert} Alert */

/**
 * Waits for a price, from the side on which the market is now.
 * @param {string} symbol @param {bigint} price
 */
export function addAlert(symbol, price) {
  const last = state.tickers.get(symbol)?.last ?? 0n;
  const others = state.choices.alerts.filter((one) => one.symbol !== symbol || units(one.price) !== price);
  choose({ alerts: [...others, { symbol, price: plain(price), isAbove: price > last }] });
}

/** @param {Alert} alert */
export const dropAlert = (alert) => choose({ alerts: state.choices.alerts.filter((one) => one !== alert) });

/**
 * Tells of each price that is reached, once.
 * @param {(alert: Alert) => void} tell
 */
export function watchAlerts(tell) {
  store.watch('tickers', () => {
    for (const alert of state.choices.alerts) {
      const last = state.tickers.get(alert.symbol)?.last;
      if (!last || (alert.isAbove ? last < units(alert.price) : last > units(alert.price))) continue;
      dropAlert(alert);
      tell(alert);
    }
  });
}
