// statements: the dialog that shows the effect of a bank statement, and imports or approves it.
// Not here: the list of bank accounts (bank).

import { el } from '../core/dom.js';
import { bank } from '../text/operator-bank.js';
import { Refused, upload } from './api.js';
import { confirm } from './forms.js';
import { badge, customer, facts, fixedTable, number, sum, untrusted } from './parts.js';

const w = bank.statement;
const BYTES_MAX = 64 << 20;

/**
 * @typedef {{ day: string, amount: string, effect: string, reason: string | null, account: string | null,
 *   customerName: string, savedIban: boolean, name: string, iban: string, text: string }} Line
 * @typedef {{ asset: string, firstDay: string, lastDay: string, opening: string, closing: string,
 *   openingDifference: string, lines: number, skipped: number, repeated: boolean, pending: number | null,
 *   effects: { effect: string, count: number, amount: string }[], transfers: Line[] }} Preview
 */

/** @param {...import('../core/dom.js').Child} parts */
const stacked = (...parts) => el('span', { class: 'stack' }, ...parts);

/** @param {Line} one */
const cells = (one) => [
  one.day,
  number(one.amount),
  one.reason ? badge(bank.reasons[one.reason]) : w.effects[one.effect],
  stacked(one.account && customer(one.account, one.account === 'fees' ? 2 : undefined), untrusted(one.customerName)),
  stacked(untrusted(one.name), untrusted(one.iban), one.savedIban && el('span', { class: 'soft' }, w.saved)),
  untrusted(one.text),
];

/** @param {Preview} found */
function preview(found) {
  if (found.repeated) throw new Refused(409, w.repeated);
  const money = (/** @type {string} */ amount) => sum({ amount, asset: found.asset });
  /** @type {[string, string][]} */
  const effects = found.effects.map((one) => [w.effects[one.effect], w.total(one.count, money(one.amount))]);
  const remark = found.transfers.length < found.lines ? w.more(found.transfers.length) : '';
  return el(
    'div',
    { class: 'page' },
    facts([
      [w.period, w.days(found.firstDay, found.lastDay)],
      [w.balance, `${money(found.opening)} → ${money(found.closing)}`],
      Number(found.openingDifference) !== 0 && [w.difference, badge(money(found.openingDifference))],
      ...effects,
      found.skipped > 0 && [w.skipped, String(found.skipped)],
      found.pending !== null && [w.proposal, w.matches(found.pending)],
    ]),
    found.lines > 0 && fixedTable(w.lines, w.columns, found.transfers.map(cells), remark),
  );
}

/** @param {any} result */
function outcome(result) {
  if (result.proposal) return { told: w.proposed(result.proposal) };
  if (!result.imported) return { told: w.proposed(result.pending) };
  return { told: result.reconciled ? w.done : w.differs(sum({ amount: result.difference, asset: result.asset })) };
}

/**
 * Opens the dialog for a bank account. With `proposal`, the file must match that proposal's.
 * @param {{ asset: string, network: string, lastDay?: string | null }} account
 * @param {number} [proposal]
 */
export function importStatement({ asset, network, lastDay }, proposal) {
  /** @type {import('./forms.js').Spec[]} */
  const own = [
    { name: 'from', label: w.from, kind: 'date', hint: lastDay ? w.fromHint : w.firstHint, isOptional: true },
    { name: 'until', label: w.until, kind: 'date', hint: w.untilHint, isOptional: true },
  ];
  /** @param {import('./forms.js').Values} values @param {boolean} [isDryRun] */
  function send({ file, ...options }, isDryRun) {
    if (file.size > BYTES_MAX) throw new Refused(413, w.tooLarge);
    return upload('bank/statements', { asset, network, proposal, ...options, dryRun: isDryRun ? 'true' : '' }, file);
  }
  confirm({
    title: proposal ? w.approveTitle(proposal) : w.title,
    text: proposal ? w.approveText : w.text(lastDay),
    isWide: true,
    fields: [
      { name: 'file', label: w.file, kind: 'file' },
      { name: 'closing', label: w.closing, hint: w.closingHint, isOptional: true },
      { name: 'layout', label: w.layout, hint: w.layoutHint, isOptional: true },
      ...(proposal ? [] : own),
    ],
    review: 'all',
    effect: async (values) => preview(await send(values, true)),
    yes: proposal ? w.approve : w.yes,
    change: async (values) => outcome(await send(values)),
  }).classList.add('widest');
}
