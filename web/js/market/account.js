// account: the balances, open orders and fills of whoever has logged in.
//
// The exchange tells each change with a number that is the same on all nodes. A query tells up to which number it
// reflects everything, so what was told before it is left out, and after a dead node the events go on behind the last
// one.
// Not here: placing and changing orders (market/trade), logging in (net/signer, net/person).

import { units } from '../core/decimal.js';
import { read, reloader, setClock } from '../net/cluster.js';
import { Refused, backoff, onAnswer } from '../net/request.js';
import { keepSocket } from '../net/socket.js';
import { isOpen, orderOf, reportedOrder } from './orders.js';
import { feesOf } from './rules.js';
import { store } from './state.js';

const { state, mark } = store;
/** The refusal of a socket that has the events already. */
const SUBSCRIBED = -2035;

/** @typedef {import('../net/signer.js').Session} Session */

/** @type {ReturnType<typeof keepSocket> | undefined} */
let socket;
/** Whether the present socket delivers the account's events. */
let isSubscribed = false;
let refusals = 0;
/** @type {ReturnType<typeof setTimeout> | undefined} */
let resubscription;
/** The last event that was taken. */
let last = '';
/** Up to here the balances and orders reflect everything; events are held while it is not known. */
let known = -1;
/** @type {any[]} */
let held = [];
/**
 * Who wants to know of each change of an order.
 * @type {((order: import('./orders.js').Order, before?: import('./orders.js').Order) => void)[]}
 */
const listeners = [];

/** @param {typeof listeners[0]} listener */
export const onReport = (listener) => void listeners.push(listener);

/**
 * Reads something of the account.
 * @param {string} path @param {Record<string, string>} [params]
 */
export async function query(path, params) {
  if (!state.session) throw new Error('not logged in');
  const { url, init } = await state.session.prepare('GET', path, params);
  return read(url, init);
}

/**
 * Follows an account.
 * @param {Session} session
 */
export function enter(session) {
  leave();
  state.session = session;
  state.accountLink = 'connecting';
  last = '';
  known = -1;
  socket = keepSocket({
    path: () => '/ws-api/v3?returnRateLimits=false',
    question: (id) => JSON.stringify({ id, method: 'ping' }),
    greet: () => void subscribe(),
    receive: take,
    tell(link, isOld) {
      [state.accountLink, state.isAccountOld] = [link, isOld];
      mark('link', 'balances', 'orders');
    },
  });
  mark('account', 'balances', 'orders', 'history');
}

/** Forgets the account; its key is gone with it. */
export function leave() {
  socket?.close();
  socket = undefined;
  state.session = undefined;
  state.ended = '';
  state.isPending = false;
  state.ownFees = new Map();
  state.balances = new Map();
  state.hasBalances = state.isAccountOld = false;
  state.accountLink = 'live';
  state.orders = new Map();
  state.sent = new Map();
  mark('account', 'balances', 'orders', 'history');
}

// A missing permission has the same error code as an ended session. Reading the account tells them apart.
onAnswer(({ body }) => [-2015, 'login'].includes(body?.code) && void load());

async function subscribe() {
  const { session } = state;
  clearTimeout(resubscription);
  isSubscribed = false;
  socket?.loading();
  const request = await session?.subscribe(last || undefined);
  if (request && session === state.session) socket?.send({ id: 'events', ...request });
}

/** @param {any} message */
function take(message) {
  if (message.event) return takeEvent(message.event);
  if (message.id !== 'events') return;
  const { code, data } = message.error ?? {};
  if (message.status === 200 || code === SUBSCRIBED) {
    [isSubscribed, refusals] = [true, 0];
    // The exchange replays the events behind the last one, so nothing is missing.
    if (last && known >= 0) socket?.loading()?.();
    else void load();
    return;
  }
  if (code === -1130 && last) return ((last = ''), void subscribe());
  if (message.status === 401) void load();
  if (code === -1021) void setClock();
  // The socket lives, so no other one would subscribe again.
  const retryAfter = data?.retryAfter ? Math.max(0, (data.retryAfter - data.serverTime) / 1000) : 0;
  resubscription = setTimeout(subscribe, backoff(1000, (refusals += 1), retryAfter));
}

/** Loads the whole account again. */
export const load = reloader(async () => {
  const { session } = state;
  const onloaded = socket?.loading();
  known = -1;
  // The subscription of the next socket loads the account.
  if (!onloaded) return;
  // Without a subscription, the data is out of date as soon as it is read.
  const isFollowed = isSubscribed;
  held = [];
  try {
    const [account, orders, fees] = await Promise.all(
      ['/api/v3/account', '/api/v3/openOrders', '/sapi/v1/asset/tradeFee'].map((path) => query(path)),
    );
    if (session !== state.session) return;
    state.balances = new Map(
      account.body.balances.map((/** @type {any} */ one) => [
        one.asset,
        { free: units(one.free), locked: units(one.locked) },
      ]),
    );
    state.hasBalances = true;
    state.ownFees = feesOf(fees.body);
    state.orders = new Map(orders.body.map(orderOf).map((/** @type {any} */ order) => [order.id, order]));
    // What both reflect; applying an event once more changes nothing.
    known = Math.min(...[account, orders].map(({ headers }) => Number(headers.get('X-Castle-Index') ?? 0)));
    for (const event of held) takeEvent(event);
    held = [];
    if (isFollowed) onloaded();
    mark('account', 'balances', 'orders');
  } catch (error) {
    if (!session || session !== state.session) return;
    if (!(error instanceof Refused && error.status === 401)) throw error;
    leave();
    state.ended = session.kind;
  }
});

/** @param {any} event */
function takeEvent(event) {
  if (event.e === 'eventStreamTerminated') return void subscribe();
  if (known < 0) return void held.push(event);
  if (event.sequence) {
    last = event.sequence;
    if (Number(event.sequence.split('-')[0]) <= known) return;
  }
  if (event.e === 'executionReport') takeReport(event);
  else if (event.e === 'outboundAccountPosition') {
    for (const one of event.B) state.balances.set(one.a, { free: units(one.f), locked: units(one.l) });
    mark('balances');
  } else if (event.e === 'listStatus') {
    state.sent.delete(event.C);
    mark('orders');
  } else if (event.e === 'balanceUpdate' || event.e === 'externalLockUpdate') {
    mark('funds');
  }
}

/** @param {any} report */
function takeReport(report) {
  const order = reportedOrder(report);
  const before = state.orders.get(order.id);
  state.sent.delete(order.client);
  if (isOpen(order)) state.orders.set(order.id, order);
  else state.orders.delete(order.id);
  for (const listener of listeners) listener(order, before);
  mark('orders', 'history');
}
