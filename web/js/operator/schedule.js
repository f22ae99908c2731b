// schedule: halts, reopens and delists a market, and shows its auction and delisting time.
// Not here: the table and the other changes of a market (markets).

import { el } from '../core/dom.js';
import { span } from '../core/time.js';
import { schedule as w } from '../text/operator-schedule.js';
import { words } from '../text/operator.js';
import { needs } from './access.js';
import { Refused, write } from './api.js';
import { confirm, prepare } from './forms.js';
import { readOrders } from './orders.js';
import { action, badge, number } from './parts.js';

/** @typedef {import('./state.js').Market & Record<string, any>} Market */

/** @param {Market} market */
export const pair = (market) => `${market.base}/${market.quote}`;

/** @param {number} microseconds */
const utc = (microseconds) => `${new Date(microseconds / 1000).toISOString().slice(0, 16).replace('T', ' ')} UTC`;

/** @param {Market} market */
export function statusCell({ status, auction, delistsAt, base, quote }) {
  const details = [
    auction && !auction.running && w.planned(utc(auction.startTime)),
    auction?.running &&
      (auction.price ? `${number(auction.volume)} ${base} at ${number(auction.price)} ${quote}` : w.noPrice),
    auction?.running && (auction.remainingTime ? w.remaining(span(auction.remainingTime / 1e6)) : w.ending),
    delistsAt && w.delisting(utc(delistsAt)),
  ];
  return el(
    'div',
    { class: 'lines' },
    badge(words.markets.states[status], status !== 'TRADING'),
    ...details.filter(Boolean).map((line) => el('div', { class: 'soft' }, line)),
  );
}

/**
 * Returns the link that halts or resumes a market. A halt also cancels its auction.
 * @param {Market} market
 */
export function haltAction(market) {
  const halts = market.status === 'TRADING' || Boolean(market.auction);
  const verb = halts ? words.markets.halt : words.markets.resume;
  const status = !halts ? 'TRADING' : market.status === 'BREAK' ? 'BREAK' : 'HALT';
  const open = () =>
    confirm({
      title: `${verb} ${pair(market)}`,
      text: market.auction ? w.haltText : halts ? words.markets.haltText : words.markets.resumeText,
      yes: verb,
      isBad: halts,
      change: () => write(`symbols/${market.name}/status`, { status }),
    });
  return needs(action(verb, open), 'haltMarkets');
}

/** @param {Market} market */
export function auctionAction(market) {
  const open = () =>
    confirm({
      title: `${w.auction}: ${pair(market)}`,
      text: w.auctionText,
      fields: [
        { name: 'seconds', label: w.duration, kind: 'integer', value: 300 },
        { name: 'at', label: w.start, kind: 'time', isOptional: true, hint: w.nowHint },
      ],
      yes: w.startAuction,
      change: (values) => write(`symbols/${market.name}/auction`, values),
    });
  return market.status !== 'TRADING' && needs(action(w.auction, open), 'haltMarkets');
}

/** @param {Market} market */
async function delistNow(market) {
  let [after, expired] = [null, 0];
  do {
    /** @type {any} */
    const step = await write(`symbols/${market.name}/delist`, { after }).catch((error) => {
      throw after === null ? error : new Refused(0, w.partlyDelisted(pair(market)));
    });
    [after, expired] = [step.next, expired + step.cancelled];
  } while (after !== null);
  return { told: w.delisted(pair(market), expired) };
}

/** @param {Market} market */
async function delist(market) {
  const { items: orders, next } = await readOrders({ symbol: market.name }, undefined, 500);
  const accounts = new Set(orders.map((one) => one.account)).size;
  confirm({
    title: `${w.delist} ${pair(market)}`,
    text: w.delistText(orders.length, accounts, next !== null),
    fields: [{ name: 'at', label: w.time, kind: 'time', isOptional: true, hint: w.nowHint }],
    review: 'all',
    effect: ({ at }) => (at ? w.announced : w.immediate),
    yes: w.delist,
    isBad: true,
    change: ({ at }) => (at ? write(`symbols/${market.name}/delist`, { at }) : delistNow(market)),
  });
}

/** @param {Market} market */
export function delistAction(market) {
  const keep = () =>
    confirm({
      title: `${w.keep}: ${pair(market)}`,
      text: w.keepText,
      yes: w.keep,
      change: () => write(`symbols/${market.name}/delist`, { cancel: true }),
    });
  const link = market.delistsAt ? action(w.keep, keep) : action(w.delist, () => prepare(() => delist(market)), true);
  return needs(link, 'configureMarkets');
}
