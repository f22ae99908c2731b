// convert: quotes the exchange of one asset for another as a fill-or-kill limit order.
//
// Invariant: whatever the book holds when the order arrives, it pays at most `pays` and brings at least `gets`, or it
// does not trade.
// Not here: the form (pages/convert).

import { ONE, floor, over, times } from '../core/decimal.js';
import { slipped, tighter } from './draft.js';
import { amountFault, commission, isWorthy } from './rules.js';

/** The part by which the price may move before the confirmation. Otherwise most quotes of a busy market fail. */
const TOLERANCE = ONE / 500n;

/**
 * @typedef {import('./rules.js').Market} Market
 * @typedef {{ side: 'BUY' | 'SELL', price: bigint, amount: bigint, pays: bigint, gets: bigint, fee: bigint,
 *   average: bigint }} Quote `price` and `amount` are those of the order, and `average` is the book's present price
 */

/**
 * Returns the markets on which an asset can be converted, by the other asset. Of two for one pair, an open one counts.
 * @param {Iterable<Market>} markets @param {string} asset
 */
export const routesFrom = (markets, asset) =>
  new Map(
    [...markets]
      .filter(({ isListed, base, quote }) => isListed && (base === asset || quote === asset))
      .sort((a, b) => +a.isOpen - +b.isOpen)
      .map((market) => [market.base === asset ? market.quote : market.base, market]),
  );

/**
 * @param {Market} market @param {import('./book.js').Book} book @param {string} from the asset to spend
 * @param {bigint} spend @param {bigint} rate the taker's commission, as a part of one
 * @returns {Quote | { fault: string, value?: bigint }} a fault is `liquidity`, `rounding` or a rule of the market
 */
export function quoteOf(market, book, from, spend, rate) {
  const { step, tick } = market;
  const isBuying = from === market.quote;
  const side = isBuying ? 'BUY' : 'SELL';
  const { worst, isWhole } = book.meet(side, isBuying ? { total: spend, step } : { amount: floor(spend, step) }, ONE);
  const allowed = slipped(market, side, book.markFor(side));
  if (!isWhole || !allowed || tighter(side, worst, allowed) !== worst) return { fault: 'liquidity' };
  const margin = floor(times(worst, TOLERANCE), tick);
  const price = tighter(side, isBuying ? worst + margin : worst - margin, allowed);
  const unit = ONE / 10n ** BigInt(market.quoteDecimals);
  const [exact, way] = [price * step, isBuying ? -1n : 1n];
  const rounded = (/** @type {bigint} */ value) => (way * floor(way * value, unit * ONE)) / ONE;
  // Rounding goes against the taker. It costs at most as much as if each step were a trade, and at most 0.2 % plus two
  // units (docs/reference/trading-rules.md).
  const [perStep, withLoss] = [rounded(exact), exact - way * (exact / 500n + 1n)];
  let steps = spend / step;
  if (isBuying) {
    const [byStep, byLoss] = [spend / perStep, ((floor(spend, unit) - 2n * unit) * ONE) / withLoss];
    steps = byStep > byLoss ? byStep : byLoss;
  }
  const amount = steps * step;
  if (!isWorthy(market, price, amount)) return { fault: 'worth', value: market.worth };
  const [fault, value] = amount ? (amountFault(market, amount) ?? []) : ['least', market.least || step];
  if (fault) return { fault, value };
  const total = tighter(side, steps * perStep, rounded(steps * withLoss) - way * 2n * unit);
  if (way * (steps * exact - total * ONE) * 50n > steps * exact) return { fault: 'rounding' };
  const [pays, gross] = isBuying ? [total, amount] : [amount, total];
  const fee = commission(market, isBuying, gross, rate, price);
  const average = over(book.meet(side, { amount }, ONE).total, amount);
  return { side, price, amount, pays, gets: gross - fee, fee, average };
}
