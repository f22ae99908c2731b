// rules: what a market allows, read from exchangeInfo, and checked before anything is sent.
//
// Not here: the exchange's own checks, which decide.

import { ONE, decimalsOf, floor, times, units } from '../core/decimal.js';

/**
 * @typedef {object} Market
 * @property {string} symbol
 * @property {string} base
 * @property {string} quote
 * @property {string} status as in exchangeInfo
 * @property {{ running: boolean, startTime: number }} [auction] the running or planned call
 * @property {number} [delistTime]
 * @property {boolean} isOpen whether it accepts orders
 * @property {boolean} isListed
 * @property {bigint} tick
 * @property {bigint} step
 * @property {bigint} lowest the smallest price
 * @property {bigint} highest the largest price, or 0
 * @property {bigint} slippage the slippage limit, as a part of one
 * @property {boolean} limitsStops false below behaviour version 24, where the site must send a stop's limit itself
 * @property {Record<'BUY' | 'SELL', bigint[]>} range the lowest and the highest limit price, as multiples of the
 *   reference price; 0: none
 * @property {bigint} least the smallest amount
 * @property {bigint} most
 * @property {bigint} worth the smallest total
 * @property {number} priceDecimals
 * @property {number} amountDecimals
 * @property {number} baseDecimals of the asset itself
 * @property {number} quoteDecimals of the money itself
 * @property {Set<string>} types
 * @property {boolean} hasPairs one order cancels another
 * @property {boolean} hasExits an order can place others
 * @property {boolean} hasIcebergs
 * @property {boolean} hasTrails
 * @property {boolean} canAmend
 * @property {boolean} canReplace
 */

/** @param {any} one a symbol of exchangeInfo @returns {Market} */
export function marketOf(one) {
  /** @type {Record<string, any>} */
  const filters = Object.fromEntries(one.filters.map((/** @type {any} */ filter) => [filter.filterType, filter]));
  const tick = units(filters.PRICE_FILTER.tickSize);
  const step = units(filters.LOT_SIZE.stepSize);
  /** @param {string} side */
  const range = (side) =>
    ['Down', 'Up'].map((way) => {
      const a = units(filters.PERCENT_PRICE?.[`multiplier${way}`] ?? '0');
      const b = units(filters.PERCENT_PRICE_BY_SIDE?.[`${side}Multiplier${way}`] ?? '0');
      return a && b ? (a < b === (way === 'Up') ? a : b) : a || b;
    });
  return {
    symbol: one.symbol,
    base: one.baseAsset,
    quote: one.quoteAsset,
    status: one.status,
    auction: one.auction,
    delistTime: one.delistTime,
    isOpen: one.status === 'TRADING' || one.auction?.running === true,
    isListed: one.status !== 'BREAK' || one.auction !== undefined,
    tick,
    step,
    lowest: units(filters.PRICE_FILTER.minPrice ?? '0'),
    highest: units(filters.PRICE_FILTER.maxPrice ?? '0'),
    slippage: units(one.slippageLimit ?? '0.1'),
    limitsStops: !!one.slippageLimit,
    range: { BUY: range('bid'), SELL: range('ask') },
    least: units(filters.LOT_SIZE.minQty),
    most: units(filters.LOT_SIZE.maxQty),
    worth: units(filters.NOTIONAL?.minNotional ?? filters.MIN_NOTIONAL?.minNotional ?? '0'),
    priceDecimals: decimalsOf(tick),
    amountDecimals: decimalsOf(step),
    baseDecimals: one.baseAssetPrecision,
    quoteDecimals: one.quoteAssetPrecision,
    types: new Set(one.orderTypes),
    hasPairs: one.ocoAllowed,
    hasExits: one.otoAllowed,
    hasIcebergs: one.icebergAllowed,
    hasTrails: one.allowTrailingStop,
    canAmend: one.amendAllowed,
    canReplace: one.cancelReplaceAllowed,
  };
}

/**
 * Returns the markets from which defaults are taken: those that trade, or else the nearest to trading. exchangeInfo
 * also has markets that are delisted or have never opened.
 * @param {Iterable<Market>} markets
 */
export function mostOpen(markets) {
  /** @param {Market} one */
  const rank = (one) => +(one.status === 'TRADING') + +one.isOpen + +one.isListed;
  const all = [...markets];
  const best = Math.max(...all.map(rank));
  return all.filter((one) => rank(one) === best);
}

/** @param {any[]} rates in the format of `asset/tradeFee` @returns {import('./state.js').Fees} */
export const feesOf = (rates) =>
  new Map(rates.map((one) => [one.symbol, { maker: units(one.makerCommission), taker: units(one.takerCommission) }]));

/**
 * Returns an order's commission, which rounds up to a unit of the asset received.
 * @param {Market} market @param {boolean} isBuying @param {bigint} received @param {bigint} rate
 * @param {bigint} price
 */
export function commission(market, isBuying, received, rate, price) {
  // A rebate is paid in the other asset, so it does not change the amount received.
  if (rate <= 0n) return 0n;
  const unit = ONE / 10n ** BigInt(isBuying ? market.baseDecimals : market.quoteDecimals);
  // One unit of a coarse asset could be the whole purchase.
  const way = isBuying && (unit === ONE || unit * price * 10n > ONE * ONE) ? 1n : -1n;
  return (way * floor(way * received * rate, unit * ONE)) / ONE;
}

/**
 * What is wrong with a price; `undefined` if nothing.
 * @param {Market} market @param {bigint} price
 * @returns {['missing'] | ['tick', bigint] | undefined}
 */
export function priceFault(market, price) {
  if (price <= 0n) return ['missing'];
  if (market.tick > 0n && floor(price, market.tick) !== price) return ['tick', market.tick];
  return undefined;
}

/**
 * What is wrong with an amount.
 * @param {Market} market @param {bigint} amount
 * @returns {['missing'] | ['step' | 'least' | 'most', bigint] | undefined}
 */
export function amountFault(market, amount) {
  if (amount <= 0n) return ['missing'];
  if (market.step > 0n && floor(amount, market.step) !== amount) return ['step', market.step];
  if (amount < market.least) return ['least', market.least];
  if (market.most > 0n && amount > market.most) return ['most', market.most];
  return undefined;
}

/**
 * Whether an order is worth enough.
 * @param {Market} market @param {bigint} price @param {bigint} amount
 */
export const isWorthy = (market, price, amount) => times(price, amount) >= market.worth;
