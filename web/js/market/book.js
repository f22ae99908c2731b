// book: a copy of the order book that follows its changes without a gap, and the market's mark.
//
// Invariants: prices are sorted from the best on, each once, no amount is 0; `id` is the last change that is in it.
// Not here: where changes come from (market/feed).

import { floor } from '../core/decimal.js';

/** Levels that are kept on a side. */
const DEPTH = 1000;

/** @typedef {{ price: bigint, amount: bigint, sum: bigint }} Level */

export class Side {
  /** @param {boolean} isBuying */
  constructor(isBuying) {
    this.isBuying = isBuying;
    /** @type {bigint[]} */
    this.prices = [];
    /** @type {bigint[]} */
    this.amounts = [];
  }

  /**
   * Where a price stands or would stand.
   * @param {bigint} price
   */
  place(price) {
    let [low, high] = [0, this.prices.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.isBuying ? this.prices[middle] > price : this.prices[middle] < price) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** @param {bigint} price @param {bigint} amount all that stands there now */
  set(price, amount) {
    const at = this.place(price);
    const isThere = this.prices[at] === price;
    if (amount === 0n) {
      if (isThere) {
        this.prices.splice(at, 1);
        this.amounts.splice(at, 1);
      }
    } else if (isThere) {
      this.amounts[at] = amount;
    } else if (at < DEPTH) {
      this.prices.splice(at, 0, price);
      this.amounts.splice(at, 0, amount);
      if (this.prices.length > DEPTH) this.prices.length = this.amounts.length = DEPTH;
    }
  }

  /**
   * The best levels in groups of a size: buyers' prices are rounded down, sellers' up, so that nobody finds less than
   * the group promises.
   * @param {bigint} size
   * @param {number} count
   */
  groups(size, count) {
    /** @type {Level[]} */
    const found = [];
    let sum = 0n;
    for (let i = 0; i < this.prices.length; i += 1) {
      const down = floor(this.prices[i], size);
      const price = this.isBuying || down === this.prices[i] ? down : down + size;
      const last = found[found.length - 1];
      if (last?.price !== price && found.length === count) break;
      sum += this.amounts[i];
      if (last?.price === price) {
        last.amount += this.amounts[i];
        last.sum = sum;
      } else {
        found.push({ price, amount: this.amounts[i], sum });
      }
    }
    return found;
  }
}

/** An estimate of the exchange's mark, which the API does not publish (docs/reference/price-protection.md). */
export class Mark {
  /** @param {{ price: bigint, time: number }[]} [tape] the latest trades, newest first */
  constructor(tape = []) {
    /** It is 0 until the first trade. */
    this.price = 0n;
    /** The market price, towards which it moves by 2 % a second. */
    this.target = 0n;
    this.time = 0;
    for (const { price, time } of [...tape].reverse()) this.follow(price, time);
  }

  /** @param {bigint} target the market price from now on @param {number} time in milliseconds */
  follow(target, time) {
    for (; this.price !== this.target && this.time + 1000 <= time; this.time += 1000) {
      const [gap, step] = [this.target - this.price, this.price / 50n || 1n];
      this.price += gap > step ? step : gap < -step ? -step : gap;
    }
    if (this.price === this.target || time < this.time) this.time = time;
    this.target = target;
    this.price ||= target;
  }
}

export class Book {
  id = 0;
  bids = new Side(true);
  asks = new Side(false);
  mark = new Mark();

  clear() {
    this.id = 0;
    this.bids = new Side(true);
    this.asks = new Side(false);
  }

  get isEmpty() {
    return this.id === 0;
  }

  /**
   * Begins anew with a snapshot.
   * @param {number} id
   * @param {[bigint, bigint][]} bids best first
   * @param {[bigint, bigint][]} asks
   */
  load(id, bids, asks) {
    this.clear();
    this.id = id;
    for (const [side, levels] of /** @type {[Side, [bigint, bigint][]][]} */ ([
      [this.bids, bids],
      [this.asks, asks],
    ])) {
      side.prices = levels.map(([price]) => price);
      side.amounts = levels.map(([, amount]) => amount);
    }
  }

  /**
   * Takes a change.
   * @param {number} first the first id in it
   * @param {number} last
   * @param {[bigint, bigint][]} bids
   * @param {[bigint, bigint][]} asks
   * @returns {boolean} false if something before it is missing
   */
  change(first, last, bids, asks) {
    if (last <= this.id) return true;
    if (first > this.id + 1) return false;
    for (const [price, amount] of bids) this.bids.set(price, amount);
    for (const [price, amount] of asks) this.asks.set(price, amount);
    this.id = last;
    return true;
  }

  /**
   * Returns the price from which the slippage limit of a market order counts, or 0 if there is none.
   * @param {'BUY' | 'SELL'} side
   */
  markFor(side) {
    const { price, target } = this.mark;
    if (!price) return this.bids.prices[0] && this.asks.prices[0] ? (this.middle ?? 0n) : 0n;
    // The exchange's mark can be ahead of the estimate, so the stricter price counts.
    return price < target === (side === 'BUY') ? price : target;
  }

  /**
   * Lets a higher best bid raise the market price, and a lower best ask lower it.
   * @param {number} time
   */
  followQuotes(time) {
    const { target } = this.mark;
    const [bid = target, ask = target] = [this.bids.prices[0], this.asks.prices[0]];
    if (target) this.mark.follow(bid > target ? bid : ask < target ? ask : target, time);
  }

  /** The price between the best two, or the only best one. */
  get middle() {
    const [bid, ask] = [this.bids.prices[0], this.asks.prices[0]];
    return bid !== undefined && ask !== undefined ? (bid + ask) / 2n : (bid ?? ask);
  }

  /**
   * What an order at market would meet.
   * @param {'BUY' | 'SELL'} side
   * @param {{ amount?: bigint, total?: bigint, step?: bigint, limit?: bigint }} order in the one or the other asset; an
   *   order by total trades a multiple of `step`; prices beyond a `limit` are left out
   * @param {bigint} one how many units are a whole
   * @returns {{ amount: bigint, total: bigint, worst: bigint, isWhole: boolean }}
   */
  meet(side, { amount, total, step = 1n, limit }, one) {
    const { prices, amounts } = side === 'BUY' ? this.asks : this.bids;
    const found = { amount: 0n, total: 0n, worst: 0n, isWhole: false };
    for (let i = 0; i < prices.length && !found.isWhole; i += 1) {
      if (limit && (side === 'BUY' ? prices[i] > limit : prices[i] < limit)) break;
      const wanted = amount !== undefined ? amount - found.amount : (((total ?? 0n) - found.total) * one) / prices[i];
      found.isWhole = wanted <= amounts[i];
      const taken = found.isWhole ? wanted : amounts[i];
      found.amount += taken;
      found.total += (taken * prices[i]) / one;
      found.worst = prices[i];
    }
    const excess = amount === undefined ? found.amount % step : 0n;
    return excess ? { ...this.meet(side, { amount: found.amount - excess }, one), isWhole: found.isWhole } : found;
  }
}
