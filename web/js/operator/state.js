// state: what the console knows, as the admin port said it last.
// Not here: asking for it (watch), elements.

import { createStore } from '../core/store.js';

/**
 * @typedef {{ id: number, standing: string, address: string, connected: boolean, lastSeen: number | null,
 *   leader?: boolean, ready?: boolean, reason?: string, version?: string, clientAddress?: string, zone?: string,
 *   adminAddress?: string, appliedIndex?: number, behind?: number, syncTime?: number, clockOffset?: number,
 *   freeBytes?: number, residentBytes?: number, uptimeSeconds?: number }} Member
 * @typedef {{ self: number, time: number, needed: number, demo: boolean, nodes: Member[],
 *   agreement: { index: number, equal: number[], different: number[] } | null }} Nodes
 * @typedef {{ time: number, commands: number, commitTime: number, syncTime: number, slowestLag: number,
 *   connections: number }} Figures
 * @typedef {{ number: number, person: number, command: string, agreed: number[], ends: number, named: string,
 *   fields: { name: string, value: string }[], previous?: Record<string, string> }} Proposal
 * @typedef {{ text: string, begins: number, ends: number, stops: boolean }} Notice
 * @typedef {{ name: string, base: string, quote: string, status: string, auction: any }} Market
 * @typedef {{ person: number, name: string, state: string, roles: string[], account: string | null,
 *   factor: boolean, passkeys?: number, factorEnds: number }} Person
 * @typedef {{ acknowledged?: number, lost?: number, longestGap?: number,
 *   nodes?: { address: string, there: boolean, found: number }[] }} Count
 */

export const store = createStore({
  isIn: false,
  /** Whether the session ended while the console was open. */
  isExpired: false,
  /** The person's name; empty with the admin token. */
  who: '',
  /** The operator's id; `null` with the admin token. */
  person: /** @type {number | null} */ (null),
  /** Unknown until the node has answered, which needs a quorum. */
  privileges: /** @type {string[] | undefined} */ (undefined),
  /** The exchange's branding. */
  about: { name: 'Castle', hasLogo: false },
  /** Since when nobody answers, milliseconds; 0 while somebody does. */
  silentSince: 0,
  nodes: /** @type {Nodes | undefined} */ (undefined),
  figures: /** @type {Figures[]} */ ([]),
  /** The lengths of the queues: pending sign-ups, withdrawals under review, held deposits and so on. */
  signUps: 0,
  withdrawals: 0,
  held: 0,
  unassigned: 0,
  debts: 0,
  proposals: /** @type {Proposal[]} */ ([]),
  notice: /** @type {Notice | null} */ (null),
  /** When a snapshot was saved on this node, in seconds; 0: not since it started. */
  savedAt: 0,
  markets: /** @type {Market[]} */ ([]),
  people: /** @type {Person[]} */ ([]),
  count: /** @type {Count} */ ({}),
  /**
   * Why a list cannot be shown, by its name.
   * @type {Record<string, string>}
   */
  reasons: {},
  /** The names of the lists that have been read at least once. */
  loaded: new Set(['nodes']),
});

/**
 * A market that awaits its auction can have the status of a delisted one.
 * @param {Market} market
 */
export const isListed = ({ status, auction }) => status !== 'BREAK' || !!auction;

/**
 * Rates how near a market is to trading, as `mostOpen` does on the site.
 * @param {Market} market
 */
const openness = (market) => ['AUCTION', 'TRADING'].indexOf(market.status) + +isListed(market);

/** Returns the markets in the order in which they are offered: those that trade first, and delisted ones last. */
export const offeredMarkets = () => [...store.state.markets].sort((a, b) => openness(b) - openness(a));

/** @returns {string | undefined} the asset that most open markets are quoted in */
export function usualQuote() {
  const markets = offeredMarkets();
  const quotes = markets.filter((one) => openness(one) === openness(markets[0])).map((one) => one.quote);
  const count = (/** @type {string} */ asset) => quotes.filter((one) => one === asset).length;
  return [...new Set(quotes)].sort((a, b) => count(b) - count(a))[0];
}
