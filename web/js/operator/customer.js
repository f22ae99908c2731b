// customer: one customer's page: status, balances, orders, funds, keys, sessions and audit records.
// Not here: finding a customer (customers), the actions (customer-actions).

import { joinedPages, save } from '../core/csv.js';
import { text, units } from '../core/decimal.js';
import { el } from '../core/dom.js';
import { desk } from '../text/operator-desk.js';
import { words } from '../text/operator.js';
import { needs } from './access.js';
import { read, readAnswer, write } from './api.js';
import { correctAction } from './corrections.js';
import { endSessions, revoke, tools } from './customer-actions.js';
import { stateOf } from './customers.js';
import { depositState } from './deposits.js';
import { confirm, prepare } from './forms.js';
import { byOffset, card, group, list } from './list.js';
import { openOrders, orderHistory, trades } from './orders.js';
import { action, badge, brief, customer, facts, number, sum, untrusted, when, whole } from './parts.js';
import { tabs } from './tabs.js';
import { standing } from './tiers.js';
import { records } from './trail.js';
import { gross } from './withdrawals.js';

const w = desk.customer;
const ROWS = 10;

/** @typedef {import('./customers.js').Customer} Customer */

/** @param {any[] | undefined} items @param {(item: any) => [string, Node]} line */
const linesOf = (items = [], line) => items.map(line);

/** @param {Customer & { addresses: any[] }} one @param {any} person @param {any} profile @param {any[]} debts */
function status(one, person, profile, debts) {
  const factor = person?.factorEnds
    ? w.factorEnds(when(person.factorEnds))
    : person?.factor
      ? w.on(person.passkeys)
      : w.off;
  return facts([
    [w.status, stateOf(one)],
    ...linesOf(debts, (debt) => [w.debt, badge(w.owes(sum(debt)))]),
    ...linesOf(person?.locks, (lock) => [w.lockedBy, untrusted(w.lock(lock, when(lock.time)))]),
    one.email && [w.email, untrusted(profile?.name ?? one.email)],
    ...linesOf(profile?.formerNames, ({ name, until }) => [w.formerEmail(when(until)), untrusted(name)]),
    profile && [w.name, untrusted(profile.calledName || words.none)],
    one.parent && [w.parent, customer(one.parent)],
    [w.id, String(one.accountId)],
    [w.created, when(one.createdAt)],
    person && [w.level, person.levelEnds ? w.until(person.level, when(person.levelEnds)) : String(person.level)],
    person && [w.factor, factor],
    person?.watched && [w.withdrawals, badge(w.watched)],
    person?.heldUntil > Date.now() * 1000 && [w.hold, badge(w.heldUntil(when(person.heldUntil)))],
    ...linesOf(one.addresses, ({ network, address, tag }) => [
      w.address(network),
      el('span', {}, whole(address), tag && w.tag(tag)),
    ]),
  ]);
}

/**
 * Downloads every change of the account's balances, including trades and fees.
 * @param {string} name the account, as it is written in a URL
 */
async function saveStatement(name) {
  const table = await joinedPages('from=0', (query) => readAnswer(`accounts/${name}/statement?${query}`));
  save(`statement-${decodeURIComponent(name)}.csv`, table);
}

/** @param {string} name the account, as it is written in a URL */
function fundsHistory(name) {
  const account = decodeURIComponent(name);
  /** @param {'deposits' | 'withdrawals'} kind @returns {(before: any) => Promise<{ items: any[], next: unknown }>} */
  const load = (kind) => async (before) => {
    const page = await read(`customers/${name}/${kind}`, { before, limit: ROWS });
    return { items: page[kind], next: page.next };
  };
  const withdrawals = list({
    ...w.withdrawalList,
    name: 'sent',
    load: load('withdrawals'),
    cells: (one) => [
      when(one.requestedAt),
      gross(one),
      one.network || words.none,
      whole(one.address),
      brief(one.txId || words.none),
      badge(desk.withdrawalStates[one.state] ?? one.state, one.state === 'requested'),
    ],
  });
  const deposits = list({
    ...w.depositList,
    name: 'received',
    load: load('deposits'),
    cells: (one) => [when(one.seenAt), sum(one), one.network, whole(one.txId), depositState(one)],
  });
  const movements = list({
    ...w.movementList,
    name: 'movements',
    tools: action(w.statement, () => prepare(() => saveStatement(name))),
    /** @returns {Promise<{ items: any[], next: unknown }>} */
    async load(before) {
      const { transfers, next } = await read(`accounts/${name}/transfers`, { before, limit: ROWS });
      return { items: transfers.reverse(), next };
    },
    cells: (one) => [when(one.time), sum(one), w.cause(one), brief(one.id), correctAction(one, account)],
  });
  const payees = list({
    ...w.payeeList,
    name: 'payees',
    /** @returns {Promise<{ items: any[] }>} */
    load: async () => ({ items: (await read(`customers/${name}/payees`)).payees }),
    cells: (one) => [
      when(one.addedAt),
      one.asset,
      one.network,
      whole(one.address),
      one.tag || words.none,
      when(one.usableFrom),
    ],
  });
  return { withdrawals, deposits, movements, payees };
}

