// watch: polls the admin port for the state that several pages share, and starts and ends the login.
//
// Invariant: data stays on the screen while the node does not respond.
// Not here: requests (api), the lists of single pages (list).

import { words } from '../text/operator.js';
import { can } from './access.js';
import { Refused, dropTicket, endLogin, hasTicket, isIdle, metrics, read, sentence } from './api.js';
import { store } from './state.js';

const { state, mark } = store;
const WHO = 'castle.operator';

/**
 * Runs a request, and keeps the reason if it is rejected.
 * @param {string} name the topic to mark @param {() => Promise<unknown>} ask
 */
async function keep(name, ask) {
  try {
    await ask();
    state.loaded.add(name);
    if (state.reasons[name]) {
      delete state.reasons[name];
      mark('reasons');
    }
    mark(name);
  } catch (error) {
    if (!(error instanceof Refused)) throw error;
    if (error.status === 401) return;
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
    if (error.status === 401) return expire();
    state.silentSince ||= Date.now();
  }
  mark('nodes');
}

export const figures = () => keep('figures', async () => (state.figures = (await read('figures')).figures));
export const markets = () => keep('markets', async () => (state.markets = (await read('symbols')).symbols));
export const notice = () => keep('notice', async () => (state.notice = (await read('notice')).notice));
export const people = () => keep('people', async () => (state.people = (await read('people?roles=yes')).people));
export const backups = () =>
  keep('backups', async () => {
    const line = (await metrics()).match(/^castle_snapshot_saved_time_seconds ([\d.]+)/m);
    state.savedAt = Number(line?.[1] ?? 0);
  });

/** Reads who is logged in. The admin token's privileges change with the policy. */
export const caller = () =>
  keep('access', async () => {
    const { person, privileges } = await read('whoami');
    Object.assign(state, { person, privileges });
  });

/** Reads the proposals and the lengths of the queues, for the badges. */
export const queues = () =>
  can('viewCustomers') &&
  Promise.all([
    keep('proposals', async () => (state.proposals = (await read('proposals')).proposals)),
    keep('queues', async () => (state.signUps = (await read('customers?state=pending&limit=1')).total)),
    keep('queues', async () => (state.withdrawals = (await read('withdrawals/queue?limit=1')).total)),
    keep('queues', async () => (state.held = (await read('deposits/queue?review=held&limit=1')).total)),
    keep('queues', async () => (state.unassigned = (await read('unassigned?limit=1')).total)),
    keep('queues', async () => (state.debts = (await read('debts?limit=1')).total)),
  ]);

/**
 * Runs `ask` again and again while an operator is logged in and the tab is visible.
 * @param {number} pause @param {() => Promise<unknown>} ask
 */
export async function repeat(pause, ask) {
  for (;;) {
    await new Promise((resolve) => setTimeout(resolve, pause));
    if (state.isIn && !document.hidden) await ask().catch(reportError);
  }
}
void repeat(1000, nodes);

/**
 * Shows the console to the holder of the ticket.
 * @param {string} who the operator's name; empty for the admin token
 */
export async function enter(who) {
  sessionStorage.setItem(WHO, who);
  // Another operator must not see the pages or the unfinished forms of the previous one.
  if (state.isExpired && who !== state.who) return location.reload();
  // Without a quorum the answer takes seconds, and the nodes' health must not wait for it.
  await Promise.race([caller(), new Promise((resolve) => setTimeout(resolve, 1000))]);
  if (!hasTicket()) return;
  Object.assign(state, { isIn: true, isExpired: false, who });
  mark('session');
  void nodes();
}

/** Continues the login of this tab after a reload. The first request ends it if it has expired. */
export async function resume() {
  state.who = sessionStorage.getItem(WHO) ?? '';
  endIfIdle();
  await enter(state.who);
}

function expire() {
  dropTicket();
  Object.assign(state, { isIn: false, isExpired: true });
  mark('session');
}

function endIfIdle() {
  if (!isIdle()) return;
  // The request takes the ticket before it is dropped. The admin token has no session that would expire by itself.
  endLogin(!!state.who).catch(() => {});
  expire();
}
setInterval(endIfIdle, 1000);

/** Forgets the login and everything that was shown. The cookie is useless without the ticket's key. */
export function leave() {
  dropTicket();
  sessionStorage.removeItem(WHO);
  location.reload();
}
