// money: what came into an account and left it, the addresses that it may leave to, and on which terms.
//
// Not here: balances (market/account), elements.

import { createStore } from '../core/store.js';
import { floor, units } from '../core/decimal.js';
import { reloader } from '../net/cluster.js';
import { call } from '../net/person.js';
import { query } from './account.js';
import { store } from './state.js';
import { plainLabel } from './uri.js';

/**
 * @typedef {{ asset: string, network: string, isDefault: boolean, takesDeposits: boolean, takesWithdrawals: boolean,
 *   fee: bigint, min: bigint, max: bigint, step: bigint, confirmations: number, depositMin: bigint, needsTag: boolean,
 *   takesTag: boolean, isEthereum: boolean, isBank: boolean, allowance: bigint, left: bigint }} Network
 *   `max` 0: none; `left`: of the `allowance` of 24 hours
 * @typedef {{ number: number, asset: string, network: string, address: string, tag: string, label: string,
 *   holder?: string, usableFrom: number }} Payee times are microseconds
 * @typedef {'deposits' | 'withdrawals' | 'transfers'} Kind
 * @typedef {{ id: string, isOut: boolean, time: number, asset: string, amount: bigint, network: string,
 *   address: string, txId: string, state: string, confirmations: number, needed: number,
 *   isTransfer?: boolean, isCancellable?: boolean, corrects?: string }} Movement `time` is milliseconds. A transfer
 *   is to or from another account. `corrects` is the record that a correction refers to.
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
   * The cursor of each kind's older movements, if it has any.
   * @type {Record<Kind, number | string | null>}
   */
  next: { deposits: null, withdrawals: null, transfers: null },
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
 * Returns the operator's display name for a network. The default is its code, or Binance's name for Ethereum.
 * @param {string} code
 */
export const networkName = (code) =>
  store.state.about.networkNames[code] ?? (code === 'ETH' && isEthereum(code) ? 'Ethereum (ERC20)' : code);
/**
 * Returns whether a network has Ethereum addresses, which many other chains share.
 * @param {string} code
 */
export const isEthereum = (code) => networks().some((one) => one.network === code && one.isEthereum);
const isPerson = () => store.state.session?.kind === 'person';

/** Asks for networks, addresses, and what holds withdrawals back. */
export const fetchTerms = reloader(async () => {
  const { session } = store.state;
  if (!isPerson()) return;
  const [me, answer, { payees }] = await Promise.all(['me', 'networks', 'payees'].map((path) => call('GET', path)));
  if (session !== store.state.session) return;
  money.state.me = me;
  money.state.payees = payees.map((/** @type {Payee} */ one) => ({ ...one, label: plainLabel(one.label) }));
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
    isEthereum: /eip-?55/.test(one.addressFormat),
    isBank: one.addressFormat === 'iban',
    allowance: units(one.allowance),
    left: units(one.left),
  }));
  money.mark('terms');
});

// MARK: Movements

/**
 * What programs read as a number.
 * @type {Record<string, Record<number, string>>}
 */
const STATES = {
  deposits: { 0: 'pending', 1: 'credited', 6: 'credited' },
  withdrawals: { 1: 'cancelled', 2: 'requested', 3: 'rejected', 4: 'sent', 5: 'failed', 6: 'confirmed' },
};

/**
 * The states of bank transfers.
 * @type {Record<string, Record<string, string>>}
 */
const FIAT_STATES = {
  deposits: { Processing: 'pending', Successful: 'credited' },
  withdrawals: { Processing: 'sent', Successful: 'confirmed', Failed: 'failed' },
};

/** @param {any} one @param {boolean} isOut @returns {Movement} */
const movementOf = (one, isOut) => ({
  id: one.id,
  isOut,
  time: one.time / 1000,
  asset: one.asset,
  amount: units(one.amount),
  network: one.network,
  address: one.address ?? '',
  txId: one.txId ?? '',
  state: one.state === 'held' && one.levelNeeded ? 'unverified' : one.state,
  confirmations: one.confirmations ?? 0,
  needed: one.needed ?? 0,
  isCancellable: one.cancellable,
  corrects: one.corrects,
});

