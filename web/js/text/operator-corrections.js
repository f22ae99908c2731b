// operator-corrections: the console's texts for corrections.

export const corrections = {
  correct: 'Correct',
  correctText:
    'The deposit stays on record, and each customer gets an email about the correction. If the customer has spent ' +
    'the funds, the rest becomes a debt.',
  original: 'Original',
  kind: 'What happened',
  kinds: {
    move: 'It belongs to another customer',
    recall: 'The bank or chain took it back',
    fees: 'The fee account should get it',
  },
  recipient: 'Right customer',
  recipientHint: 'Only for another customer: account name, email address or payment reference.',
  recipientWrong: 'must be entered if the funds belong to another customer, and otherwise be empty',
  payer: 'Paid by',
  fees: 'The fee account',
  undo: 'Undo',
  undoText: 'A new correction returns the funds to the account that paid them. The earlier one stays on record.',
  compensate: 'Compensate',
  compensateTitle: /** @param {number} id */ (id) => `Compensate trade ${id}`,
  compensateText: 'The trade stays final. Its compensations together cannot exceed its amount in that asset.',
  paidTo: 'Paid to',
  buyer: /** @param {string} account */ (account) => `The buyer, ${account}`,
  seller: /** @param {string} account */ (account) => `The seller, ${account}`,
  trade: /** @param {string} amount @param {string} total */ (amount, total) => `${amount} for ${total}`,
  /** @param {string} amount @param {string | null} from @param {string | null} to `null` is the bank or chain */
  effect: (amount, from, to) =>
    `${amount} is ${[from && `debited from ${from}`, to && `credited to ${to}`].filter(Boolean).join(' and ')}.`,
  book: 'Book correction',
};
