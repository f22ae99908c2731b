// change: the words of the dialog that changes an order. They are loaded with it.

export const changeWords = {
  /** @param {'BUY' | 'SELL'} side @param {string} market */
  changeOrder: (side, market) => `Change ${market} ${side === 'BUY' ? 'buy' : 'sell'} order`,
  keepsPlace: 'If you only reduce the amount, the order keeps its queue priority.',
  meetsOthers: 'At this price the order will fill immediately.',
  losesPlace: 'The order will be replaced and lose its queue priority.',
  newID: 'The order will be replaced and get a new ID.',
  trailsAnew: 'The order will be replaced, and will trail from the current price or from its trigger price.',
  linked:
    'A linked order can only be reduced. Both orders of an OCO are reduced together. ' +
    'To change a price or trigger, cancel the orders and place them again.',
  triggered: 'The order has triggered in the meantime. Check your open orders.',
  trailStep: 'Enter a distance in steps of 0.01 %.',
  /** @param {string} amount */ filled: (amount) => `Enter more than the ${amount} already filled.`,
  /** @param {string} amount */ onlyLess: (amount) => `Enter less than ${amount}.`,
  changed: 'Order changed',
  notOpen: { title: 'Order no longer open', text: 'It was already filled or cancelled. See your order history.' },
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
