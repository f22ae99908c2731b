// convert: quotes the exchange of one asset for another as a fill-or-kill limit order.
//
// Invariant: whatever the book holds when the order arrives, it pays at most `pays` and brings at least `gets`, or it
// does not trade.
// Not here: the form (pages/convert).

import { ONE, floor, over, times } from '../core/decimal.js';
import { amountFault, isWorthy } from './rules.js';

/** The part by which the price may move before the confirmation. Otherwise most quotes of a busy market fail. */
const TOLERANCE = ONE / 500n;

/**
 * @typedef {import('./rules.js').Market} Market
 * @typedef {{ side: 'BUY' | 'SELL', price: bigint, amount: bigint, pays: bigint, gets: bigint, fee: bigint,
 *   average: bigint }} Quote `price` and `amount` are those of the order, and `average` is the book's present price
 */

/**
 * Returns the markets on which an asset can be converted, by the other asset.
 * @param {Iterable<Market>} markets @param {string} asset
 */
export const routesFrom = (markets, asset) =>
  new Map(
    [...markets]
      .filter(({ isListed, base, quote }) => isListed && (base === asset || quote === asset))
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
  if (!isWhole) return { fault: 'liquidity' };
  const margin = floor(times(worst, TOLERANCE), tick);
  const price = isBuying ? worst + margin : worst - margin;
  const unit = ONE / 10n ** BigInt(market.quoteDecimals);
  const amount = floor(isBuying ? over(floor(spend, unit), price) : spend, step);
  if (!isWorthy(market, price, amount)) return { fault: 'worth', value: market.worth };
  const [fault, value] = amount ? (amountFault(market, amount) ?? []) : ['least', market.least || step];
  if (fault) return { fault, value };
  // Each trade's total is rounded down, and each step of the amount may be a trade of its own.
  const gross = isBuying ? amount : (amount / step) * floor(times(price, step), unit);
  if (!isBuying && gross * 50n < times(price, amount) * 49n) return { fault: 'rounding' };
  const fee = rate > 0n ? floor(times(gross, rate), isBuying ? 1n : unit) : 0n;
  const pays = isBuying ? floor(times(price, amount), unit) : amount;
  const average = over(book.meet(side, { amount }, ONE).total, amount);
  return { side, price, amount, pays, gets: gross - fee, fee, average };
}
