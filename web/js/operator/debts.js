// debts: the customers' debts, and the dialogs that end one.

import { books } from '../text/operator-books.js';
import { needs } from './access.js';
import { read, write } from './api.js';
import { NOTE, confirm, prepare, tell } from './forms.js';
import { byOffset, list } from './list.js';
import { action, actions, brief, customer, sum, when } from './parts.js';

const w = books.debts;

/**
 * @typedef {{ account: string, accountId: number, asset: string, amount: string, cause: string,
 *   since: number }} Debt
 */

/** @param {Debt} one */
async function settle({ account, asset, amount }) {
  /** @type {{ asset: string, free: string }[]} */
  const balances = (await read(`accounts/${encodeURIComponent(account)}`, { limit: 1 })).balances;
  const usable = balances.filter(({ free }) => Number(free) > 0);
  if (!usable.length) return tell(w.noFunds);
  const options = Object.fromEntries(usable.map((it) => [it.asset, w.available(sum({ ...it, amount: it.free }))]));
  confirm({
    title: `${w.settle}: ${sum({ asset, amount })}`,
    text: w.settleText(account),
    fields: [
      { name: 'paidAsset', label: w.paidAsset, options },
      { name: 'paid', label: w.paid, kind: 'amount', unitFrom: 'paidAsset' },
      NOTE,
    ],
    review: 'all',
    yes: w.settle,
    change: (values) => write('debts/settle', { account, asset, ...values }),
  });
}

/** @param {Debt} one */
function writeOff(one) {
  confirm({
    title: `${w.writeOff}: ${sum(one)}`,
    text: w.writeOffText(one.account),
    fields: [NOTE],
    yes: w.writeOff,
    isBad: true,
    change: ({ note }) => write('debts/write-off', { account: one.account, asset: one.asset, note }),
  });
}

export function debts() {
  return list({
    ...w.list,
    name: 'debts',
    load: byOffset('debts', 'debts'),
    cells: (/** @type {Debt} */ one) => [
      when(one.since),
      customer(one.account, one.accountId),
      sum(one),
      brief(one.cause),
      actions(
        needs(
          action(w.settle, () => prepare(() => settle(one))),
          'bookFunds',
        ),
        needs(
          action(w.writeOff, () => writeOff(one), true),
          'bookFunds',
        ),
      ),
    ],
  });
}
