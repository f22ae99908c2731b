// bank: books incoming bank transfers, and marks outgoing ones as sent, confirmed or failed.
// Not here: the lists that offer these actions (deposits, withdrawals).

import { bank as w } from '../text/operator-bank.js';
import { desk } from '../text/operator-desk.js';
import { needs } from './access.js';
import { Refused, write } from './api.js';
import { identify } from './customers.js';
import { NOTE, confirm, prepare, tell } from './forms.js';
import { networkField } from './networks.js';
import { action, sum } from './parts.js';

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

export const bookAction = () =>
  needs(
    action(w.book, () => prepare(book)),
    'bookFunds',
  );

/**
 * Returns the actions for a withdrawal to a bank account that no connector has claimed.
 * @param {import('./withdrawals.js').Withdrawal} one @param {() => Node} details
 */
export function paymentActions(one, details) {
  /** @param {keyof typeof w.steps} step @param {import('./forms.js').Spec[]} fields @param {string} privilege */
  function offer(step, fields, privilege) {
    const { label, text, yes } = w.steps[step];
    const isBad = step === 'fail';
    /** @param {import('./forms.js').Values} values */
    async function change(values) {
      const result = await write(`withdrawals/${step}`, { id: one.id, ...values });
      return step === 'sent' && result.repeated ? { told: w.wasSent } : result;
    }
    const title = isBad ? label : `${label}: ${sum(one)}`;
    const open = () => confirm({ title, text, body: [details()], fields, yes, isBad, change });
    return needs(action(label, open, isBad), privilege);
  }

  if (!one.bank || one.connector) return [];
  if (one.state === 'approved') return [offer('sent', [], 'settleWithdrawal')];
  if (one.state !== 'sent') return [];
  return [
    offer('confirm', [{ name: 'txId', label: w.txId }], 'settleWithdrawal'),
    offer('fail', [NOTE], 'failWithdrawal'),
  ];
}
