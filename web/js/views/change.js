// change: gives an open order another price or amount.
// Not here: how that is done (market/amend).

import { text } from '../core/decimal.js';
import { el, say } from '../core/dom.js';
import { amend, lacksAllOrNothing } from '../market/amend.js';
import { amountFault, priceFault } from '../market/rules.js';
import { store } from '../market/state.js';
import { changeWords as w } from '../text/change.js';
import { words } from '../text/en.js';
import { ask, doubtsOf } from './confirm.js';
import { amountField } from './field.js';
import { LONG, WARNING, clearResult, note, tellAccepted } from './messages.js';

const { state } = store;

/** @typedef {import('../market/orders.js').Order} Order */
/** @typedef {import('../market/state.js').Market} Market */

/**
 * Returns the order with the fills that arrived while a dialog was open.
 * @param {Order} order
 */
const latest = (order) => state.orders.get(order.id) ?? order;

/**
 * Reports the result of changing an order. "Not changed" is shown only for an order that is still open.
 * @param {Order} order with its new price and amount
 * @param {Market} market @param {import('../market/trade.js').Outcome} outcome
 */
function tellChange(order, market, outcome) {
  const about = `change ${order.id}`;
  if (outcome.result === 'done') return tellAccepted(w.changed, order, market, outcome.body.newOrderResponse);
  if (outcome.result === 'unknown') return note('bad', words.unknown.title, words.unknown.change, WARNING, about);
  const halves = outcome.error.data;
  const isCancelled = halves?.cancelResult === 'SUCCESS';
  const failed = isCancelled ? halves.newOrderResponse : halves?.cancelResponse;
  const error = failed ? { ...outcome.error, code: failed.code, message: failed.msg } : outcome.error;
  const reason = words.refusal(error, market);
  if (isCancelled) {
    clearResult();
    note('bad', w.notReplaced.title, w.notReplaced.text(reason), LONG, about);
  } else if (/Unknown order/.test(error.message) || !state.orders.has(order.id)) {
    note('bad', w.notOpen.title, w.notOpen.text, 10_000);
  } else {
    note('bad', words.notChanged, reason, 10_000);
  }
}

/**
 * Sends the change and reports its result. If the exchange cannot replace an order atomically, the user decides whether
 * to risk the order.
 * @param {Order} order @param {bigint} price @param {bigint} amount
 * @param {Market} market
 */
async function apply(order, price, amount, market) {
  let outcome = await amend(latest(order), price, amount, 'ALL_OR_NOTHING');
  if (lacksAllOrNothing(outcome)) {
    const body = [el('p', { class: 'doubt' }, w.twoSteps.text)];
    if (!(await ask({ title: w.twoSteps.title, body, yes: w.twoSteps.yes }))) return;
    outcome = await amend(latest(order), price, amount, 'STOP_ON_FAILURE');
  }
  tellChange({ ...order, price, amount }, market, outcome);
}

/**
 * Asks for the new price and amount.
 * @param {Order} order @param {bigint} [at] the price that was meant, if any
 * @param {() => void} [onclose]
 */
export function changeOrder(order, at = order.price, onclose = () => {}) {
  const found = state.markets.get(order.symbol);
  if (!found) return onclose();
  /** @type {Market} */
  const market = found;
  const price = amountField({ name: words.price, step: () => market.tick, onchange: tell });
  const amount = amountField({ name: words.amount, step: () => market.step, onchange: tell });
  const effect = el('p', { class: 'soft' });
  const doubt = el('p', { class: 'doubt', hidden: true });
  price.set(at, market.priceDecimals);
  amount.set(order.amount);
  price.setUnit(market.quote);
  amount.setUnit(market.base);

  function tell() {
    const keeps = price.value() === order.price && (amount.value() ?? 0n) < order.amount;
    const { bids, asks } = state.book;
    const [bid, ask, at] = [bids.prices[0], asks.prices[0], price.value() ?? 0n];
    const meets = order.symbol === state.market?.symbol && (order.side === 'BUY' ? ask && at >= ask : bid && at <= bid);
    say(effect, keeps ? w.keepsPlace : meets && !order.stop ? w.meetsOthers : w.losesPlace);
    const last = order.stop ? 0n : (state.tickers.get(order.symbol)?.last ?? 0n);
    say(doubt, doubtsOf({ side: order.side, kind: 'limit', price: price.value() ?? 0n }, market, last).join(' '));
    doubt.hidden = !doubt.textContent;
  }
  tell();

  const form = el(
    'form',
    {
      novalidate: true,
      onsubmit: async (/** @type {Event} */ event) => {
        event.preventDefault();
        const [at, size] = [price.value() ?? 0n, amount.value() ?? 0n];
        for (const [field, name, fault] of /** @type {const} */ ([
          [price, 'price', priceFault(market, at)],
          [amount, 'amount', amountFault(market, size)],
        ])) {
          if (!fault) continue;
          field.fault(words.faults.rule(fault[0], fault[1] === undefined ? '' : text(fault[1]), name, market));
          return field.input.focus();
        }
        const { filled } = latest(order);
        if (size <= filled) return amount.fault(words.faults.filled(text(filled)));
        dialog.close();
        if (at !== order.price || size !== order.amount) await apply(order, at, size, market);
      },
    },
    el('h2', {}, w.changeOrder(order.side, `${market.base}/${market.quote}`)),
    price.element,
    amount.element,
    effect,
    doubt,
    el(
      'div',
      { class: 'confirm-choice' },
      el('button', { type: 'button', class: 'button quiet', onclick: () => dialog.close() }, words.back),
      el('button', { class: 'button' }, words.change),
    ),
  );
  const dialog = el(
    'dialog',
    { class: 'confirm', 'aria-label': words.change, onclose: () => (dialog.remove(), onclose()) },
    form,
  );
  document.body.append(dialog);
  dialog.showModal();
}
