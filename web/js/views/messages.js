// messages: short notes of what happened. They lie over the chart, where they cover nothing that somebody is about to
// press, and push nothing aside.
// Not here: faults of a field, which stand beside it (views/field), what became of an order (views/outcomes).

import { el, rows } from '../core/dom.js';
import { store } from '../market/state.js';
import { t } from '../text/text.js';
import { rejection } from '../text/problems.js';
import { ask } from './confirm.js';
import { alertPrice, marketName } from './lists.js';

const { state, mark } = store;
export const LIFE = 6000;
/** For an outcome that is not known. */
export const WARNING = 60_000;
/** For what somebody waited for, and may come back to. */
export const LONG = 3_600_000;
/** The subject of a note about the user's latest action. A success removes the previous error this way. */
const RESULT = 'result';
let count = 0;

/** @typedef {import('../market/state.js').Note} Note */
/** @typedef {import('../market/trade.js').Outcome} Outcome */

/**
 * @param {Note['tone']} tone @param {string} title @param {string} [body] @param {number} [life] milliseconds
 * @param {string} [about] takes the place of an earlier note about the same
 */
export function note(tone, title, body = '', life = LIFE, about = tone === 'plain' ? '' : RESULT) {
  const one = { id: ++count, tone, title, text: body, about };
  state.notes = [...state.notes.filter((old) => !about || old.about !== about).slice(-2), one];
  mark('notes');
  setTimeout(() => dismiss(one.id), life);
}

/** @param {number} id */
function dismiss(id) {
  state.notes = state.notes.filter((one) => one.id !== id);
  mark('notes');
}

export function messages() {
  const element = el('div', { class: 'notes', role: 'log', 'aria-live': 'polite' });
  store.on(['notes'], () =>
    rows(
      element,
      state.notes,
      (one) => String(one.id),
      (one) =>
        el(
          'div',
          { class: `note ${one.tone}` },
          el('strong', {}, one.title),
          el('p', { class: 'soft' }, one.text),
          el('button', { 'aria-label': t('common.close'), onclick: () => dismiss(one.id) }, '×'),
        ),
    ),
  );

  /** @param {import('../market/state.js').Alert} alert */
  const tellAlert = (alert) => {
    const title = t('chart.reached', { market: marketName(alert.symbol), price: alertPrice(alert) });
    note('plain', title, '', LONG);
    if (document.hidden && globalThis.Notification?.permission === 'granted') {
      new Notification(title, { tag: `${alert.symbol} ${alert.price}` });
    }
  };
  let isWatching = false;
  store.on(['choices'], () => {
    if (isWatching || !state.choices.alerts.length) return;
    isWatching = true;
    void later(import('../market/alerts.js').then((it) => it.watchAlerts(tellAlert)));
  });
  return element;
}

let isOffering = false;

/**
 * Waits for a module that is fetched on demand. If it fails although a node responds, the files have changed.
 * @template T
 * @param {Promise<T>} opening @param {string} [hash] the address to open after a reload
 */
export const later = (opening, hash = location.hash) =>
  opening.catch(async () => {
    if (isOffering) return;
    isOffering = true;
    const isUp = await fetch('/', { method: 'HEAD' }).then(
      ({ ok }) => ok,
      () => false,
    );
    if (!isUp) note('bad', t('connection.noResponse'));
    else if (
      await ask({
        title: t('connection.reload'),
        body: [el('p', {}, t('connection.outdated'))],
        yes: t('connection.reload'),
      })
    ) {
      history.replaceState(null, '', hash);
      location.reload();
    }
    isOffering = false;
  });

/** Removes a note that is out of date: by default, that about the previous action. */
export function clearResult(about = RESULT) {
  for (const one of state.notes) if (one.about === about) dismiss(one.id);
}

/**
 * Reports a cancel or a change whose outcome is unknown.
 * @param {string} subject the order or the market @param {string} about see `note`
 */
export const tellUnknown = (subject, about) =>
  note('bad', t('order.unknown'), `${subject}. ${t('order.checkOpen')}`, WARNING, about);

/**
 * Reports the result of a cancel.
 * @param {Outcome} outcome @param {string} title of a success @param {string} subject the order or the market
 */
export function tellCancel(outcome, title, subject) {
  if (outcome.result === 'refused') note('bad', t('order.notCancelled'), rejection(outcome.error));
  else if (outcome.result === 'unknown') tellUnknown(subject, 'cancel');
  else note('good', title, subject);
}
