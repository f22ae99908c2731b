// change: gives an open order another price, trigger or amount. The dialog stays open if the change is rejected.
// Not here: how that is done (market/amend).

import { ONE, text } from '../core/decimal.js';
import { el, say } from '../core/dom.js';
import { amend, keepsPlace } from '../market/amend.js';
import { stopLimit } from '../market/draft.js';
import { needTickers } from '../market/feed.js';
import { isStop } from '../market/orders.js';
import { amountFault, priceFault } from '../market/rules.js';
import { store } from '../market/state.js';
import { canChange, legsOf } from '../market/trade.js';
import { t } from '../text/more.js';
import { brokenRule, rejection } from '../text/problems.js';
import { worstText } from './facts.js';
import { amountField } from './field.js';
import { openForm } from './form.js';
import { orderText } from './lists.js';
import { note, tellUnknown } from './messages.js';
import { tellAccepted } from './outcomes.js';
import { doubtsOf } from './review.js';
import { signin } from './signin.js';

const { state } = store;
/** One basis point of a trailing distance that is typed in percent. */
const POINT = ONE / 100n;
/**
 * The dialog's field for each parameter that a rejection can name.
 * @type {Record<string, Name | undefined>}
 */
const PLACES = { stopPrice: 'stop', trailingDelta: 'trail', price: 'price', quantity: 'amount', newQty: 'amount' };

/** @typedef {import('../market/orders.js').Order} Order */
/** @typedef {import('../market/state.js').Market} Market */
/** @typedef {import('../market/amend.js').Terms} Terms */
/** @typedef {keyof Terms} Name */
/** @typedef {import('../net/request.js').Refused} Refused */

/**
 * Updates the open dialog's warning, which depends on the last price.
 * @type {(() => void) | undefined}
 */
let onprice;
store.on(['tickers'], () => onprice?.());

/**
 * Returns the order with the fills that arrived while a dialog was open.
 * @param {Order} order
 */
const latest = (order) => state.orders.get(order.id) ?? order;

/**
 * Reports the result of changing an order, unless the order is still open and unchanged.
 * @param {Order} order with its new terms
 * @param {Market} market @param {import('../market/trade.js').Outcome} outcome
 * @returns {Refused | void} the rejection, if it was not reported
 */
function tellChange(order, market, outcome) {
  if (outcome.result === 'done') return tellAccepted(t('amend.changed'), order, market, outcome.body.newOrderResponse);
  if (outcome.result === 'unknown') return tellUnknown(orderText(order, order.symbol), `change ${order.id}`);
  const { error } = outcome;
  if (error.key === 'rejected.closed' || (state.session && !state.orders.has(order.id))) {
    note('bad', t('amend.notOpen'), t('amend.notOpenText'), 10_000);
  } else if (error.key === 'rejected.restricted') {
    note('bad', t('form.failed'), t('amend.triggered'), 10_000);
  } else {
    return error;
  }
}

/**
 * Returns the sentence that describes the effect of a change.
 * @param {Order} order @param {Terms} terms
 */
function effectOf(order, terms) {
  if (!canChange(order)) return legsOf(order).length > 1 ? t('amend.linked') : t('amend.keepsPlace');
  if (keepsPlace(order, terms)) return t('amend.keepsPlace');
  if (!order.isWorking) return order.trail ? t('amend.trailsAnew') : t('amend.newID');
  const [bid, ask] = [state.book.bids.prices[0], state.book.asks.prices[0]];
  const meets = order.side === 'BUY' ? ask && terms.price >= ask : bid && terms.price <= bid;
  const isTrading = order.symbol === state.market?.symbol && !state.market.auction?.running;
  return meets && isTrading ? t('amend.fills') : t('amend.losesPlace');
}

/**
 * Returns the reason why a field cannot have a value, or an empty string.
 * @param {Name} name @param {bigint} value @param {Order} order @param {Market} market
 */
function faultOf(name, value, order, market) {
  if (name === 'trail') return value < POINT || value % POINT ? t('amend.trailStep') : '';
  // A trailing order without a trigger price starts to follow the market at once.
  if (name === 'stop' && order.trail && !value) return '';
  const fault = name === 'amount' ? amountFault(market, value) : priceFault(market, value);
  if (fault) return brokenRule(fault[0], fault[1], name, market);
  if (name !== 'amount') return '';
  if (value <= order.filled) return t('amend.filled', { amount: text(order.filled) });
  return value > order.amount && !canChange(order) ? t('amend.onlyLess', { amount: text(order.amount) }) : '';
}

