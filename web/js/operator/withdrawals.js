// withdrawals: the review of withdrawals, and the approved ones that are not confirmed yet.
// Not here: a customer's past withdrawals (customer).

import { plain, units } from '../core/decimal.js';
import { el } from '../core/dom.js';
import { bank } from '../text/operator-bank.js';
import { desk } from '../text/operator-desk.js';
import { words } from '../text/operator.js';
import { can, needs } from './access.js';
import { read, write } from './api.js';
import { stateOf } from './customers.js';
import { NOTE, confirm } from './forms.js';
import { PAGE, byOffset, card, group, list } from './list.js';
import {
  action,
  actions,
  badge,
  brief,
  button,
  customer,
  facts,
  number,
  sum,
  untrusted,
  when,
  whole,
} from './parts.js';
import { nameOf, proposalMark } from './proposals.js';
import { store } from './state.js';
import { records } from './trail.js';
import * as watch from './watch.js';

const w = words.withdrawals;
const r = desk.review;

/**
 * @typedef {{ id: string, state: string, account: string, accountId: number, asset: string, amount: string,
 *   fee: string, network: string, address: string, tag: string, txId: string, requestedAt: number, agreed: number,
 *   needed: number, approvers?: number[], causes: string[], review: string, reason: string, bank?: boolean,
 *   holder?: string, connector?: number, restoreHold?: boolean }} Withdrawal `needed` counts approvals
 */

/** @param {Withdrawal} one @returns {string[][]} a label and an explanation for each cause of the review */
export const causesOf = (one) => [
  ...(one.review === 'screening' ? [r.causes.screening] : []),
  ...(one.reason ? [[r.flagged, desk.holdReason(one.reason)]] : []),
  ...one.causes.map((cause) => r.causes[cause] ?? [cause, cause]),
];

/**
 * Returns the amount that leaves the account, as the customer entered it.
 * @param {Withdrawal} one
 */
export const gross = ({ amount, fee, asset }) => sum({ amount: plain(units(amount) + units(fee)), asset });

/** @param {Withdrawal} one */
const approvals = ({ agreed, needed, approvers = [] }) =>
  w.agreed(agreed, needed) + (agreed ? r.by(approvers.map(nameOf)) : '');

/** @param {Withdrawal} one */
const details = (one) =>
  facts([
    [r.customer, customer(one.account, one.accountId)],
    [r.amount, el('strong', {}, gross(one))],
    [r.fee, `${number(one.fee)} ${one.asset}`],
    [r.arrives, sum(one)],
    one.network && [r.network, one.network],
    [r.address, whole(one.address)],
    one.holder && [bank.holder, untrusted(one.holder)],
    one.tag && [r.tag, whole(one.tag)],
    [r.requested, when(one.requestedAt)],
    one.needed > 1 && [r.approvals, approvals(one)],
  ]);

/** @param {Withdrawal} one */
function reject(one) {
  confirm({
    title: `${w.reject} ${gross(one)}`,
    text: w.rejectText(gross(one), one.account),
    body: [details(one)],
    fields: [{ name: 'note', label: w.reason, options: w.reasons }],
    yes: w.reject,
    isBad: true,
    change: ({ note }) => write('withdrawals/reject', { id: one.id, note }),
  });
}

/**
 * The customer's state, balance, latest funds movements and audit records.
 * @param {Withdrawal} one
 */
function activity(one) {
  const name = encodeURIComponent(one.account);
  const paths = [`customers/${name}`, `accounts/${name}?limit=1`, `customers/${name}/withdrawals?limit=100`];
  const standing = card({
    title: r.standing,
    name: 'standing',
    load: () => Promise.all([...paths, `accounts/${name}/transfers?limit=5`].map((path) => read(path))),
    show([owner, { balances }, { withdrawals }, { transfers }]) {
      /** @type {Withdrawal[]} */
      const earlier = withdrawals;
      const paid = earlier.filter((other) => other.address === one.address && other.state === 'confirmed');
      const free = balances.find((/** @type {any} */ balance) => balance.asset === one.asset)?.free ?? '0';
      const moved = transfers.map((/** @type {any} */ it) => el('li', {}, `${when(it.time)}: ${sum(it)}`)).reverse();
      return [
        facts([
          [desk.customer.status, el('span', {}, stateOf(owner), owner.person && r.level(owner.level))],
          [desk.customer.created, when(owner.createdAt)],
          [r.left, `${number(free)} ${one.asset}`],
          [r.paidBefore, paid.length ? r.times(paid.length) : badge(r.never(earlier.length >= 100))],
          [r.movements, moved.length ? el('ul', {}, ...moved) : words.none],
        ]),
      ];
    },
  });
  return group(
    'page',
    standing,
    needs(
      records(r.activity, () => ({ user: one.account }), 5),
      'viewAudit',
    ),
  );
}

