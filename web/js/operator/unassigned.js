// unassigned: the money without an owner, and the dialogs that settle it.
// Not here: deposits that have an owner (deposits).

import { el } from '../core/dom.js';
import { bank } from '../text/operator-bank.js';
import { books } from '../text/operator-books.js';
import { desk } from '../text/operator-desk.js';
import { needs } from './access.js';
import { Refused, read, write } from './api.js';
import { readTransit } from './bank.js';
import { FEES } from './corrections.js';
import { identify } from './customers.js';
import { NOTE, confirm, prepare, tell } from './forms.js';
import { byOffset, list } from './list.js';
import { networkField } from './networks.js';
import { action, actions, badge, brief, facts, sum, untrusted, when, whole } from './parts.js';
import { proposalMark } from './proposals.js';

const w = books.unassigned;
const d = desk.deposits;
const TO_FEES = { account: FEES };

/**
 * @typedef {{ id: string, asset: string, network: string, amount: string, txId: string, output: number, tag: string,
 *   address: string, confirmed: boolean, reason: string, hint: string | null, listedAt: number, name: string,
 *   iban: string, text: string }} Item
 */

/** @param {Item} one */
const isOutgoing = (one) => one.amount.startsWith('-');

/** @param {Item} one */
const reason = (one) => (one.confirmed ? bank.reasons[one.reason] : badge(w.unconfirmed));

/** @param {Item} one */
const details = (one) =>
  facts([
    [desk.review.amount, el('strong', {}, sum(one))],
    [desk.review.network, one.network],
    [d.transaction, whole(one.reason === 'reported' ? `${one.txId}:${one.output}` : one.txId)],
    one.name && [w.party, untrusted(one.name)],
    (one.iban || one.address) && [desk.review.address, whole(one.iban || one.address)],
    one.tag && [desk.review.tag, whole(one.tag)],
    one.text && [w.text, untrusted(one.text)],
    [w.why, reason(one)],
  ]);

/** @param {string} typed */
async function owner(typed) {
  const { account, email } = await identify(typed);
  return { account, name: email ? `${account} (${email})` : account };
}

/**
 * Returns the records that could explain an item. Each key is the JSON of a request's fields.
 * @param {Item} one
 */
async function destinations(one) {
  const isBank = one.reason !== 'reported';
  const [bookings, { items }, payments, recent] = await Promise.all([
    isBank ? readTransit(one.asset) : [],
    read('unassigned', { limit: 500 }),
    isOutgoing(one) && read('withdrawals', { network: one.network, state: 'sent', limit: 200 }),
    isOutgoing(one) && one.hint && one.hint !== 'fees' && read('deposits', { account: one.hint, limit: 50 }),
  ]);
  const batches = isBank && isOutgoing(one) ? (await read('bank/batches', { limit: 5 })).batches : [];
  const own = (/** @type {any[] | undefined} */ all) => (all ?? []).filter((it) => it.asset === one.asset);
  const size = one.amount.replace('-', '');
  /** @type {[object, string, any][]} */
  const found = [
    ...bookings
      .filter((it) => it.amount.startsWith('-') === isOutgoing(one))
      .map((it) => entry({ booking: it.id }, w.booking(sum(it), it.account, it.txId), it)),
    ...own(recent?.deposits).map((it) => entry({ recall: it.id }, w.recall(sum(it), it.account, when(it.seenAt)), it)),
    ...own(payments?.withdrawals).map((it) => entry({ withdrawals: [it.id] }, w.payout(sum(it), it.account), it)),
    ...own(batches).map((it) => entry({ batch: it.number }, w.batch(it.id, sum(it)), it)),
    ...own(items)
      .filter((it) => isOutgoing(it) !== isOutgoing(one) && (it.reason !== 'reported') === isBank)
      .map((it) => entry({ item: it.id }, w.offset(sum(it), it.txId), it)),
  ];
  const fits = (/** @type {any} */ it) => Number(it.amount.replace('-', '') === size);
  found.sort((a, b) => fits(b[2]) - fits(a[2]));
  return Object.fromEntries([
    ['customer', w.customer],
    [JSON.stringify(isOutgoing(one) ? { charge: true } : TO_FEES), isOutgoing(one) ? w.charge : w.fees],
    ...found.map(([fields, label]) => [JSON.stringify(fields), label]),
  ]);
}

/** @param {object} fields @param {string} label @param {any} record @returns {[object, string, any]} */
const entry = (fields, label, record) => [fields, label, record];

