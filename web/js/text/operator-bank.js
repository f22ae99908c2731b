// operator-bank: the console's texts for bank transfers.

export const bank = {
  book: 'Book a bank transfer',
  bookText: 'Copy the fields from the bank statement. Each transaction id is booked only once.',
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
  ready: 'Ready to send',
  wasSent: 'This withdrawal was already marked as sent. Check the audit log before you pay it.',
  steps: {
    sent: {
      label: 'Send',
      yes: 'Mark as sent',
      text: 'Make the transfer only after the status is Sent. Until then, the customer can still cancel it.',
    },
    confirm: {
      label: 'Confirm',
      yes: 'Confirm',
      text: 'Confirm once the transfer is on the bank statement. This debits the customer, and cannot be undone.',
    },
    fail: {
      label: 'Refund',
      yes: 'Refund',
      text: 'Refund only if the bank has rejected or returned the transfer, or the customer will be paid twice.',
    },
  },
};
