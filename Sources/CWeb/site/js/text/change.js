// change: the words of the dialog that changes an order. They are loaded with it.

export const changeWords = {
  /** @param {'BUY' | 'SELL'} side @param {string} market */
  changeOrder: (side, market) => `Change: ${side === 'BUY' ? 'buy' : 'sell'} ${market}`,
  keepsPlace: 'With a smaller amount alone it keeps its place in the queue.',
  meetsOthers: 'At this price it trades at once.',
  losesPlace: 'It is cancelled and placed anew, behind the others at its price.',
  changed: 'Order changed',
  notOpen: { title: 'Order no longer open', text: 'It was filled or cancelled first. See your order history.' },
  notReplaced: {
    title: 'Order cancelled, not replaced',
    /** @param {string} reason */ text: (reason) => `The new order was rejected. ${reason}`,
  },
  twoSteps: {
    title: 'Cancel the order and place a new one?',
    text: 'The exchange cannot change an order in one step yet. If the new order is rejected, yours stays cancelled.',
    yes: 'Cancel and replace',
  },
};