/**
 * Shares one request between the panels that are refreshed together.
 * @template T
 * @param {() => Promise<T>} load
 */
function shared(load) {
  /** @type {Promise<T> | undefined} */
  let running;
  return () => (running ??= load().finally(() => (running = undefined)));
}

/** @param {string} name the account, as it is written in a URL @param {string} [tab] */
export function customerPage(name, tab) {
  /**
   * The personal data, once the operator has asked for it.
   * @type {any}
   */
  let profile;
  const owner = shared(async () => {
    const one = await read(`customers/${name}`);
    const [person, { debts }] = await Promise.all([
      one.person && read(`people/${one.person}`),
      read('debts', { account: one.account }),
    ]);
    return { one, person, profile, debts };
  });
  /** @param {Customer} one */
  const reveal = (one) =>
    confirm({
      title: `${w.reveal}: ${one.account}`,
      text: w.revealText,
      yes: w.reveal,
      change: async () => (profile = await write(`people/${one.person}/profile`)),
    });
  const title = el('h1', {}, name);
  const summary = card({
    title: w.title,
    name: 'customer',
    load: owner,
    show({ one, person, profile, debts }) {
      title.textContent = one.account;
      return [status(one, person, profile, debts)];
    },
    tools: ({ one, person, profile }) => tools(one, person, profile ? undefined : () => reveal(one)),
  });
  const balances = list({
    ...w.balanceList,
    name: 'balances',
    /** @returns {Promise<{ items: any[] }>} */
    load: async () => ({ items: (await read(`accounts/${name}`, { limit: 1 })).balances }),
    cells: ({ asset, free, locked }) => [asset, number(free), number(locked), text(units(free) + units(locked))],
  });
  const keys = list({
    ...w.keyList,
    name: 'keys',
    load: byOffset(`accounts/${name}`, 'keys', { limit: ROWS }),
    cells: (key) => [
      `${key.apiKey.slice(0, 8)}…`,
      untrusted(key.label || words.none),
      ['read', ...key.permissions].join(', '),
      key.addresses.join(', ') || w.anyAddress,
      when(key.createdAt),
      key.until ? when(key.until) : w.noExpiry,
      key.revoked
        ? el('span', { class: 'soft' }, w.revoked)
        : needs(
            action(w.revoke, () => revoke(key.apiKey), true),
            'revokeKey',
          ),
    ],
  });
  const logOut = action(w.endSessions, async () => endSessions((await owner()).one), true);
  const sessions = list({
    ...w.sessionList,
    name: 'sessions',
    tools: needs(logOut, 'endCustomerSessions'),
    async load() {
      const { person, profile } = await owner();
      /** @type {any[]} */
      const all = person?.sessions ?? [];
      logOut.hidden = all.length === 0;
      /** @param {any} one */
      const device = (one) => profile?.sessions.find((/** @type {any} */ known) => known.session === one.session);
      return { items: all.map((one) => ({ ...device(one), ...one })) };
    },
    cells: (one) => [when(one.openedAt), when(one.usedAt), one.address ?? w.hidden, untrusted(one.program ?? w.hidden)],
  });
  const { withdrawals, deposits, movements, payees } = fundsHistory(name);
  const audit = records(w.audit, () => ({ user: name }), ROWS);
  return group(
    'page',
    el('div', { class: 'crumbs' }, el('a', { href: '#customers' }, words.pages.customers), '/', title),
    summary,
    tabs(`#customers/${name}`, tab, [
      { name: 'balances', label: w.tabs.balances, part: group('pair', balances, movements) },
      {
        name: 'trading',
        label: w.tabs.trading,
        part: group('page', openOrders(name), orderHistory(name), trades(name), standing(name)),
      },
      { name: 'funding', label: w.tabs.funding, part: group('page', withdrawals, deposits, payees) },
      { name: 'access', label: w.tabs.access, part: group('page', keys, sessions) },
      { name: 'audit', label: w.tabs.audit, part: audit, privilege: 'viewAudit' },
    ]),
  );
}
