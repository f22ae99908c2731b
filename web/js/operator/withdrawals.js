// withdrawals: the review of withdrawals, and the approved ones that are not confirmed yet.
// Not here: a customer's past withdrawals (customer).

import { el } from '../core/dom.js';
import { desk } from '../text/operator-desk.js';
import { words } from '../text/operator.js';
import { read, write } from './api.js';
import { stateOf } from './customers.js';
import { NOTE, confirm } from './forms.js';
import { PAGE, byOffset, card, group, list } from './list.js';
import { action, actions, badge, brief, button, customer, facts, number, sum, when, whole } from './parts.js';
import { records } from './trail.js';

const w = words.withdrawals;
const r = desk.review;

/**
 * @typedef {{ id: string, state: string, account: string, accountId: number, asset: string, amount: string,
 *   fee: string, network: string, address: string, tag: string, txId: string, requestedAt: number, agreed: number,
 *   needed: number, causes: string[], review: string, reason: string }} Withdrawal `needed` counts approvals
 */

/** @param {Withdrawal} one @returns {string[][]} a label and an explanation for each cause of the review */
const causesOf = (one) => [
  ...(one.review === 'screening' ? [r.causes.screening] : []),
  ...(one.reason ? [[r.flagged, desk.holdReason(one.reason)]] : []),
  ...one.causes.map((cause) => r.causes[cause] ?? [cause, cause]),
];

/** @param {Withdrawal} one */
const details = (one) =>
  facts([
    [r.customer, customer(one.account, one.accountId)],
    [r.amount, el('strong', {}, sum(one))],
    [r.fee, `${number(one.fee)} ${one.asset}`],
    one.network && [r.network, one.network],
    [r.address, whole(one.address)],
    one.tag && [r.tag, whole(one.tag)],
    [r.requested, when(one.requestedAt)],
    one.needed > 1 && [r.approvals, w.agreed(one.agreed, one.needed)],
  ]);

/** @param {Withdrawal} one */
function reject(one) {
  confirm({
    title: `${w.reject} ${sum(one)}`,
    text: w.rejectText(sum(one), one.account),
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
  return group('page', standing, records(r.activity, () => ({ user: one.account }), 5));
}

/** @param {Withdrawal} one */
function review(one) {
  const causes = causesOf(one).map(([label, text]) => el('li', {}, el('strong', {}, `${label}. `), text));
  // The fee account has no customer's page.
  const recent = group('page', ...(one.accountId < 1000 ? [] : [activity(one)]));
  const dialog = confirm({
    title: r.title(sum(one)),
    text: one.agreed + 1 < one.needed ? r.firstText : r.approveText,
    body: [el('ul', { class: 'causes' }, ...causes), details(one), recent.element],
    isWide: true,
    yes: w.approve,
    other: button(w.reject, () => (dialog.close(), reject(one)), 'quiet danger'),
    async change() {
      const result = await write('withdrawals/approve', { id: one.id });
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
      sum(one),
      ...(isShort ? [] : [el('span', {}, one.network && `${one.network}, `, whole(one.address))]),
      [...causesOf(one).map(([label]) => label), ...(one.agreed ? [w.agreed(one.agreed, one.needed)] : [])].join(', '),
      action(r.open, () => review(one)),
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
      sum(one),
      el('span', {}, one.network && `${one.network}, `, brief(one.address)),
      desk.withdrawalStates[one.state] ?? one.state,
      actions(
        one.state === 'sending' && action(words.payments.release, () => release(one), true),
        one.state === 'approved' && action(w.reject, () => reject(one), true),
      ),
    ],
  });
}
