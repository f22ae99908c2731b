// bank: the bank accounts, their bookings in transit, and the booking of one transfer by hand.
// Not here: importing a statement (statements), payouts (payouts).

import { bank as w } from '../text/operator-bank.js';
import { desk } from '../text/operator-desk.js';
import { words } from '../text/operator.js';
import { needs } from './access.js';
import { Refused, read, write } from './api.js';
import { identify } from './customers.js';
import { NOTE, confirm, prepare, tell } from './forms.js';
import { list } from './list.js';
import { networkField } from './networks.js';
import { action, actions, badge, brief, customer, facts, number, sum, when, whole } from './parts.js';
import { payoutActions, showLate } from './payouts.js';
import { proposalMark } from './proposals.js';
import { importStatement } from './statements.js';

/**
 * @typedef {{ asset: string, network: string, lastDay: string | null, closing: string, inTransit: string,
 *   difference: string, overdue: number, reconciled: boolean, latePayouts: number, busy: boolean }} Account
 * @typedef {{ id: string, asset: string, account: string, amount: string, txId: string, bookedAt: number,
 *   overdue: boolean }} Booking
 */

/** @returns {Promise<Account[]>} */
const readAccounts = async () => (await read('bank/accounts')).accounts;

/** @param {Account} one */
function standing(one) {
  if (one.busy) return w.busy;
  if (!one.lastDay) return badge(w.noStatement);
  return one.reconciled ? w.reconciled : badge(w.differs(number(one.difference)));
}

export function accounts() {
  return list({
    ...w.accounts,
    name: 'banks',
    load: async () => ({ items: await readAccounts() }),
    cells: (one) => [
      `${one.asset}, ${one.network}`,
      one.lastDay ?? words.none,
      ...[one.closing, one.inTransit].map((amount) => (one.lastDay ? number(amount) : words.none)),
      actions(
        standing(one),
        one.latePayouts > 0 && action(w.late(one.latePayouts), () => prepare(() => showLate(one)), true),
      ),
      actions(
        needs(
          action(w.statement.title, () => importStatement(one)),
          'bookFunds',
        ),
        ...payoutActions(one),
      ),
    ],
  });
}

async function book() {
  const bank = await networkField((one) => one.addressFormat === 'iban' && one.deposits);
  if (!bank) return tell(w.noNetwork);
  /** The customer whom the review step has shown. */
  let account = '';
  confirm({
    title: w.book,
    text: w.bookText,
    fields: [
      bank,
      { name: 'amount', label: desk.review.amount, kind: 'amount', unitFrom: 'network' },
      { name: 'txId', label: w.txId },
      { name: 'reference', label: w.reference, kind: 'name', isOptional: true },
      { name: 'account', label: desk.review.customer, hint: w.customerHint, isOptional: true },
    ],
    review: 'all',
    async effect(values) {
      if (!values.reference === !values.account) throw new Refused(400, w.either);
      // A reference can look like the name or the id of another account.
      const one = await (values.reference
        ? identify(values.reference, ['tag'])
        : identify(values.account, ['email', 'account']));
      account = one.account;
      return w.effect(one.email ? `${account} (${one.email})` : account);
    },
    yes: w.bookYes,
    async change(values) {
      const [asset, network] = values.network.split(' ');
      const { amount, txId } = values;
      const result = await write('deposits/bank', { account, asset, network, amount, txId });
      const told = !result.proposal && w.results[result.repeated ? 'repeated' : result.state];
      return told ? { ...result, told } : result;
    },
  });
}

/**
 * Returns the first bookings in transit of an asset, or of all assets. The overdue ones come first.
 * @param {string} [asset] @returns {Promise<Booking[]>}
 */
export async function readTransit(asset) {
  const banks = (await readAccounts()).filter((one) => one.lastDay && one.asset === (asset ?? one.asset));
  const pages = await Promise.all(
    banks.map(({ asset, network }) => read('bank/transit', { asset, network, limit: 200 })),
  );
  // A booking without a network is listed for each of its asset's banks.
  return [...new Map(pages.flatMap((page) => page.bookings).map((one) => [`${one.asset} ${one.id}`, one])).values()];
}

/** @param {Booking} one */
function undo(one) {
  confirm({
    title: `${w.undo}: ${sum(one)}`,
    text: w.undoText,
    body: [
      facts([
        [desk.review.customer, one.account],
        [w.txId, whole(one.txId)],
      ]),
    ],
    fields: [NOTE],
    yes: w.undo,
    isBad: true,
    change: ({ note }) => write('bank/transit/undo', { id: one.id, asset: one.asset, note }),
  });
}

export function transit() {
  return list({
    ...w.transit,
    name: 'transit',
    tools: needs(
      action(w.book, () => prepare(book)),
      'bookFunds',
    ),
    load: async () => ({ items: await readTransit() }),
    cells: (one) => [
      when(one.bookedAt),
      customer(one.account, ['', 'fees'].includes(one.account) ? 2 : undefined),
      sum(one),
      brief(one.txId),
      one.overdue ? badge(w.overdue) : w.expected,
      actions(
        proposalMark('id', one.id),
        needs(
          action(w.undo, () => undo(one), true),
          'bookFunds',
        ),
      ),
    ],
  });
}
