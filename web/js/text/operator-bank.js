// operator-bank: the console's texts for bank accounts, statements and payouts.

import { many } from './operator.js';

const statement = {
  title: 'Import statement',
  /** @param {string | null} [lastDay] */
  text: (lastDay) =>
    'Choose a camt.053 or CSV file from your bank. You will see its effect before anything is booked.' +
    (lastDay ? ` The last import ended on ${lastDay}. Lines that are already imported are skipped.` : ''),
  approveTitle: /** @param {number} number */ (number) => `Approve proposal ${number}`,
  approveText: 'Download the same days from the bank yourself, in the same format. Your file must match.',
  file: 'Statement file',
  closing: 'Closing balance',
  closingHint: 'Only for a CSV file without balances.',
  layout: 'CSV layout',
  layoutHint: 'Only if an error asks for it, such as date=Booked;amount=Sum. It is saved.',
  from: 'First day',
  firstHint: 'The day on which the books begin to follow the statements. Default: the file’s first.',
  fromHint: 'Only if an earlier import was wrong, and the file does not continue it.',
  until: 'Last day',
  untilHint: 'Only if the statement ends before or after its last line.',
  tooLarge: 'The file is larger than 64 MiB. Download a shorter period.',
  repeated: 'This statement is already imported.',
  period: 'New days',
  /** @param {string} first @param {string} last */
  days: (first, last) => (first === last ? last : `${first} to ${last}`),
  /** @param {number} count @param {string} amount */
  total: (count, amount) => (count === 1 ? `1 line of ${amount}` : `${count} lines, together ${amount}`),
  balance: 'Balance',
  difference: 'Opening balance less the books',
  skipped: 'Lines skipped',
  proposal: 'Proposal',
  matches: /** @param {number} number */ (number) => `This file matches proposal ${number}`,
  /** @type {Record<string, string>} */
  effects: {
    credit: 'Deposit',
    returned: 'Returned payout',
    payout: 'Confirmed payout',
    debit: 'Unexpected payout',
    recall: 'Recalled deposit',
    charge: 'Bank charge',
    booked: 'Already booked',
    offset: 'Returned item',
    unassigned: 'Unassigned',
  },
  lines: 'Lines',
  columns: ['Day', 'Amount>', 'Effect', 'Customer', 'Other party', 'Text*'],
  saved: 'Saved by the customer',
  more: /** @param {number} count */ (count) => `Only ${count} lines are shown, preferring those that need attention.`,
  yes: 'Import',
  approve: 'Approve',
  proposed: /** @param {number} number */ (number) =>
    `Proposal ${number} waits for another operator, who approves it with their own download.`,
  done: 'The statement is imported, and the books equal the bank’s.',
  differs: /** @param {string} amount */ (amount) =>
    `The statement is imported. The bank’s balance less the books is ${amount}: see the bookings in transit.`,
};

const payouts = {
  review: {
    title: 'Review payouts',
    text: 'Clear any withdrawal that you want to decide on the Reviews page. The others are approved together.',
    yes: 'Approve',
    none: 'No withdrawal awaits your approval.',
  },
  export: {
    title: 'Export payouts',
    text: 'These withdrawals become one batch, and can no longer be cancelled. Upload its file to your bank.',
    yes: 'Export',
    none: 'No approved withdrawal awaits its export.',
  },
  list: 'Payouts',
  include: 'Include',
  columns: ['Customer', 'Amount>', 'Account holder*', 'IBAN'],
  why: 'Reviewed because*',
  batchColumns: ['Reference', 'Status'],
  others: /** @param {number} count */ (count) => `${many(count, 'other')} must be decided on the Reviews page.`,
  total: /** @param {number} count @param {string} amount */ (count, amount) => `${many(count, 'payout')}, ${amount}`,
  /** @param {{ approved: number, waiting: number }} result */
  approved: ({ approved, waiting }) =>
    `Approved ${many(approved, 'payout')}.${waiting ? ` Another operator must approve ${waiting} more.` : ''}`,
  exported: /** @param {string} id */ (id) => `The batch is saved as ${id}.xml. Upload it to your bank.`,
  notSaved: /** @param {string} id */ (id) => `Batch ${id} is exported, but its file was not saved. Choose Download.`,
  batches: { title: 'Batches', columns: ['Exported', 'Batch', 'Payouts>', 'Amount>', ' >'], none: 'No batches.' },
  show: 'Show',
  download: 'Download',
  batchText: 'If your bank takes no file, pay each payout that is marked as sent once, with its reference as the text.',
  late: 'Unconfirmed payouts',
  lateText: 'No statement has shown these within five days. Ask the bank before you refund one on the Reviews page.',
};

export const bank = {
  statement,
  payouts,
  accounts: {
    title: 'Bank accounts',
    columns: ['Account', 'Last statement', 'Closing balance>', 'In transit>', 'Status', ' >'],
    none: 'No network is a bank. Add one with the address format iban.',
  },
  reconciled: 'Reconciled',
  differs: /** @param {string} amount */ (amount) => `Differs by ${amount}`,
  noStatement: 'No statement',
  busy: 'Working',
  late: /** @param {number} count */ (count) => many(count, 'unconfirmed payout'),
  transit: {
    title: 'Bookings in transit',
    columns: ['Booked', 'Customer', 'Amount>', 'Bank’s id', 'Status', ' >'],
    none: 'The statements have shown every booking.',
  },
  overdue: 'Missing from the statements',
  expected: 'Expected',
  undo: 'Undo',
  undoText: 'Undo it only if the bank will never show it. If the customer has spent a credit, the rest becomes a debt.',
  /** @type {Record<string, string>} */
  reasons: {
    reported: 'No owner',
    noReference: 'No valid reference',
    severalReferences: 'Several references',
    resemblesBooking: 'Resembles a booking by hand',
    belowMinimum: 'Below the minimum',
    unknownPayment: 'Unknown payment',
    openingBalance: 'Opening balance',
    notBookable: 'Could not be booked',
  },
  book: 'Book a bank transfer',
  bookText: 'Use this for a transfer that cannot wait for the statement. It is in transit until a statement shows it.',
  bookYes: 'Book',
  noNetwork: 'No network takes bank transfers. Add one with the address format iban.',
  reference: 'Payment reference',
  customerHint: 'Only if the reference is missing or wrong: an email address or account.',
  either: 'Enter either the payment reference or the customer.',
  txId: 'Bank’s transaction id',
  holder: 'Account holder',
  effect: /** @param {string} customer */ (customer) =>
    `The transfer is credited to ${customer}, unless it has to wait for a review or a verification level.`,
  /** @type {Record<string, string>} */
  results: {
    credited: 'The transfer is credited.',
    pending: 'The transfer is booked, and waits for a review or a verification level.',
    repeated: 'This transfer was already booked. Nothing has changed.',
  },
  ready: 'Ready to export',
  refund: 'Refund',
  refundText: 'Refund it only if the bank will never pay it. If a statement shows it, the customer is debited again.',
};
