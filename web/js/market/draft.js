// draft: an order as people have it in mind, its worst price, and what is wrong with it.
//
// Not here: fields and texts (views/ticket), the request (market/exits), sending (market/trade).

import { ONE, floor, times } from '../core/decimal.js';
import { amountFault, isWorthy, priceFault } from './rules.js';

/**
 * `limit`: at a price or better; `iceberg`: one that shows a part at a time. `stop`, `take`: when the price gets there,
 * in the bad or the good direction; with a price of their own or at market. `trail`: a stop that follows the price.
 * `pair`: a limit and a stop, of which one ends the other.
 * @typedef {'limit' | 'market' | 'stopLimit' | 'stopMarket' | 'takeLimit' | 'takeMarket' | 'trail' |
 *   'pair' | 'iceberg'} Kind
 *
 * @typedef {object} Draft
 * @property {'BUY' | 'SELL'} side
 * @property {Kind} kind
 * @property {bigint} price
 * @property {bigint} stop the price that wakes it
 * @property {bigint} below of a pair: the price of its stop
 * @property {bigint} amount
 * @property {bigint} total at market: what is to be spent; 0: the amount counts
 * @property {number} trail hundredths of a percent
 * @property {boolean} isPostOnly
 * @property {string} force
 * @property {bigint} shown of an iceberg: the part that others see
 * @property {bigint} [worst] the limit of a kind without a price field (see `bounded`); 0 if the market has no price
 *   for it
 * @property {(params: Record<string, string>) => Request} [asList] adds the order's exits
 *
 * @typedef {import('./rules.js').Market} Market
 * @typedef {{ path: string, params: Record<string, string> }} Request
 * @typedef {{ field: string, fault: string, value?: bigint }} Fault
 */

/**
 * The fields of each kind, in the order of the form.
 * @type {Record<Kind, string[]>}
 */
export const FIELDS = {
  limit: ['price', 'amount', 'total'],
  market: ['amount', 'total'],
  stopLimit: ['stop', 'price', 'amount', 'total'],
  stopMarket: ['stop', 'amount'],
  takeLimit: ['stop', 'price', 'amount', 'total'],
  takeMarket: ['stop', 'amount'],
  trail: ['trail', 'amount'],
  pair: ['price', 'stop', 'below', 'amount'],
  iceberg: ['price', 'amount', 'shown', 'total'],
};

/** @type {Record<Kind, string>} */
export const TYPES = {
  limit: 'LIMIT',
  market: 'MARKET',
  stopLimit: 'STOP_LOSS_LIMIT',
  stopMarket: 'STOP_LOSS',
  takeLimit: 'TAKE_PROFIT_LIMIT',
  takeMarket: 'TAKE_PROFIT',
  trail: 'STOP_LOSS',
  pair: 'STOP_LOSS_LIMIT',
  iceberg: 'LIMIT',
};

/** A market order may trade this far beyond the last price level that it needs now, as a part of one. */
const TOLERANCE = ONE / 200n;
/** It never trades further than this from the best price. */
const REACH = ONE / 20n;

/**
 * Returns the valid price that is at most `part` worse than `price`, or 0 without a price.
 * @param {Market} market @param {'BUY' | 'SELL'} side @param {bigint} price @param {bigint} part
 */
function beyond({ tick, lowest, highest }, side, price, part) {
  if (price <= 0n) return 0n;
  const [up, down, least] = [price + times(price, part), price - times(price, part), lowest || 1n];
  if (side === 'BUY') return floor(highest && up > highest ? highest : up, tick);
  return -floor(down > least ? -down : -least, tick);
}

/**
 * Returns the price at the slippage limit from `price`, as the exchange computes it, or 0 without a price.
 * @param {Market} market @param {'BUY' | 'SELL'} side @param {bigint} price
 */
export function slipped({ tick, slippage }, side, price) {
  if (price <= 0n) return 0n;
  const part = times(price, slippage);
  const distance = part > tick ? part : tick;
  if (side === 'BUY') return floor(price + distance, tick);
  return price > distance ? -floor(distance - price, tick) : tick;
}

/** @param {'BUY' | 'SELL'} side @param {bigint} a @param {bigint} b */
export const tighter = (side, a, b) => (a < b === (side === 'BUY') ? a : b);

