// public: the words of the markets overview and of the fees page. They are loaded with those pages.

export const publicWords = {
  last: 'Last price',
  rates: 'Maker / taker fee',
  trading: 'Trading fees',
  tradingColumns: ['Market', 'Maker fee', 'Taker fee'],
  tradingText:
    'The maker fee applies to an order that rests in the order book before it trades. ' +
    'The taker fee applies to an order that trades immediately.',
  standard: 'Standard rates',
  own: 'Your rates',
  withdrawals: 'Withdrawal fees',
  withdrawalColumns: ['Asset', 'Network', 'Fee', 'Minimum'],
  withdrawalText: 'The fee is deducted from the amount that you withdraw. Deposits are free.',
  unavailable: 'The fees could not be loaded. Log in to see your rates, or try again later.',
};
