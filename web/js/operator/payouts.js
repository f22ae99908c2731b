// payouts: reviews a bank account's withdrawals together, exports them, and lists the batches.
// Not here: single withdrawals (withdrawals).

import { saveFile } from '../core/csv.js';
import { plain, units } from '../core/decimal.js';
import { el, say } from '../core/dom.js';
import { bank } from '../text/operator-bank.js';
import { desk } from '../text/operator-desk.js';
import { needs } from './access.js';
import { Refused, read, readAnswer, write } from './api.js';
import { confirm, prepare, tell } from './forms.js';
import { PAGE, list } from './list.js';
import { action, actions, customer, fixedTable, number, sum, untrusted, when, whole } from './parts.js';
import { causesOf } from './withdrawals.js';

const w = bank.payouts;

/**
 * @typedef {import('./withdrawals.js').Withdrawal} Withdrawal
 * @typedef {{ asset: string, network: string }} Account
 * @typedef {{ number: number, id: string, asset: string, network: string, count: number, amount: string,
 *   createdAt: number }} Batch
 */

/**
 * Reads all withdrawals of a stage.
 * @param {Account} account @param {string} stage
 * @returns {Promise<{ withdrawals: Withdrawal[], selection: string, others: number }>}
 */
async function readAll({ asset, network }, stage) {
  const query = { asset, network, stage, limit: 500 };
  const all = await read('bank/payouts', query);
  for (let offset = all.next; offset !== null; ) {
    const page = await read('bank/payouts', { ...query, offset, selection: all.selection });
    all.withdrawals.push(...page.withdrawals);
    offset = page.next;
  }
  return all;
}

/** @param {Withdrawal} one */
const cells = (one) => [
  customer(one.account, one.accountId),
  number(one.amount),
  untrusted(one.holder ?? ''),
  whole(one.address),
];

/**
 * Lets the operator leave withdrawals out, and submits the others.
 * @param {Account} account @param {'review' | 'export'} stage @param {(result: any) => Promise<string>} finish
 */
async function select(account, stage, finish) {
  const { title, text, yes, none } = w[stage];
  const { withdrawals, selection, others } = await readAll(account, stage);
  const remark = others ? w.others(others) : '';
  if (!withdrawals.length) return tell(`${none} ${remark}`);
  const total = el('p', { role: 'status' });
  const boxes = withdrawals.map((one) =>
    el('input', { type: 'checkbox', checked: true, 'aria-label': `${one.account}, ${sum(one)}`, onchange: count }),
  );
  function count() {
    const chosen = withdrawals.filter((_, at) => boxes[at].checked);
    const amount = plain(chosen.reduce((all, one) => all + units(one.amount), 0n));
    say(total, w.total(chosen.length, sum({ amount, asset: account.asset })));
  }
  count();
  const causes = (/** @type {Withdrawal} */ one) => causesOf(one).map(([label]) => label);
  const lines = withdrawals.map((one, at) => [boxes[at], ...cells(one), causes(one).join(', ')]);
  const columns = [w.include, ...w.columns, stage === 'review' ? w.why : ' >'];
  confirm({
    title,
    text,
    isWide: true,
    body: [el('div', { class: 'page' }, fixedTable(w.list, columns, lines, remark)), total],
    yes,
    async change() {
      const except = withdrawals.filter((_, at) => !boxes[at].checked).map(({ id }) => id);
      const body = { asset: account.asset, network: account.network, selection, except };
      return { told: await finish(await write(`bank/payouts/${stage === 'review' ? 'approve' : stage}`, body)) };
    },
  }).classList.add('widest');
}

/** @param {Batch} batch */
async function download(batch) {
  saveFile(`${batch.id}.xml`, (await readAnswer(`bank/batches/${batch.number}/file`)).text, 'application/xml');
}

/** @param {Batch} batch */
async function exported(batch) {
  try {
    await download(batch);
    return w.exported(batch.id);
  } catch (error) {
    if (!(error instanceof Refused)) throw error;
    return w.notSaved(batch.id);
  }
}

/** @param {Account} account */
export const payoutActions = (account) => [
  needs(
    action(w.review.title, () => prepare(() => select(account, 'review', async (it) => w.approved(it)))),
    'approveWithdrawal',
  ),
  needs(
    action(w.export.title, () => prepare(() => select(account, 'export', exported))),
    'exportPayouts',
  ),
];

/** @param {string} title @param {string} text @param {(Withdrawal & { reference?: string })[]} withdrawals */
function show(title, text, withdrawals) {
  const lines = withdrawals.map((one) => [
    ...cells(one),
    whole(one.reference ?? one.txId),
    desk.withdrawalStates[one.state] ?? one.state,
  ]);
  const body = [el('div', { class: 'page' }, fixedTable(w.list, [...w.columns, ...w.batchColumns], lines))];
  confirm({ title, text, isWide: true, body }).classList.add('widest');
}

/** @param {Account} account */
export const showLate = async (account) => show(w.late, w.lateText, (await readAll(account, 'late')).withdrawals);

/** @param {Batch} batch */
const showBatch = async (batch) =>
  show(batch.id, w.batchText, (await read(`bank/batches/${batch.number}`)).withdrawals);

export function batches() {
  return list({
    ...w.batches,
    name: 'batches',
    /** @returns {Promise<{ items: Batch[], next: unknown }>} */
    async load(before) {
      const page = await read('bank/batches', { before, limit: PAGE });
      return { items: page.batches, next: page.next };
    },
    cells: (one) => [
      when(one.createdAt),
      one.id,
      String(one.count),
      sum(one),
      actions(
        action(w.show, () => prepare(() => showBatch(one))),
        needs(
          action(w.download, () => prepare(() => download(one))),
          'exportPayouts',
        ),
      ),
    ],
  });
}