/** @param {Item} one */
async function assign(one) {
  const options = await destinations(one);
  const keys = Object.keys(options);
  /** @type {Record<string, string | undefined>} */
  const likely = {
    // Crediting the customer again would book the transfer twice.
    resemblesBooking: keys.find((key) => key.startsWith('{"booking"')),
    openingBalance: isOutgoing(one) ? undefined : JSON.stringify(TO_FEES),
  };
  /** @type {import('./forms.js').Spec[]} */
  const part = [{ name: 'amount', label: w.part, kind: 'amount', unit: one.asset, isOptional: true }];
  /** The destination that the review step has shown. */
  let reviewed = {};
  confirm({
    title: `${w.assign}: ${sum(one)}`,
    text: !one.confirmed ? w.unconfirmedText : isOutgoing(one) ? w.debitText : w.creditText,
    body: [details(one)],
    fields: [
      { name: 'to', label: w.to, options, value: likely[one.reason] ?? 'customer' },
      { name: 'account', label: desk.review.customer, hint: w.ownerHint, value: one.hint, isOptional: true },
      ...(one.reason === 'reported' && !isOutgoing(one) ? [] : part),
      NOTE,
    ],
    review: 'all',
    async effect({ to, account }) {
      if (to !== 'customer') return ((reviewed = JSON.parse(to)), w.effect);
      if (!account) throw new Refused(400, `account ${w.needed}`);
      const found = await owner(account);
      reviewed = { account: found.account };
      return (isOutgoing(one) ? w.debitEffect : w.creditEffect)(found.name);
    },
    yes: w.assign,
    change: ({ amount, note }) => write('unassigned/assign', { id: one.id, ...reviewed, amount, note }),
  });
}

/** @param {Item} one */
function payBack(one) {
  const isBank = one.reason !== 'reported';
  confirm({
    title: `${w.return}: ${sum(one)}`,
    text: w.returnText,
    body: [details(one)],
    fields: [
      { name: 'address', label: d.returnTo, kind: 'word', value: one.iban, hint: isBank ? undefined : d.returnHint },
      isBank
        ? { name: 'holder', label: bank.holder, value: one.name, isOptional: true }
        : { name: 'tag', label: desk.review.tag, kind: 'word', isOptional: true },
      NOTE,
    ],
    review: 'all',
    yes: w.return,
    isBad: true,
    change: (values) => write('unassigned/return', { id: one.id, ...values }),
  });
}

/** @param {Item} one */
function dismiss(one) {
  confirm({
    title: `${w.dismiss}: ${sum(one)}`,
    text: w.dismissText,
    body: [details(one)],
    fields: [NOTE],
    yes: w.dismiss,
    isBad: true,
    change: ({ note }) => write('deposits/dismiss', { id: one.id, note }),
  });
}

async function assignUnlisted() {
  const shared = await networkField((one) => !!one.sharedAddress && one.addressFormat !== 'iban');
  if (!shared) return tell(w.noShared);
  confirm({
    title: w.unlisted,
    text: w.unlistedText,
    fields: [
      shared,
      { name: 'account', label: desk.review.customer, hint: w.ownerHint },
      { name: 'txId', label: d.transaction, kind: 'word' },
      { name: 'output', label: w.output, kind: 'integer', value: 0 },
      { name: 'amount', label: desk.review.amount, kind: 'amount', unitFrom: 'network' },
      { name: 'evenIfDismissed', label: w.evenIfDismissed, kind: 'flag', hint: w.dismissedHint },
    ],
    review: 'all',
    effect: async (values) => w.creditEffect((await owner(values.account)).name),
    yes: w.assign,
    async change(values) {
      const [asset, network] = values.network.split(' ');
      const { account } = await owner(values.account);
      const result = await write('deposits/assign', { ...values, account, asset, network });
      return result.repeated ? { told: w.repeated } : result;
    },
  });
}

export function unassigned() {
  /** @param {string} label @param {() => unknown} open @param {boolean} [isBad] */
  const offer = (label, open, isBad) => needs(action(label, open, isBad), 'bookFunds');
  return list({
    ...w.list,
    name: 'unassigned',
    tools: offer(w.unlisted, () => prepare(assignUnlisted)),
    load: byOffset('unassigned', 'items'),
    cells: (/** @type {Item} */ one) => [
      when(one.listedAt),
      sum(one),
      el('span', {}, `${one.network}, `, brief(one.txId)),
      untrusted([one.name, one.text, one.tag].filter(Boolean).join(', ')),
      reason(one),
      actions(
        proposalMark('id', one.id),
        offer(w.assign, () => prepare(() => assign(one))),
        !isOutgoing(one) && one.reason !== 'openingBalance' && offer(w.return, () => payBack(one), true),
        one.reason === 'reported' && offer(w.dismiss, () => dismiss(one), true),
      ),
    ],
  });
}
