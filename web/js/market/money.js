// money: what came into an account and left it, the addresses that it may leave to, and on which terms.
//
// A withdrawal has its key before it is asked for, and keeps it: however often it is sent, it is made once.
// Not here: balances (market/account), elements.

import { createStore } from '../core/store.js';
import { floor, units } from '../core/decimal.js';
import { call } from '../net/person.js';
import { query } from './account.js';
import { store } from './state.js';

/**
 * @typedef {{ asset: string, network: string, isDefault: boolean, takesDeposits: boolean, takesWithdrawals: boolean,
 *   fee: bigint, min: bigint, max: bigint, step: bigint, confirmations: number, depositMin: bigint, needsTag: boolean,
 *   takesTag: boolean, allowance: bigint, left: bigint }} Network `max` 0: none; `left`: of the `allowance` of 24 hours
 * @typedef {{ number: number, asset: string, network: string, address: string, tag: string, label: string,
 *   usableFrom: number }} Payee times are microseconds
 * @typedef {{ id: string, isOut: boolean, time: number, asset: string, amount: bigint, network: string,
 *   address: string, txId: string, state: string, confirmations: number, needed: number }} Movement `time` is
 *   milliseconds
 */

const nothing = () => ({
  me: /** @type {any} the response of `GET me` */ ({ factor: true }),
  /**
   * Unknown at first.
   * @type {Network[] | undefined}
   */
  networks: undefined,
  payees: /** @type {Payee[]} */ ([]),
  /** Whether `movements` were fetched. */
  isKnown: false,
  /** Newest first. */
  movements: /** @type {Movement[]} */ ([]),
  /**
   * Older movements begin before these moments.
   * @type {{ deposits: number | null, withdrawals: number | null }}
   */
  next: { deposits: null, withdrawals: null },
});

/** Topics: terms, movements. */
export const money = createStore(nothing());

/** @type {import('../net/signer.js').Session | undefined} */
let owner;
// Who logs in next on the same page sees nothing of who was there before.
store.on(['account'], () => {
  if (owner === store.state.session) return;
  owner = store.state.session;
  Object.assign(money.state, nothing());
  money.mark('terms', 'movements');
});

/** Ways that are known. */
export const networks = () => money.state.networks ?? [];
/**
 * Returns the operator's display name for a network, or its code.
 * @param {string} code
 */
export const networkName = (code) => store.state.about.networkNames[code] ?? code;
const isPerson = () => store.state.session?.kind === 'person';

/** Counts the questions: an answer that was overtaken is left out. */
const asked = { terms: 0, movements: 0 };

/** Asks for networks, addresses, and what holds withdrawals back. */
export async function fetchTerms() {
  const { session } = store.state;
  if (!isPerson()) return;
  const number = ++asked.terms;
  const [me, answer, { payees }] = await Promise.all(['me', 'networks', 'payees'].map((path) => call('GET', path)));
  if (session !== store.state.session || number !== asked.terms) return;
  money.state.me = me;
  money.state.payees = payees;
  money.state.networks = answer.networks.map((/** @type {any} */ one) => ({
    asset: one.asset,
    network: one.network,
    isDefault: one.default,
    takesDeposits: one.deposits,
    takesWithdrawals: one.withdrawals,
    fee: units(one.fee),
    min: units(one.min),
    max: units(one.max),
    step: units(one.step),
    confirmations: one.confirmations,
    depositMin: units(one.depositMin),
    needsTag: one.needsTag,
    takesTag: one.needsTag || one.tagPattern !== '',
    allowance: units(one.allowance),
    left: units(one.left),
  }));
  money.mark('terms');
}

// MARK: Movements

/**
 * What programs read as a number.
 * @type {Record<string, Record<number, string>>}
 */
const STATES = {
  deposits: { 0: 'pending', 1: 'credited', 6: 'credited' },
  withdrawals: { 1: 'cancelled', 2: 'requested', 3: 'rejected', 4: 'sent', 5: 'failed', 6: 'confirmed' },
};