/**
 * Returns why this operator cannot approve the withdrawal, or an empty string.
 * @param {Withdrawal} one
 */
function obstacle(one) {
  if (!can('approveWithdrawal')) return r.denied;
  if (one.review === 'screening') return r.screening;
  return one.approvers?.includes(store.state.person ?? 0) ? r.approved : '';
}

/** @param {Withdrawal} one */
async function review(one) {
  if (one.agreed) await watch.people();
  const reason = obstacle(one);
  const causes = causesOf(one).map(([label, text]) => el('li', {}, el('strong', {}, `${label}. `), text));
  // The fee account has no customer's page.
  const recent = group('page', ...(one.accountId < 1000 ? [] : [activity(one)]));
  const dialog = confirm({
    title: r.title(gross(one)),
    text: reason || (one.agreed + 1 < one.needed ? r.firstText : r.approveText),
    body: [el('ul', { class: 'causes' }, ...causes), details(one), recent.element],
    isWide: true,
    yes: reason ? undefined : w.approve,
    other: needs(
      button(w.reject, () => (dialog.close(), reject(one)), 'quiet danger'),
      'rejectWithdrawal',
    ),
    async change() {
      const result = await write('withdrawals/approve', { id: one.id });
      if (result.state === 'approved') return { told: r.done(gross(one)) };
      return result.state === 'requested' ? { told: r.recorded(result.agreed, result.needed) } : result;
    },
  });
  void recent.refresh();
}

/** @param {string} stage @param {number} limit */
const loader = (stage, limit) => byOffset('withdrawals/queue', 'withdrawals', { stage, limit });

/** @param {boolean} [isShort] whether it is the overview's narrow table */
export function queue(isShort = false) {
  return list({
    title: w.title,
    name: 'withdrawals',
    columns: [...w.columns, ...(isShort ? [] : [w.to]), w.why, ' >'],
    none: w.none,
    load: loader('review', isShort ? 5 : PAGE),
    cells: (one) => [
      when(one.requestedAt),
      customer(one.account, one.accountId),
      gross(one),
      ...(isShort ? [] : [el('span', {}, one.network && `${one.network}, `, whole(one.address))]),
      [...causesOf(one).map(([label]) => label), ...(one.agreed ? [w.agreed(one.agreed, one.needed)] : [])].join(', '),
      actions(
        proposalMark('id', one.id),
        action(r.open, () => review(one)),
      ),
    ],
  });
}

/** @param {Withdrawal} one */
function release(one) {
  confirm({
    title: `${words.payments.release} ${sum(one)}`,
    text: words.payments.releaseText(sum(one)),
    body: [details(one)],
    fields: [NOTE],
    yes: words.payments.release,
    isBad: true,
    change: ({ note }) => write('withdrawals/release', { id: one.id, note }),
  });
}

/** @param {Withdrawal} one */
function refund(one) {
  confirm({
    title: `${bank.refund}: ${sum(one)}`,
    text: bank.refundText,
    body: [details(one)],
    fields: [NOTE],
    yes: bank.refund,
    isBad: true,
    change: ({ note }) => write('withdrawals/fail', { id: one.id, note }),
  });
}

/** @param {Withdrawal} one */
function paymentState(one) {
  if (one.restoreHold) return badge(words.restore.held);
  return one.bank && one.state === 'approved' ? bank.ready : (desk.withdrawalStates[one.state] ?? one.state);
}

export function payments() {
  return list({
    title: words.payments.title,
    name: 'payments',
    columns: [...words.payments.columns, ' >'],
    none: words.payments.none,
    load: loader('payment', PAGE),
    cells: (one) => [
      when(one.requestedAt),
      customer(one.account, one.accountId),
      gross(one),
      el('span', {}, one.network && `${one.network}, `, brief(one.address)),
      paymentState(one),
      actions(
        proposalMark('id', one.id),
        one.bank &&
          !one.connector &&
          one.state === 'sent' &&
          needs(
            action(bank.refund, () => refund(one), true),
            'failWithdrawal',
          ),
        one.state === 'sending' &&
          needs(
            action(words.payments.release, () => release(one), true),
            'releaseWithdrawal',
          ),
        one.state === 'approved' &&
          needs(
            action(w.reject, () => reject(one), true),
            'rejectWithdrawal',
          ),
      ),
    ],
  });
}
