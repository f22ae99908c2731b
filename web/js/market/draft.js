// draft: an order as people have it in mind, and the request that says so.
//
// Not here: fields and texts (views/ticket), sending (market/account).

import { ONE, floor, over, plain, times } from '../core/decimal.js';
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
 * @property {(params: Record<string, string>) => ReturnType<typeof requestOf>} [asList] adds the order's exits
 *
 * @typedef {import('./rules.js').Market} Market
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
const TYPES = {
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
 * The request that places an order under an id of its own.
 * @param {Draft} draft @param {Market} market @param {string} id
 * @returns {{ path: string, params: Record<string, string> }}
 */
export function requestOf(draft, market, id) {
  const { kind, side } = draft;
  /** @type {Record<string, string>} */
  const params = { symbol: market.symbol, side };
  if (kind === 'pair') {
    return { path: '/api/v3/orderList/oco', params: { ...params, ...pairOf(draft), listClientOrderId: id } };
  }
  params.type = kind === 'limit' && draft.isPostOnly ? 'LIMIT_MAKER' : TYPES[kind];
  if (kind === 'market' && draft.total > 0n) params.quoteOrderQty = plain(draft.total);
  else params.quantity = plain(draft.amount);
  if (FIELDS[kind].includes('price')) {
    params.price = plain(draft.price);
    if (params.type !== 'LIMIT_MAKER') params.timeInForce = draft.force;
  }
  if (FIELDS[kind].includes('stop')) params.stopPrice = plain(draft.stop);
  if (kind === 'trail') params.trailingDelta = String(draft.trail);
  if (kind === 'iceberg') params.icebergQty = plain(draft.shown);
  params.newClientOrderId = id;
  return draft.asList?.(params) ?? { path: '/api/v3/order', params };
}

/**
 * Selling, the limit stands above the market and the stop below; buying the other way round.
 * @param {Draft} draft
 */
function pairOf({ side, amount, price, stop, below }) {
  const [limit, loss] = side === 'SELL' ? ['above', 'below'] : ['below', 'above'];
  return {
    quantity: plain(amount),
    [`${limit}Type`]: 'LIMIT_MAKER',
    [`${limit}Price`]: plain(price),
    [`${loss}Type`]: 'STOP_LOSS_LIMIT',
    [`${loss}StopPrice`]: plain(stop),
    [`${loss}Price`]: plain(below),
    [`${loss}TimeInForce`]: 'GTC',
  };
}

/**
 * What is wrong with it, as far as can be said here. The exchange has the last word.
 * @param {Draft} draft @param {Market} market
 * @param {bigint | undefined} free what can be spent, in the asset that the side spends
 * @param {bigint} last the market's price
 * @returns {Fault[]}
 */
export function faultsOf(draft, market, free, last) {
  /** @type {Fault[]} */
  const faults = [];
  /** @param {string} field @param {[string] | [string, bigint] | undefined} found */
  const note = (field, found) => found && faults.push({ field, fault: found[0], value: found[1] });
  for (const field of /** @type {const} */ (['price', 'stop', 'below'])) {
    if (FIELDS[draft.kind].includes(field)) note(field, priceFault(market, draft[field]));
  }
  if (draft.kind === 'trail' && !(draft.trail >= 1)) note('trail', ['missing']);
  const isByTotal = draft.kind === 'market' && draft.total > 0n;
  if (!isByTotal) note('amount', amountFault(market, draft.amount));
  if (draft.kind === 'iceberg') {
    note('shown', draft.shown > draft.amount ? ['most', draft.amount] : amountFault(market, draft.shown));
  }
  if (faults.length) return faults;
  const price = draft.price > 0n && FIELDS[draft.kind].includes('price') ? draft.price : draft.stop || last;
  const total = isByTotal ? draft.total : times(price, draft.amount);
  if (isByTotal ? total < market.worth : !isWorthy(market, price, draft.amount)) note('total', ['worth', market.worth]);
  const spent = draft.side === 'SELL' ? draft.amount : total;
  if (free !== undefined && !faults.length && spent > free)
    note(draft.side === 'SELL' ? 'amount' : 'total', ['funds', free]);
  return faults;
}

/** A limit price that is this much worse than the price at which its order starts looks like a mistake. */
const FAR = ONE / 50n;

/**
 * Returns the prices of an order that look like mistakes. Every price is checked, whatever the kind of order.
 * @param {Pick<Draft, 'side' | 'price' | 'stop'> & Partial<Draft>} order a price that it lacks is 0
 * @param {bigint} last the market's price, or 0 if it has none
 * @returns {{ field: 'price' | 'stop' | 'below', from: 'market' | 'trigger', off: bigint }[]} `off` is a part of one
 */
export function farPrices({ side, price, stop, below = 0n }, last) {
  /** @type {ReturnType<typeof farPrices>} */
  const found = [];
  /** @param {'price' | 'below'} field @param {bigint} limit @param {bigint} trigger */
  function check(field, limit, trigger) {
    const start = trigger || last;
    const off = limit && start ? over(limit - start, start) : 0n;
    if (side === 'BUY' ? off > FAR : off < -FAR) found.push({ field, from: trigger ? 'trigger' : 'market', off });
  }
  // The trigger of an OCO belongs to its other leg.
  check('price', price, below ? 0n : stop);
  if (stop && last && (stop > last * 2n || stop * 2n < last)) {
    found.push({ field: 'stop', from: 'market', off: over(stop - last, last) });
  }
  check('below', below, stop);
  return found;
}

/**
 * Returns the size of a market order in the form that `Book.meet` takes.
 * @param {Partial<Draft>} draft @param {Market} market
 */
export const sizeOf = ({ amount = 0n, total }, market) => (total ? { total, step: market.marketStep } : { amount });

/**
 * The largest amount that a balance pays for.
 * @param {Market} market @param {bigint} free in the quote asset @param {bigint} price
 */
export function affordable(market, free, price) {
  return price > 0n ? floor((free * ONE) / price, market.step) : 0n;
}
