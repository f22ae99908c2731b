// operator-books: the console's texts for unassigned money and debts.

const unassigned = {
  list: {
    title: 'Unassigned money',
    columns: ['Listed', 'Amount>', 'Transaction', 'Details*', 'Reason', ' >'],
    none: 'All money has an owner.',
  },
  party: 'Other party',
  text: 'Text',
  why: 'Unassigned because',
  unconfirmed: 'Unconfirmed',
  unconfirmedText: 'It can be assigned once the connector reports it as confirmed.',
  assign: 'Assign',
  creditText: 'Before you credit a customer, ask them for proof that they sent this money.',
  debitText: 'This money has left. Name the customer who received it, or the record that explains it.',
  to: 'It belongs to',
  customer: 'A customer',
  fees: 'The exchange (fee account)',
  charge: 'The exchange, as a charge or loss',
  /** @param {string} amount @param {string} account @param {string} id */
  booking: (amount, account, id) => `The booking of ${amount} for ${account} (${id})`,
  /** @param {string} amount @param {string} account @param {string} time */
  recall: (amount, account, time) => `A recall of the deposit of ${amount} to ${account} (${time})`,
  payout: /** @param {string} amount @param {string} account */ (amount, account) =>
    `The payout of ${amount} to ${account}`,
  batch: /** @param {string} id @param {string} amount */ (id, amount) => `The open payouts of ${id} (${amount})`,
  offset: /** @param {string} amount @param {string} id */ (amount, id) => `The opposite item of ${amount} (${id})`,
  ownerHint: 'Account name, email address, payment reference or deposit tag.',
  needed: 'must be entered for a customer',
  part: 'Only this part',
  effect: 'Any part of the item that this does not explain stays listed. A booking’s difference goes to its customer.',
  creditEffect: /** @param {string} account */ (account) => `The amount is credited to ${account}.`,
  debitEffect: /** @param {string} account */ (account) =>
    `The amount is debited from ${account}. The part that the balance cannot cover becomes a debt.`,
  return: 'Return',
  returnText: 'The money is paid back, with the next batch or by the connector.',
  dismiss: 'Dismiss',
  dismissText: 'Use this only if the transfer is already in the books. It leaves this list, and no funds move.',
  unlisted: 'Assign an unlisted deposit',
  unlistedText:
    'Use this for a deposit to a shared address that is not in the list. ' +
    'Copy its details from your wallet, because the exchange cannot check them.',
  output: 'Output index',
  evenIfDismissed: 'Assign even if it was dismissed',
  dismissedHint: 'First check that the deposit was not refunded.',
  repeated: 'This deposit was already assigned to the customer. Nothing was credited again.',
  noShared: 'No network uses a shared address, so no deposit needs a tag.',
};

const debts = {
  list: { title: 'Debts', columns: ['Since', 'Customer', 'Owes>', 'Cause', ' >'], none: 'No customer has a debt.' },
  settle: 'Settle',
  settleText: /** @param {string} account */ (account) =>
    `${account} pays the fee account in another asset, and can trade and withdraw again.`,
  paidAsset: 'Paid in',
  paid: 'Amount paid',
  available: /** @param {string} amount */ (amount) => `${amount} available`,
  noFunds: 'The main account has no free funds. Use exctl debt settle for a sub-account.',
  writeOff: 'Write off',
  writeOffText: /** @param {string} account */ (account) =>
    `The fee account bears the loss, and ${account} can trade and withdraw again.`,
};

export const books = { unassigned, debts };
