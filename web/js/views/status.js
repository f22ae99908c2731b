// status: tells a trader that the market is halted, in an auction, or about to be delisted.
// Not here: fetching the status (market/venue) and the indicative price (market/feed).

import { text } from '../core/decimal.js';
import { el, say } from '../core/dom.js';
import { minute, span } from '../core/time.js';
import { store } from '../market/state.js';
import { t } from '../text/text.js';

const { state } = store;

/** @typedef {import('../market/rules.js').Market} Market */

/** @param {Market} market @returns {string} a word for the status, or nothing during continuous trading */
export function statusName({ isOpen, isListed, auction }) {
  if (auction?.running) return t('market.auction');
  return isOpen ? '' : t(isListed ? 'market.halted' : 'market.delisted');
}

/** @param {Market} [market] @returns {string} empty unless a delisting is scheduled */
export const delistingText = (market) =>
  market?.delistTime ? t('market.delisting', { time: minute(market.delistTime * 1000) }) : '';

/** @param {Market} market */
function statusText({ isOpen, isListed, auction }) {
  if (auction?.running) return t('market.auctionText');
  if (auction) return t('market.opensText', { time: minute(auction.startTime * 1000) });
  return isOpen ? '' : t(isListed ? 'market.haltedText' : 'market.delistedText');
}

/** @param {Market} market */
function indicationText(market) {
  const { indication } = state;
  if (!market.auction?.running || !indication || state.isOld) return '';
  const { price, volume, remaining } = indication;
  const result = price
    ? t('market.indication', {
        price: `${text(price)} ${market.quote}`,
        volume: `${text(volume)} ${market.base}`,
      })
    : t('market.noIndication');
  return `${result} ${remaining ? t('market.remaining', { time: span(remaining / 1000) }) : t('market.ending')}`;
}

/** Returns the notices above the order button. The indication is a timer, so screen readers do not repeat it. */
export function marketStatus() {
  const lines = ['status', 'timer', 'status'].map((role) => el('p', { class: 'doubt', role, hidden: true }));
  store.on(['market', 'indication', 'link'], () => {
    const { market } = state;
    if (!market) return;
    const delisting = market.delistTime ? `${delistingText(market)}. ${t('market.delistingText')}` : '';
    [statusText(market), indicationText(market), delisting].forEach((sentence, i) => {
      say(lines[i], sentence);
      lines[i].hidden = !sentence;
    });
  });
  return lines;
}
