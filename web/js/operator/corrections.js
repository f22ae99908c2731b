// corrections: the dialogs that correct a deposit or an earlier correction, and that compensate a trade.
// Not here: the lists that offer them (customer, orders), the limits (the admin API).

import { corrections as w } from '../text/operator-corrections.js';
import { desk } from '../text/operator-desk.js';
import { needs } from './access.js';
import { Refused, write } from './api.js';
import { identify } from './customers.js';
import { NOTE, confirm } from './forms.js';
import { action, facts, number, sum, when, whole } from './parts.js';
import { store } from './state.js';

/** The id of the fee account. */
export const FEES = '2';

/** @typedef {import('./forms.js').Values} Values */

/**
 * Opens a dialog that books one correction. Its id stays the same, so that another attempt cannot book a second.
 * @param {{ title: string, text: string, body: Node[], fields: import('./forms.js').Spec[] }} question
 * @param {(values: Values) => Promise<{ request: Values, recipient?: string }>} describe
 */
function open(question, describe) {
  const id = [...crypto.getRandomValues(new Uint8Array(8))].map((byte) => byte.toString(16).padStart(2, '0')).join('');
  /** The request that the review step has shown. */
  let reviewed = {};
  confirm({
    ...question,
    fields: [...question.fields, NOTE],
    review: 'all',
    async effect(values) {
      const { request, recipient } = await describe(values);
      reviewed = { id, amount: values.amount, note: values.note, ...request };
      const found = await write('corrections', { ...reviewed, dryRun: true });
      return w.effect(sum(found), found.from, recipient ?? found.to);
    },
    yes: w.book,
    change: () => write('corrections', reviewed),
  });
}

/** @param {any} one a credit of the account */
function correct(one) {
  const { asset, amount, reference: corrects } = one;
  const body = facts([
    [w.original, `${sum(one)}, ${when(one.time)}`],
    one.txId && [desk.deposits.transaction, whole(one.txId)],
  ]);
  /** @type {import('./forms.js').Spec[]} */
  const fields = [
    { name: 'kind', label: w.kind, options: w.kinds },
    { name: 'to', label: w.recipient, hint: w.recipientHint, isOptional: true },
    { name: 'amount', label: desk.review.amount, kind: 'amount', unit: asset, value: amount },
  ];
  open({ title: `${w.correct}: ${sum(one)}`, text: w.correctText, body: [body], fields }, async (values) => {
    if ((values.kind === 'move') !== Boolean(values.to)) throw new Refused(400, `to ${w.recipientWrong}`);
    const request = { corrects, asset };
    if (values.kind === 'recall') return { request: { ...request, recall: true } };
    if (values.kind === 'fees') return { request: { ...request, to: FEES } };
    const { account, email } = await identify(values.to);
    return { request: { ...request, to: account }, recipient: email ? `${account} (${email})` : account };
  });
}

/** @param {any} one a side of a correction @param {string} account the one that has paid */
function undo(one, account) {
  const [asset, amount] = [one.asset, one.amount.replace('-', '')];
  /** @type {import('./forms.js').Spec[]} */
  const fields = [{ name: 'amount', label: desk.review.amount, kind: 'amount', unit: asset, value: amount }];
  const request = { corrects: one.reference, asset, to: account };
  const title = `${w.undo}: ${sum({ asset, amount })}`;
  open({ title, text: w.undoText, body: [], fields }, async () => ({ request }));
}

/**
 * Returns the action for a funds movement, if it can be corrected.
 * @param {any} one @param {string} account
 */
export function correctAction(one, account) {
  if (!one.reference) return '';
  // The compensation of a trade can only go back to its payer.
  const payer = one.amount.startsWith('-') ? account : one.corrects?.startsWith('trade-') && one.otherAccount;
  return needs(payer ? action(w.undo, () => undo(one, payer)) : action(w.correct, () => correct(one)), 'bookFunds');
}

/** @param {any} trade @param {string} account */
function compensate(trade, account) {
  const { base = '', quote = '' } = store.state.markets.find(({ name }) => name === trade.symbol) ?? {};
  const [buyer, seller] = trade.isBuyer ? [account, trade.counterparty] : [trade.counterparty, account];
  /** @type {Record<string, string>} */
  const options = { [FEES]: w.fees };
  if (buyer) options[buyer] = w.buyer(buyer);
  if (seller) options[seller] = w.seller(seller);
  /** @type {import('./forms.js').Spec[]} */
  const fields = [
    { name: 'from', label: w.payer, options, value: FEES },
    { name: 'to', label: w.paidTo, options, value: account },
    { name: 'asset', label: desk.customer.asset, options: { [quote]: quote, [base]: base } },
    { name: 'amount', label: desk.review.amount, kind: 'amount', unitFrom: 'asset' },
  ];
  const body = facts([[w.original, w.trade(`${number(trade.qty)} ${base}`, `${number(trade.quoteQty)} ${quote}`)]]);
  const question = { title: w.compensateTitle(trade.id), text: w.compensateText, body: [body], fields };
  open(question, async ({ from, to, asset }) => ({ request: { corrects: trade.reference, from, to, asset } }));
}

/** @param {any} trade @param {string} account */
export const compensateAction = (trade, account) =>
  needs(
    action(w.compensate, () => compensate(trade, account)),
    'bookFunds',
  );
