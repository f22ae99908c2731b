// exits: the order form's fields for a take profit and a stop loss. It is loaded when the customer asks for them.
// Not here: the request (market/exits).

import { ONE, text, times } from '../core/decimal.js';
import { el, say } from '../core/dom.js';
import { stopLimit } from '../market/draft.js';
import { listOf } from '../market/exits.js';
import { isWorthy, priceFault } from '../market/rules.js';
import { feesOn, store } from '../market/state.js';
import { t } from '../text/more.js';
import { brokenRule } from '../text/problems.js';
import { amountField } from './field.js';

const { state } = store;

/** @typedef {import('../market/draft.js').Draft} Draft */
/** @typedef {import('../market/rules.js').Market} Market */

const fields = [t('exits.profit'), t('exits.loss')].map((name) =>
  amountField({ name, step: () => state.market?.tick ?? 0n, onchange: () => paint(entrySide) }),
);

const explanation = el('p', { class: 'soft' });
export const elements = [...fields.map((field) => field.element), explanation];

/** @type {Draft['side']} */
let entrySide = 'BUY';

/** @param {bigint} stop @param {Draft['side']} side of the entry @param {Market} market */
const worstOf = (stop, side, market) =>
  stopLimit({ side: side === 'BUY' ? 'SELL' : 'BUY', stop, trail: 0 }, market, 0n);

/**
 * Shows the worst price of the stop loss.
 * @param {Draft['side']} side of the entry
 */
export function paint(side) {
  entrySide = side;
  const { market } = state;
  const worst = market && worstOf(fields[1].value() ?? 0n, side, market);
  const limit = worst ? t('exits.worst', { price: `${text(worst, market.priceDecimals)} ${market.quote}` }) : '';
  say(explanation, `${t('exits.text')} ${limit}`);
}

let symbol = '';
store.on(['market'], () => {
  if (!state.market || state.market.symbol === symbol) return;
  symbol = state.market.symbol;
  for (const field of fields) {
    field.set(undefined);
    field.setUnit(state.market.quote);
  }
});

/**
 * Returns why an exit could not be placed after the entry, or an empty string.
 * @param {bigint} exit @param {boolean} isLoss @param {Draft} entry @param {Market} market
 */
function faultOf(exit, isLoss, { side, price, amount }, market) {
  const [fault, value] = priceFault(market, exit) ?? [];
  if (fault) return brokenRule(fault, value, 'price', market);
  const isBuying = side === 'BUY';
  const isAbove = isBuying !== isLoss;
  // An entry that crosses the book fills at the book's price, which the stop must not have passed.
  const best = (isBuying ? state.book.asks : state.book.bids).prices[0] ?? price;
  const bound = isLoss && best < price === isBuying ? best : price;
  if (isAbove ? exit <= bound : exit >= bound) {
    return t(isAbove ? 'exits.above' : 'exits.below', { price: text(bound, market.priceDecimals) });
  }
  const proceeds = times(times(price, amount), ONE - (feesOn(market.symbol)?.taker ?? 0n));
  const worst = isLoss ? worstOf(exit, side, market) : exit;
  if (!isWorthy(market, worst, amount)) return brokenRule('worth', market.worth, 'total', market);
  const lacking = times(worst, amount) - proceeds - (state.balances.get(market.quote)?.free ?? 0n);
  return !isBuying && lacking > 0n ? t('exits.funds', { amount: `${text(lacking)} ${market.quote}` }) : '';
}

/**
 * Attaches the exits to an order. Returns `false` after showing what is wrong with them.
 * @param {Draft} entry @param {Market} market
 */
export function attach(entry, market) {
  const prices = fields.map((field) => field.value());
  const [profit = 0n, loss = 0n] = prices;
  const wrong = fields.filter((field, at) => {
    const price = prices[at];
    if (price === undefined) return true;
    // A typed 0 is a mistake, not an omitted exit.
    const isTyped = field.input.value.trim() !== '';
    const fault = isTyped ? faultOf(price, at === 1, entry, market) : profit || loss || at ? '' : t('exits.missing');
    field.fault(fault);
    return fault;
  });
  wrong[0]?.input.focus();
  const limit = market.limitsStops ? 0n : worstOf(loss, entry.side, market);
  entry.asList = (params) => listOf(params, profit, loss, limit);
  return !wrong.length;
}