/** @param {any} one @param {boolean} isOut @returns {Movement} */
const movementOf = (one, isOut) => ({
  id: one.id,
  isOut,
  time: one.time / 1000,
  asset: one.asset,
  amount: units(one.amount),
  network: one.network,
  address: one.address,
  txId: one.txId,
  state: one.state,
  confirmations: one.confirmations ?? 0,
  needed: one.needed ?? 0,
});

/** As an API key sees them: Binance's forms. @returns {Promise<Movement[]>} */
async function movementsOfKey() {
  const [deposits, withdrawals] = await Promise.all([
    query('/sapi/v1/capital/deposit/hisrec'),
    query('/sapi/v1/capital/withdraw/history'),
  ]);
  /** @param {any} one @param {boolean} isOut */
  const read = (one, isOut) => {
    const time = isOut ? Date.parse(`${String(one.applyTime).replace(' ', 'T')}Z`) : one.insertTime;
    const state = STATES[isOut ? 'withdrawals' : 'deposits'][one.status] ?? '';
    const amount = String(one.amount);
    return movementOf({ ...one, time: time * 1000, asset: one.coin, amount, state, txId: one.txId ?? '' }, isOut);
  };
  return [
    ...deposits.body.map((/** @type {any} */ one) => read(one, false)),
    ...withdrawals.body.map((/** @type {any} */ one) => read(one, true)),
  ];
}

/**
 * Asks for what came and went, the newest first.
 * @param {boolean} [isMore] older ones, behind those that are there
 */
export async function fetchMovements(isMore = false) {
  const { session } = store.state;
  if (!session) return;
  const number = ++asked.movements;
  const { movements } = money.state;
  const next = { ...money.state.next };
  let found;
  if (isPerson()) {
    const pages = await Promise.all(
      /** @type {const} */ (['deposits', 'withdrawals']).map(async (kind) => {
        if (isMore && next[kind] === null) return [];
        const page = await call('GET', isMore ? `${kind}?before=${next[kind]}` : kind);
        next[kind] = page.next;
        return page[kind].map((/** @type {any} */ one) => movementOf(one, kind === 'withdrawals'));
      }),
    );
    found = pages.flat();
  } else {
    found = await movementsOfKey();
  }
  if (session !== store.state.session || number !== asked.movements) return;
  // A refresh reads only the first pages, so it keeps the older ones.
  const key = (/** @type {Movement} */ one) => `${one.isOut} ${one.id}`;
  const all = new Map([...movements, ...found].map((one) => [key(one), one]));
  if (isMore || all.size === found.length) money.state.next = next;
  money.state.movements = [...all.values()].sort((a, b) => b.time - a.time);
  money.state.isKnown = true;
  money.mark('movements');
}

/** @param {Movement} one */
export const canCancel = (one) => isPerson() && one.isOut && ['requested', 'approved'].includes(one.state);

/** @param {string} id */
export const cancelWithdrawal = (id) => call('DELETE', `withdrawals/${encodeURIComponent(id)}`);

// MARK: Withdrawing

/**
 * What a withdrawal comes to, and the first rule that it breaks.
 * @param {Network} terms @param {bigint | undefined} amount what leaves the balance @param {bigint} free
 * @returns {{ arrives: bigint, fault?: string, value: bigint }}
 */
export function reckon(terms, amount, free) {
  const arrives = amount && amount > terms.fee ? amount - terms.fee : 0n;
  /** @param {string} fault @param {bigint} [value] */
  const wrong = (fault, value = 0n) => ({ arrives, fault, value });
  if (!amount) return wrong('missing');
  if (amount < terms.min) return wrong('least', terms.min);
  if (terms.max && amount > terms.max) return wrong('most', terms.max);
  if (amount % (terms.step || 1n)) return wrong('step', terms.step);
  if (!arrives) return wrong('fee');
  if (amount > free) return wrong('balance', free);
  if (amount > terms.left) return wrong('left', terms.left);
  return { arrives, value: 0n };
}

/**
 * The most that can be withdrawn now.
 * @param {Network} terms @param {bigint} free
 */
export function most(terms, free) {
  const limits = [free, terms.left, ...(terms.max ? [terms.max] : [])];
  return floor(
    limits.reduce((least, one) => (one < least ? one : least)),
    terms.step,
  );
}
