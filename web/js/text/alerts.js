// alerts: the words of the price alert dialog. They are loaded with it.

export const alertWords = {
  /** @param {string} market */ about: (market) => `Price alert for ${market}`,
  text: 'Alerts work only while this page is open.',
  add: 'Add alert',
  forget: 'Delete',
  /** @param {number} count */ most: (count) => `The limit is ${count} alerts. Delete one first.`,
};
