// watch: asks the admin port again and again, and puts into the state what it says.
//
// Invariant: one question of each kind at a time; what is shown stays, with its age, while nobody answers.
// Not here: the port itself (api), elements.

import { words } from '../text/operator.js';
import { Refused, hasToken, lines, metrics, read, sentence, setToken, write } from './api.js';
import { store } from './state.js';

const { state, mark } = store;
const RECORDS = 200;

/**
 * Asks for a list; a refusal is kept in place of it.
 * @param {string} name @param {string} topic @param {() => Promise<void>} ask
 */
async function keep(name, topic, ask) {
  try {
    await ask();
    if (state.reasons[name]) {
      delete state.reasons[name];
      mark('reasons');
    }
    mark(topic);
  } catch (error) {
    if (!(error instanceof Refused)) throw error;
    if (error.status === 401) return leave();
    const reason = error.status === 404 ? words.missing : sentence(error.message);
    if (error.status === 0 || state.reasons[name] === reason) return;
    state.reasons[name] = reason;
    mark('reasons');
  }
}

async function nodes() {
  try {
    state.nodes = await read('nodes');
    state.silentSince = 0;
    if (state.nodes?.demo) state.count = await read('demo');
  } catch (error) {
    if (!(error instanceof Refused)) throw error;
    if (error.status === 401) return leave();
    state.silentSince ||= Date.now();
  }
  mark('nodes');
}

export const figures = () =>
  keep('figures', 'figures', async () => void (state.figures = (await read('figures')).figures));
export const withdrawals = () =>
  keep('withdrawals', 'withdrawals', async () => {
    /** @type {import('./state.js').Withdrawal[]} */
    const found = (await read('withdrawals?state=requested&limit=100')).withdrawals;
    state.withdrawals = found.sort((a, b) => a.requestedAt - b.requestedAt);
  });
export const markets = () =>
  keep('markets', 'markets', async () => void (state.markets = (await read('symbols')).symbols));
export const records = () =>
  keep('audit', 'audit', async () => void (state.records = (await lines(`audit?last=${RECORDS}`)).reverse()));
export const people = () =>
  keep('people', 'people', async () => void (state.people = (await read('people?roles=yes&limit=200')).people));

const UNDERWAY = ['approved', 'sending', 'sent'];
export const payments = () =>
  keep('payments', 'payments', async () => {
    const found = await Promise.all(UNDERWAY.map((name) => read(`withdrawals?state=${name}&limit=100`)));
    state.payments = found.flatMap((one) => one.withdrawals);
  });
export const deposits = () =>
  keep('deposits', 'deposits', async () => void (state.deposits = (await read('deposits?state=pending')).deposits));
export const holdings = () =>
  keep('holdings', 'holdings', async () => void (state.holdings = (await read('custody/holdings')).holdings));
export const reversals = () =>
  keep('reversals', 'reversals', async () => void (state.reversals = (await read('custody/reversals')).reversals));
export const networks = () =>
  keep('networks', 'networks', async () => void (state.networks = (await read('networks')).networks));
export const proposals = () =>
  keep('proposals', 'proposals', async () => void (state.proposals = (await read('proposals')).proposals));
export const notice = () => keep('notice', 'notice', async () => void (state.notice = (await read('notice')).notice));
const backups = () =>
  keep('backups', 'backups', async () => {
    const line = (await metrics()).match(/^castle_snapshot_saved_time_seconds ([\d.]+)/m);
    state.savedAt = Number(line?.[1] ?? 0);
  });

/** @param {string} query */
export const orders = (query) =>
  keep('orders', 'orders', async () => void (state.orders = (await read(`orders?limit=200&${query}`)).orders));

/** @type {(() => Promise<void>)[]} */
const SLOW = [
  ...[figures, withdrawals, markets, records, people],
  ...[payments, deposits, holdings, reversals, networks, proposals, notice, backups],
];

/**
 * Runs `ask` again and again while somebody is logged in.
 * @param {number} pause @param {() => Promise<unknown>} ask
 */
async function repeat(pause, ask) {
  while (hasToken()) {
    if (!document.hidden) await ask().catch(reportError);
    await new Promise((resolve) => setTimeout(resolve, pause));
  }
}

/** @param {string} token @param {string} who */
export function enter(token, who) {
  setToken(token);
  state.isIn = true;
  state.who = who;
  mark('session');
  void repeat(1000, nodes);
  void repeat(5000, () => Promise.all(SLOW.map((ask) => ask())));
}

/** Ends a person's login on every node; the admin token has none. */
export async function logOut() {
  if (state.who) await write('logout').catch(() => undefined);
  leave();
}

/** Forgets the token and all that was shown. */
export function leave() {
  setToken('');
  location.reload();
}