/**
 * Returns the worst price of a stop without a price of its own. The trigger of a trailing stop only improves, so its
 * first one counts.
 * @param {Pick<Draft, 'side' | 'stop' | 'trail'>} order @param {Market} market @param {bigint} last
 */
export function stopLimit({ side, stop, trail }, market, last) {
  const distance = ((stop || last) * BigInt(trail)) / 10_000n;
  return slipped(market, side, (stop || last) + (side === 'BUY' ? distance : -distance));
}

/**
 * Gives an order without a price field its worst price, and a market order by total its amount.
 * @param {Draft} draft @param {Market} market @param {import('./book.js').Book} book @param {bigint} last
 * @returns {Draft}
 */
export function bounded(draft, market, book, last) {
  const { kind, side, total } = draft;
  if (FIELDS[kind].includes('price')) return draft;
  if (kind !== 'market') return { ...draft, worst: draft.stop || draft.trail ? stopLimit(draft, market, last) : 0n };
  const best = (side === 'BUY' ? book.asks : book.bids).prices[0] ?? 0n;
  const allowed = slipped(market, side, book.markFor(side));
  if (!best || !allowed || tighter(side, best, allowed) !== best) return { ...draft, worst: 0n };
  const limit = tighter(side, beyond(market, side, best, REACH), allowed);
  const met = book.meet(side, { ...sizeOf(draft, market), limit }, ONE);
  const worst = tighter(side, beyond(market, side, met.worst, TOLERANCE), limit);
  // A purchase must not cost more than its total at any price that it allows.
  const amount = !total ? draft.amount : side === 'BUY' ? affordable(market, total, worst) : met.amount;
  return { ...draft, worst, amount };
}

/**
 * What the market offers.
 * @param {Market} market @returns {Kind[]}
 */
export function kindsOf(market) {
  const kinds = /** @type {Kind[]} */ (Object.keys(TYPES));
  return kinds.filter(
    (kind) =>
      market.types.has(TYPES[kind]) &&
      (kind !== 'trail' || market.hasTrails) &&
      (kind !== 'pair' || market.hasPairs) &&
      (kind !== 'iceberg' || market.hasIcebergs),
  );
}

/**
 * What is wrong with it, as far as can be said here. The exchange has the last word.
 * @param {Draft} draft as `bounded` returns it @param {Market} market
 * @param {bigint | undefined} free what can be spent, in the asset that the side spends
 * @returns {Fault[]}
 */
export function faultsOf(draft, market, free) {
  /** @type {Fault[]} */
  const faults = [];
  /** @param {string} field @param {[string] | [string, bigint] | undefined} found */
  const note = (field, found) => found && faults.push({ field, fault: found[0], value: found[1] });
  for (const field of /** @type {const} */ (['price', 'stop', 'below'])) {
    if (FIELDS[draft.kind].includes(field)) note(field, priceFault(market, draft[field]));
  }
  if (draft.kind === 'trail' && !(draft.trail >= 1)) note('trail', ['missing']);
  const price = draft.worst ?? draft.price;
  if (!price && !faults.length) note('amount', ['liquidity']);
  else if (draft.total && !draft.amount) note('total', ['worth', market.worth || times(price, market.step)]);
  else note('amount', amountFault(market, draft.amount));
  if (draft.kind === 'iceberg') {
    note('shown', draft.shown > draft.amount ? ['most', draft.amount] : amountFault(market, draft.shown));
  }
  if (faults.length) return faults;
  if (!isWorthy(market, price, draft.amount)) note('total', ['worth', market.worth]);
  const spent = draft.side === 'SELL' ? draft.amount : draft.total || times(price, draft.amount);
  if (free !== undefined && !faults.length && spent > free)
    note(draft.side === 'SELL' ? 'amount' : 'total', ['funds', free]);
  return faults;
}

/**
 * Returns the size of a market order in the form that `Book.meet` takes.
 * @param {Partial<Draft>} draft @param {Market} market
 */
export const sizeOf = ({ amount = 0n, total }, market) => (total ? { total, step: market.step } : { amount });

/**
 * The largest amount that a balance pays for.
 * @param {Market} market @param {bigint} free in the quote asset @param {bigint} price
 */
export function affordable(market, free, price) {
  return price > 0n ? floor((free * ONE) / price, market.step) : 0n;
}