/**
 * Asks for the new terms. The legs of a list can only be reduced, because no request replaces a list atomically.
 * @param {Order} order @param {bigint} [at] the price that was meant, if any
 * @param {() => void} [onclose]
 */
export function changeOrder(order, at = order.price, onclose = () => {}) {
  const market = state.markets.get(order.symbol);
  if (!market) return onclose();
  /** @param {Name} name @param {bigint} step @param {string} unit @param {bigint} value @param {number} [decimals] */
  const field = (name, step, unit, value, decimals) => {
    const made = amountField({ name: t(`ticket.${name}`), step: () => step, onchange: tell });
    made.setUnit(unit);
    made.set(value, decimals);
    return made;
  };
  const fields = {
    stop: field('stop', market.tick, market.quote, order.stop, market.priceDecimals),
    trail: field('trail', 10n * POINT, '%', BigInt(order.trail) * POINT),
    price: field('price', market.tick, market.quote, at, market.priceDecimals),
    amount: field('amount', market.step, market.base, order.amount),
  };
  const isFree = canChange(order);
  const waits = isFree && !order.isWorking;
  const offered = { stop: waits, trail: waits && order.trail > 0, price: isFree && order.price > 0n, amount: true };
  const names = /** @type {Name[]} */ (Object.keys(fields)).filter((name) => offered[name]);
  const effect = el('p', { class: 'soft' });
  const doubt = el('p', { class: 'doubt', hidden: true });
  const limit = el('p', { class: 'soft' });
  /** The worst price that the dialog shows, if the replacement needs it as its limit. */
  let worst = 0n;

  /** @returns {Terms} */
  const terms = () => ({
    stop: fields.stop.value() ?? 0n,
    trail: Number((fields.trail.value() ?? 0n) / POINT),
    price: fields.price.value() ?? 0n,
    amount: fields.amount.value() ?? 0n,
  });

  function tell() {
    say(effect, effectOf(order, terms()));
    const last = state.tickers.get(order.symbol)?.last ?? 0n;
    // The trigger of an order that has triggered no longer counts.
    const draft = { ...terms(), side: order.side, stop: waits ? terms().stop : 0n };
    const known = /** @type {Market} */ (market);
    const doubts = isFree ? doubtsOf(draft, known, last) : [];
    // A trigger that is moved on its own can pass the limit.
    const isPassed = order.side === 'BUY' ? draft.price < draft.stop : draft.price > draft.stop;
    if (order.type === 'STOP_LOSS_LIMIT' && draft.stop && !order.trail && isPassed) doubts.push(t('amend.passed'));
    say(doubt, doubts.join(' '));
    const isBounded = waits && !order.price && (known.limitsStops || !keepsPlace(order, terms()));
    const bound = { trail: draft.trail, worst: stopLimit(draft, known, last) };
    worst = isBounded && !known.limitsStops ? bound.worst : 0n;
    const mayRest = isBounded || (waits && isStop(order) && order.price > 0n && order.force === 'GTC');
    say(limit, `${isBounded ? `${t('ticket.worst')}: ${worstText(bound, known)}. ` : ''}${t('ticket.gap')}`);
    limit.hidden = !mayRest;
    doubt.hidden = !doubt.textContent;
  }
  tell();

  const dialog = openForm({
    title: t(`amend.${order.side}`, { market: `${market.base}/${market.quote}` }),
    fields: names.map((name) => fields[name]),
    yes: t('common.change'),
    async send() {
      for (const name of names) {
        const value = fields[name].value();
        const fault = value !== undefined && faultOf(name, value, latest(order), market);
        if (fault === '') continue;
        if (fault) fields[name].fault(fault);
        else fields[name].explain();
        fields[name].input.focus();
        return false;
      }
      const wanted = terms();
      if (names.every((name) => wanted[name] === order[name])) return true;
      if (!state.session) return (signin(), false);
      if (waits && latest(order).isWorking) return note('bad', t('form.failed'), t('amend.triggered'), 10_000);
      wanted.price ||= worst;
      const outcome = await amend(latest(order), wanted);
      const error = tellChange({ ...order, ...wanted }, market, outcome);
      if (error && dialog.open) throw error;
      return error && note('bad', t('form.failed'), rejection(error), 10_000);
    },
    place(error) {
      const name = PLACES[error.field];
      return name && offered[name] ? fields[name] : undefined;
    },
  });
  fields.amount.element.after(effect, limit, doubt);
  onprice = tell;
  needTickers(dialog, market !== state.market);
  dialog.addEventListener('close', () => {
    if (onprice === tell) onprice = undefined;
    needTickers(dialog, false);
    onclose();
  });
}
