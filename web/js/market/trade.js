// trade: places and cancels orders, and finds out what became of each.
//
// An order has its id before it is sent, and keeps it: whatever dies on the way, it is placed once or not at all. What
// is not known yet is also noted in the tab, without anything secret, so that a page that was loaded anew goes on to
// ask.
// Not here: the request (market/exits), changes (market/amend), repeating it (net/outcome), texts (views/).

import { plain, units } from '../core/decimal.js';
import { reloader } from '../net/cluster.js';
import { Unknown, randomHex, sendChange } from '../net/outcome.js';
import { Refused } from '../net/request.js';
import { load, query } from './account.js';
import { store } from './state.js';

const { state, mark } = store;
const MEMORY = 'castle.sent';
/** The milliseconds for which an expired request is still repeated. The exchange keeps its outcome longer. */
const AFTERWARDS = 30_000;

/**
 * @typedef {import('./state.js').Sent} Sent
 * @typedef {import('./orders.js').Order} Order
 * @typedef {{ result: 'done', body: any } | { result: 'refused', error: Refused } |
 *   { result: 'unknown', id: string }} Outcome
 */

/** Returns a new client order id. */
export const newID = () => `web-${randomHex(10)}`;

/** Keeps the orders whose outcome is not known for a page that is loaded anew. */
function remember() {
  const open = [...state.sent.values()].filter((one) => one.state !== 'placed');
  try {
    const text = JSON.stringify(open, (_, value) => (typeof value === 'bigint' ? plain(value) : value));
    if (open.length) sessionStorage.setItem(MEMORY, text);
    else sessionStorage.removeItem(MEMORY);
  } catch {
    // Without storage only this page knows them.
  }
  mark('orders');
}

/** @param {Sent} sent @param {Sent['state']} now */
function turn(sent, now) {
  // Its own event or a logout may have removed it.
  if (!state.sent.has(sent.id)) return;
  sent.state = now;
  remember();
}

/**
 * Places an order. If the outcome is unknown, the search goes on, and `onfound` receives its result.
 * @param {import('./draft.js').Draft} draft @param {import('./rules.js').Market} market
 * @param {typeof import('./exits.js').requestOf} requestOf is passed in, because the first load does not need it
 * @param {(sent: Sent, outcome: Outcome) => void} onfound
 * @returns {Promise<Outcome>}
 */
export async function place(draft, market, requestOf, onfound) {
  const { session } = state;
  if (!session) throw new Error('not logged in');
  const id = newID();
  const { path, params } = requestOf(draft, market, id);
  const prepared = await session.prepare('POST', path, params);
  /** @type {Sent} */
  const sent = {
    id,
    symbol: market.symbol,
    side: draft.side,
    type: params.type ?? (draft.asList ? 'OTO' : 'OCO'),
    price: draft.price,
    amount: draft.amount,
    time: Date.now(),
    ends: prepared.ends,
    account: session.name,
    state: 'sending',
  };
  state.sent.set(id, sent);
  remember();
  const silence = setTimeout(turn, 1500, sent, 'checking');
  const outcome = await send(prepared);
  clearTimeout(silence);
  if (outcome.result === 'unknown') {
    turn(sent, 'unknown');
    find(sent, onfound);
    return { result: 'unknown', id };
  }
  // Its own event takes the row away; should that be late, everything is read anew.
  if (outcome.result === 'done' && state.sent.has(id)) {
    turn(sent, 'placed');
    setTimeout(() => state.sent.has(id) && void load().then(() => forget(id)), 3000);
  } else {
    forget(id);
  }
  return outcome;
}

/** @param {string} id */
function forget(id) {
  state.sent.delete(id);
  remember();
}

/** @param {import('../net/signer.js').Prepared} prepared @returns {Promise<Outcome>} */
async function send({ url, init, ends }) {
  try {
    return { result: 'done', body: await sendChange(url, init, { patience: ends + AFTERWARDS - Date.now(), pace: 1 }) };
  } catch (error) {
    if (error instanceof Refused) return { result: 'refused', error };
    if (error instanceof Unknown) return { result: 'unknown', id: '' };
    throw error;
  }
}

/**
 * Looks up an order whose outcome is unknown, until the exchange responds or the session ends.
 * @param {Sent} sent @param {(sent: Sent, outcome: Outcome) => void} onfound
 */
function find(sent, onfound) {
  const { session } = state;
  const isList = ['OCO', 'OTO'].includes(sent.type);
  const params = { ...(isList ? {} : { symbol: sent.symbol }), origClientOrderId: sent.id };
  void reloader(async () => {
    if (!session || session !== state.session) return;
    // Until its window is over, the order can still arrive.
    const isOver = Date.now() > sent.ends + 2000;
    /** @type {Outcome} */
    const outcome = await query(isList ? '/api/v3/orderList' : '/api/v3/order', params).then(
      ({ body }) => ({ result: 'done', body }),
      (error) => {
        if (error.code === -2013 && isOver) return { result: 'refused', error };
        if (error.code !== -2013) turn(sent, 'unknown');
        throw error;
      },
    );
    if (outcome.result === 'done') void load();
    forget(sent.id);
    onfound(sent, outcome);
  })();
}

/**
 * Goes on to ask for the orders of a page that was loaded anew.
 * @param {(sent: Sent, outcome: Outcome) => void} tell
 */
export function resume(tell) {
  /** @type {any[]} */
  let left = [];
  try {
    left = JSON.parse(sessionStorage.getItem(MEMORY) ?? '[]');
  } catch {
    return;
  }
  for (const one of left) {
    if (one.account !== state.session?.name || state.sent.has(one.id)) continue;
    /** @type {Sent} */
    const sent = { ...one, price: units(one.price), amount: units(one.amount), state: 'checking' };
    state.sent.set(sent.id, sent);
    find(sent, tell);
  }
  mark('orders');
}

/**
 * Somebody has looked.
 * @param {string} id
 */
export const dismiss = (id) => forget(id);

// MARK: Open orders

/** @param {string} method @param {string} path @param {Record<string, string>} params */
export async function change(method, path, params) {
  if (!state.session) throw new Error('not logged in');
  return send(await state.session.prepare(method, path, params));
}

/**
 * Cancels an order, with the others of its list.
 * @param {Order} order
 */
export function cancel(order) {
  if (order.list >= 0) {
    return change('DELETE', '/api/v3/orderList', { symbol: order.symbol, orderListId: String(order.list) });
  }
  return change('DELETE', '/api/v3/order', { symbol: order.symbol, orderId: String(order.id) });
}

/**
 * Cancels all orders of a market.
 * @param {string} symbol
 */
export const cancelAll = (symbol) => change('DELETE', '/api/v3/openOrders', { symbol });

/**
 * Returns the open orders that end when this one is cancelled, including itself.
 * @param {Order} order
 */
export const legsOf = (order) =>
  order.list < 0
    ? [order]
    : [...state.orders.values()].filter((one) => one.list === order.list && one.symbol === order.symbol);

/**
 * Whether an order can have another price or trigger. Replacing one leg would cancel the rest of its list.
 * @param {Order} order
 */
export const canChange = (order) =>
  (order.price > 0n || !order.type.includes('LIMIT')) &&
  legsOf(order).length === 1 &&
  !!state.markets.get(order.symbol)?.canReplace;
