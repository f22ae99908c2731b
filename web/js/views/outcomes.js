// outcomes: tells the customer what became of an order: placed, filled, ended by the exchange, or left open. It is
// loaded at the login.
// Not here: the notes themselves (views/messages), which reports matter (market/endings).

import { ONE, text } from '../core/decimal.js';
import { onReport } from '../market/account.js';
import { REST, causeOf, newsOf } from '../market/endings.js';
import { requestOf } from '../market/exits.js';
import { average, isOpen, orderOf, partText } from '../market/orders.js';
import { store } from '../market/state.js';
import { place } from '../market/trade.js';
import { has, t } from '../text/more.js';
import { rejection } from '../text/problems.js';
import { joined, marketName, orderText, trailText } from './lists.js';
import { LIFE, LONG, WARNING, clearResult, note } from './messages.js';

const { state } = store;
/** Milliseconds in which the parts of one fill arrive. */
const FILL_PAUSE = 250;

/** @typedef {import('../market/orders.js').Order} Order */
/** @typedef {import('../market/state.js').Market} Market */
/** @typedef {import('../market/trade.js').Outcome} Outcome */

/**
 * Explains an order's fate, or returns an empty string. A newer node may name a cause that has no message.
 * @param {Order} order @param {string} [cause]
 */
export function whyText(order, cause = causeOf(order)) {
  const market = state.markets.get(order.symbol);
  const price = `${text(order.price, market?.priceDecimals)} ${market?.quote ?? ''}`;
  return cause && t(has(`why.${cause}`) ? `why.${cause}` : 'why.unknown', { price });
}

/** @param {string} title @param {string} body @param {string} tag */
function notify(title, body, tag) {
  if (document.hidden && state.choices.notices && globalThis.Notification?.permission === 'granted') {
    new Notification(title, { body, tag });
  }
}

/** @param {Order} order */
function tellFill(order) {
  const market = state.markets.get(order.symbol);
  if (!market) return;
  const filled = order.filled === order.amount ? t('status.FILLED') : t('order.filledPart', { part: partText(order) });
  const body = t('order.atAverage', {
    order: orderText({ side: order.side, amount: order.filled, price: 0n, stop: 0n }, order.symbol),
    price: text(average(order, ONE), market.priceDecimals),
  });
  note('good', filled, body, LIFE, `order ${order.id}`);
  notify(filled, body, String(order.id));
}

/** @param {Order} order @param {string} cause */
const subjectOf = (order, cause) => `${cause} ${order.symbol} ${order.id}`;

/** @param {Order} order @param {string} cause */
function tellNews(order, cause) {
  const title = t(cause === 'rests' ? 'news.rests' : isOpen(order) ? 'news.reduced' : 'news.ended');
  const body = `${orderText(order, order.symbol)}. ${whyText(order, cause)}`;
  note('bad', title, body, LONG, subjectOf(order, cause));
  notify(title, body, subjectOf(order, cause));
}

/**
 * One note an order, however many parts it is filled in.
 * @type {Map<number, ReturnType<typeof setTimeout>>}
 */
const filling = new Map();

onReport((order, before) => {
  if (!isOpen(order)) clearResult(subjectOf(order, 'rests'));
  const cause = newsOf(order, before);
  if (cause === 'rests') setTimeout(() => state.orders.has(order.id) && tellNews(order, cause), REST);
  else if (cause) tellNews(order, cause);
  if (order.event !== 'TRADE') return;
  clearTimeout(filling.get(order.id));
  filling.set(
    order.id,
    setTimeout(() => (filling.delete(order.id), tellFill(order)), FILL_PAUSE),
  );
});

/**
 * Returns the order of a response if it has expired. Of a list, that is its first order.
 * @param {any} response has no status for a stop order, and no orders for a list that was looked up
 */
function expiredIn(response) {
  const first = response?.orderReports?.[0] ?? response;
  return first?.status?.startsWith('EXPIRED') && first.expiryReason !== 'OCO_TRIGGER' ? orderOf(first) : undefined;
}

/** @param {Order} order @param {number} life @param {string} [about] */
function tellExpired(order, life, about) {
  const title = order.filled ? t('news.partly', { part: partText(order) }) : t('news.unfilled');
  note('bad', title, `${marketName(order.symbol)}. ${whyText(order)}`, life, about);
}

/**
 * Reports an order that the exchange accepted. Its fills have their own notes.
 * @param {string} title
 * @param {{ side: 'BUY' | 'SELL', amount: bigint, price: bigint, stop: bigint, below?: bigint, trail: number }} order
 * @param {Market} market @param {any} response
 */
export function tellAccepted(title, order, market, response) {
  const expired = expiredIn(response);
  if (expired) return tellExpired(expired, 10_000);
  if (response?.status === 'FILLED') return clearResult();
  note('good', title, joined(orderText(order, market.symbol), trailText(order)));
}

/**
 * Places an order, and reports it later if its outcome is unknown at first.
 * @param {import('../market/draft.js').Draft} draft @param {Market} market
 */
export const placeOrder = (draft, market) => place(draft, market, requestOf, tellFound);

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
export function tellFound({ id, symbol }, outcome) {
  const name = marketName(symbol);
  if (outcome.result !== 'done') {
    return note('plain', t('news.neverArrived'), `${name}. ${t('rejected.lost')}`, WARNING, id);
  }
  const expired = expiredIn(outcome.body);
  if (expired) return tellExpired(expired, WARNING, id);
  const isOver = outcome.body.listOrderStatus === 'ALL_DONE' || outcome.body.status === 'CANCELED';
  if (isOver) note('plain', t('amend.notOpen'), `${name}. ${t('news.seeHistory')}`, WARNING, id);
  else note('good', t('news.wasPlaced'), name, WARNING, id);
}
