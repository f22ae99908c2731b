// messages: short notes of what happened. They lie over the chart, where they cover nothing that somebody is about to
// press, and push nothing aside.
// Not here: faults of a field, which stand beside it (views/field).

import { ONE, text } from '../core/decimal.js';
import { el, rows } from '../core/dom.js';
import { onFill } from '../market/account.js';
import { average, partText } from '../market/orders.js';
import { store } from '../market/state.js';
import { t } from '../text/text.js';
import { rejection } from '../text/problems.js';
import { ask } from './confirm.js';
import { alertPrice, joined, marketName, orderText, trailText } from './lists.js';

const { state, mark } = store;
const LIFE = 6000;
/** For an outcome that is not known. */
export const WARNING = 60_000;
/** For what somebody waited for, and may come back to. */
export const LONG = 3_600_000;
/** The subject of a note about the user's latest action. A success removes the previous error this way. */
const RESULT = 'result';
let count = 0;

/** @typedef {import('../market/state.js').Note} Note */
/** @typedef {import('../market/state.js').Market} Market */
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

  /**
   * One note an order, however many parts it is filled in.
   * @type {Map<number, ReturnType<typeof setTimeout>>}
   */
  const filling = new Map();
  onFill((order) => {
    clearTimeout(filling.get(order.id));
    filling.set(
      order.id,
      setTimeout(() => {
        filling.delete(order.id);
        const market = state.markets.get(order.symbol);
        if (!market) return;
        const filled =
          order.filled === order.amount ? t('status.FILLED') : t('order.filledPart', { part: partText(order) });
        const body = t('order.atAverage', {
          order: orderText({ side: order.side, amount: order.filled, price: 0n, stop: 0n }, order.symbol),
          price: text(average(order, ONE), market.priceDecimals),
        });
        note('good', filled, body, LIFE, `order ${order.id}`);
        if (document.hidden && state.choices.notices && globalThis.Notification?.permission === 'granted') {
          new Notification(filled, { body, tag: String(order.id) });
        }
      }, 250),
    );
  });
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
 * @param {Promise<unknown>} opening @param {string} [hash] the address to open after a reload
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

/** Removes the note about the previous action, after a success that the page shows in another way. */
export function clearResult() {
  for (const one of state.notes) if (one.about === RESULT) dismiss(one.id);
}

/**
 * Reports an order that the exchange accepted. Its fills have their own notes.
 * @param {string} title
 * @param {{ side: 'BUY' | 'SELL', amount: bigint, price: bigint, stop: bigint, below?: bigint, trail: number }} order
 * @param {Market} market @param {any} response has no status for stop orders and lists
 */
export function tellAccepted(title, order, market, response) {
  const status = response?.status;
  if (status?.startsWith('EXPIRED') && !Number(response.executedQty)) {
    return note('bad', t(`status.${status}`), status === 'EXPIRED' ? t('order.expired') : '');
  }
  if (status === 'FILLED' || status?.startsWith('EXPIRED')) return clearResult();
  note('good', title, joined(orderText(order, market.symbol), trailText(order)));
}

/**
 * Reports the result of placing an order.
 * @param {import('../market/draft.js').Draft} draft @param {Market} market @param {Outcome} outcome
 */
export function tellOutcome(draft, market, outcome) {
  if (outcome.result === 'done') return tellAccepted(t('order.placed'), draft, market, outcome.body);
  if (outcome.result === 'refused') return note('bad', t('order.notPlaced'), rejection(outcome.error), 10_000);
  note('bad', t('order.unknown'), t('order.checkHistory', { id: outcome.id }), WARNING, outcome.id);
}

/**
 * Reports what became of an order whose outcome was unknown, in place of the note that said so.
 * @param {import('../market/state.js').Sent} sent @param {Outcome} outcome
 */
export function tellFound({ id, symbol }, { result }) {
  if (result === 'done') note('good', t('order.wasPlaced'), marketName(symbol), WARNING, id);
  else note('plain', t('order.neverArrived'), `${marketName(symbol)}. ${t('rejected.lost')}`, WARNING, id);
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