/**
 * Returns the deposits or withdrawals that an API key sees, in Binance's form.
 * @param {'deposits' | 'withdrawals'} kind
 */
async function pageOfKey(kind) {
  const isOut = kind === 'withdrawals';
  const [coins, fiat] = await Promise.all([
    query(isOut ? '/sapi/v1/capital/withdraw/history' : '/sapi/v1/capital/deposit/hisrec'),
    query('/sapi/v1/fiat/orders', { transactionType: isOut ? '1' : '0', rows: '500' }),
  ]);
  /** @type {Movement[]} */
  const found = coins.body.map((/** @type {any} */ one) => {
    const time = isOut ? Date.parse(`${String(one.applyTime).replace(' ', 'T')}Z`) : one.insertTime;
    const [state, amount] = [STATES[kind][one.status] ?? '', String(one.amount)];
    return movementOf({ ...one, time: time * 1000, asset: one.coin, amount, state }, isOut);
  });
  for (const { orderNo: id, createTime, fiatCurrency: asset, amount, method: network, status } of fiat.body.data) {
    const state = FIAT_STATES[kind][status] ?? '';
    found.push(movementOf({ id, time: createTime * 1000, asset, amount, network, state }, isOut));
  }
  return { found: found.sort((a, b) => b.time - a.time), next: null };
}

/**
 * @param {Kind} kind @param {number | string | null} before
 * @returns {Promise<{ found: Movement[], next: number | string | null }>}
 */
async function page(kind, before) {
  if (kind === 'transfers') {
    const { body } = await query('/castle/v1/transfers', { limit: '50', ...(before ? { before: `${before}` } : {}) });
    const found = body.transfers.map((/** @type {any} */ { id, asset, amount, time }) => {
      const one = { id, asset, amount: amount.replace('-', ''), time: time * 1000, network: '', state: 'confirmed' };
      return { ...movementOf(one, amount.startsWith('-')), isTransfer: true };
    });
    return { found, next: body.next };
  }
  if (!isPerson()) return pageOfKey(kind);
  const body = await call('GET', before ? `${kind}?before=${before}` : kind);
  const isOut = kind === 'withdrawals';
  return { found: body[kind].map((/** @type {any} */ one) => movementOf(one, isOut)), next: body.next };
}

/**
 * Deposits, withdrawals, transfers and corrections have separate ids.
 * @param {Movement} one
 */
export const keyOf = (one) => `${one.isTransfer ? 'transfer' : one.isOut} ${one.id} ${one.corrects ?? ''}`;

/**
 * Returns a function that loads a page of each kind, and adds it to the movements.
 * @param {Kind[]} kinds @param {boolean} isOlder whether to load the pages behind those that are there
 */
const loader = (kinds, isOlder) =>
  reloader(async () => {
    const { session } = store.state;
    const { next } = money.state;
    const wanted = kinds.filter((kind) => session && (!isOlder || next[kind]));
    const pages = await Promise.all(wanted.map((kind) => page(kind, isOlder ? next[kind] : null)));
    if (!session || session !== store.state.session) return;
    const all = new Map(money.state.movements.map((one) => [keyOf(one), one]));
    pages.forEach(({ found, next: cursor }, at) => {
      // A first page that overlaps the known movements leaves the cursor behind the older pages.
      if (isOlder || !found.some((one) => all.has(keyOf(one)))) next[wanted[at]] = cursor;
      for (const one of found) all.set(keyOf(one), one);
    });
    money.state.movements = [...all.values()].sort((a, b) => b.time - a.time);
    money.state.isKnown ||= kinds.includes('transfers');
    money.mark('movements');
  });

export const fetchMovements = loader(['deposits', 'withdrawals', 'transfers'], false);
export const fetchOlderMovements = loader(['deposits', 'withdrawals', 'transfers'], true);
/** For polling. Transfers have no progress, and reading them would extend the session. */
export const fetchProgress = loader(['deposits', 'withdrawals'], false);

/** @param {Movement} one */
export const canCancel = (one) => one.isCancellable === true;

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
