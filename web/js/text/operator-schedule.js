// operator-schedule: the console's texts for auctions and delistings.

import { many } from './operator.js';

export const schedule = {
  auction: 'Auction',
  auctionText: 'The market collects limit orders, executes them at one price, and then trades continuously.',
  startAuction: 'Open with auction',
  duration: 'Auction length (seconds)',
  durationHint: 'Optional. Without an auction, the market starts halted.',
  start: 'Auction start (UTC)',
  nowHint: 'Optional. Leave it empty to act now.',
  haltText: 'The auction is cancelled, and the market stays closed. Its orders wait for the next auction.',
  /** @param {string} time */ planned: (time) => `Auction at ${time}`,
  noPrice: 'No orders cross',
  /** @param {string} time */ remaining: (time) => `${time} left`,
  ending: 'Ending',
  delist: 'Delist',
  time: 'Time (UTC)',
  /** @param {string} time */ delisting: (time) => `Delisting at ${time}`,
  /** @param {number} orders @param {number} accounts @param {boolean} hasMore */
  delistText: (orders, accounts, hasMore) =>
    'The market closes and all its open orders expire: ' +
    `currently ${hasMore ? 'at least ' : ''}${many(orders, 'order')} of ${many(accounts, 'customer')}. ` +
    'Balances and history stay. Resuming reopens the market, but does not restore the orders.',
  announced: 'The site and the API announce this time. If email is set up, customers with open orders get a notice.',
  immediate: 'The market closes now, without an announcement.',
  /** @param {string} name @param {number} count */
  delisted: (name, count) => `${name} is delisted. ${many(count, 'order')} removed.`,
  /** @param {string} name */
  partlyDelisted: (name) => `${name} is delisted, but some orders may still be open. Delist it again.`,
  keep: 'Cancel delisting',
  keepText: 'The market stays listed, and the announcement is withdrawn.',
};
