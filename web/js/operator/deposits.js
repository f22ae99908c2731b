// deposits: deposits that are held, pending or reversed.
// Not here: a customer's past deposits (customer), those without an owner (unassigned).

import { el } from '../core/dom.js';
import { desk } from '../text/operator-desk.js';
import { words } from '../text/operator.js';
import { needs } from './access.js';
import { write } from './api.js';
import { NOTE, confirm } from './forms.js';
import { byOffset, list } from './list.js';
import { action, actions, badge, brief, customer, facts, sum, when, whole } from './parts.js';
import { proposalMark } from './proposals.js';

const w = desk.deposits;

/**
 * @typedef {{ id: string, state: string, review: string, reason: string, account: string, accountId: number,
 *   asset: string, amount: string, network: string, txId: string, output: number, confirmations: number,
 *   needed: number, levelNeeded?: number, restoreHold?: boolean, seenAt: number,
 *   similarTo?: { txId: string, account: string, asset: string, amount: string } }} Deposit
 */

/** @param {Deposit} one */
export function depositState(one) {
  if (one.similarTo && one.state === 'credited') return w.merged(one.similarTo.txId);
  const review = one.state === 'pending' && w.reviews[one.review];
  if (one.levelNeeded && !['held', 'returning'].includes(one.review)) return badge(w.needsLevel(one.levelNeeded));
  if (one.restoreHold && !review) return badge(words.restore.held);
  return review ? badge(review) : (w.states[one.state] ?? one.state);
}

/** @param {Deposit} one */
const holdReason = ({ reason, similarTo: other }) =>
  other ? w.similar(other.txId, sum(other), other.account) : desk.holdReason(reason);

/** @param {Deposit} one */
const differs = (one) => one.similarTo && (one.similarTo.account !== one.account || sum(one.similarTo) !== sum(one));

/** @param {Deposit} one */
const details = (one) =>
  facts([
    [desk.review.customer, customer(one.account, one.accountId)],
    [desk.review.amount, el('strong', {}, sum(one))],
    [desk.review.network, one.network],
    [w.transaction, whole(one.txId)],
    [w.confirmations, `${one.confirmations} / ${one.needed}`],
    one.reason && [w.why, holdReason(one)],
  ]);

/** @param {Deposit} one @param {keyof typeof w.changes} name */
function offer(one, name) {
  const { label, text, isBad } = w.changes[name];
  /** @type {import('./forms.js').Spec[]} */
  const destination = [
    { name: 'address', label: w.returnTo, kind: 'word', hint: w.returnHint },
    { name: 'tag', label: desk.review.tag, kind: 'word', isOptional: true },
  ];
  const open = () =>
    confirm({
      title: `${label}: ${sum(one)}`,
      text: name === 'merge' && differs(one) ? `${text} ${w.differs}` : text,
      body: [details(one)],
      fields: name === 'return' ? [...destination, NOTE] : [NOTE],
      review: name === 'return' ? 'all' : undefined,
      yes: label,
      isBad,
      change: (values) => write(`deposits/${name}`, { id: one.id, ...values }),
    });
  return needs(
    action(label, open, isBad),
    name === 'hold' ? 'holdDeposit' : name === 'return' ? 'returnDeposit' : 'releaseDeposit',
  );
}

/** @param {string} [review] */
const loader = (review) => byOffset('deposits/queue', 'deposits', { review });

/** @param {Deposit} one */
const start = (one) => [
  when(one.seenAt),
  customer(one.account, one.accountId),
  sum(one),
  el('span', {}, `${one.network}, `, brief(one.txId)),
];

export function held() {
  return list({
    title: w.held,
    name: 'held',
    columns: [...words.deposits.columns, `${w.why}*`, ' >'],
    none: w.noneHeld,
    load: loader('held'),
    cells: (one) => [
      ...start(one),
      holdReason(one),
      actions(
        proposalMark('id', one.id),
        (one.reason === 'bookedByHand' || one.similarTo) && offer(one, 'merge'),
        offer(one, 'release'),
        one.confirmations >= one.needed ? offer(one, 'return') : offer(one, 'discard'),
      ),
    ],
  });
}

export function pending() {
  return list({
    title: words.deposits.title,
    name: 'deposits',
    columns: [...words.deposits.columns, `${w.confirmations}>`, words.orders.status, ' >'],
    none: words.deposits.none,
    load: loader(),
    cells: (one) => [
      ...start(one),
      `${one.confirmations} / ${one.needed}`,
      depositState(one),
      one.review !== 'returning' && offer(one, 'hold'),
    ],
  });
}

/** @param {any} one */
function clear(one) {
  confirm({
    title: `${words.reversals.clear}: ${sum(one)}`,
    text: words.reversals.clearText(sum(one), one.account),
    body: [facts([[w.transaction, whole(one.txId)]])],
    fields: [NOTE],
    yes: words.reversals.clear,
    isBad: true,
    change: ({ note }) => write('custody/reversals/clear', { id: one.id, note }),
  });
}

export function reversals() {
  const { title, columns, none, states } = words.reversals;
  return list({
    title,
    name: 'reversals',
    columns: [...columns, ' >'],
    none,
    load: byOffset('custody/reversals', 'reversals'),
    cells: (one) => [
      ...start({ ...one, seenAt: one.reportedAt }),
      states[one.status] ?? one.status,
      actions(
        proposalMark('id', one.id),
        needs(
          action(words.reversals.clear, () => clear(one), true),
          'clearReversal',
        ),
      ),
    ],
  });
}
