// deposits: deposits that are held, pending or reversed, and the assignment of one without a tag.
// Not here: a customer's past deposits (customer).

import { el } from '../core/dom.js';
import { desk } from '../text/operator-desk.js';
import { words } from '../text/operator.js';
import { read, write } from './api.js';
import { NOTE, confirm, prepare, tell } from './forms.js';
import { PAGE, list } from './list.js';
import { action, actions, badge, brief, customer, facts, sum, when, whole } from './parts.js';

const w = desk.deposits;

/**
 * @typedef {{ id: string, state: string, review: string, reason: string, account: string, accountId: number,
 *   asset: string, amount: string, network: string, txId: string, output: number, confirmations: number,
 *   needed: number, seenAt: number }} Deposit
 */

/** @param {Deposit} one */
export function depositState(one) {
  const review = one.state === 'pending' && w.reviews[one.review];
  return review ? badge(review) : (w.states[one.state] ?? one.state);
}

/** @param {Deposit} one */
const details = (one) =>
  facts([
    [desk.review.customer, customer(one.account, one.accountId)],
    [desk.review.amount, el('strong', {}, sum(one))],
    [desk.review.network, one.network],
    [w.transaction, whole(one.txId)],
    [w.confirmations, `${one.confirmations} / ${one.needed}`],
    one.reason && [w.why, desk.holdReason(one.reason)],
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
      text,
      body: [details(one)],
      fields: name === 'return' ? [...destination, NOTE] : [NOTE],
      review: name === 'return' ? 'all' : undefined,
      yes: label,
      isBad,
      change: (values) => write(`deposits/${name}`, { id: one.id, ...values }),
    });
  return action(label, open, isBad);
}

async function assign() {
  /** @type {{ asset: string, network: string, sharedAddress: string }[]} */
  const networks = (await read('networks')).networks;
  const shared = networks.filter((one) => one.sharedAddress).map((one) => `${one.asset} ${one.network}`);
  if (!shared.length) return tell(w.noShared);
  const options = Object.fromEntries(shared.map((pair) => [pair, pair.replace(' ', ', ')]));
  confirm({
    title: w.assign,
    text: w.assignText,
    fields: [
      { name: 'network', label: w.assetAndNetwork, options },
      { name: 'account', label: desk.review.customer, kind: 'word' },
      { name: 'txId', label: w.transaction, kind: 'word' },
      { name: 'output', label: w.output, kind: 'integer', value: 0 },
      { name: 'amount', label: desk.review.amount, kind: 'amount' },
    ],
    review: 'all',
    effect: ({ account }) => w.assignEffect(account),
    yes: w.assignYes,
    async change(values) {
      const [asset, network] = values.network.split(' ');
      const result = await write('deposits/assign', { ...values, asset, network });
      return result.repeated ? { told: w.repeated } : result;
    },
  });
}

/** @param {string} [review] */
const loader = (review) => async (/** @type {number | undefined} */ offset) => {
  const { deposits, next } = await read('deposits/queue', { review, offset, limit: PAGE });
  return { items: /** @type {Deposit[]} */ (deposits), next };
};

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
    tools: action(w.assign, () => prepare(assign)),
    load: loader('held'),
    cells: (one) => [
      ...start(one),
      desk.holdReason(one.reason),
      actions(
        one.reason === 'bookedByHand' && offer(one, 'merge'),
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
    /** @returns {Promise<{ items: any[] }>} */
    load: async () => ({ items: (await read('custody/reversals')).reversals }),
    cells: (one) => [
      ...start({ ...one, seenAt: one.reportedAt }),
      states[one.status] ?? one.status,
      action(words.reversals.clear, () => clear(one), true),
    ],
  });
}
