// state: what the console knows, as the admin port said it last.
// Not here: asking for it (watch), elements.

import { createStore } from '../core/store.js';

/**
 * @typedef {{ id: number, standing: string, address: string, connected: boolean, lastSeen: number | null,
 *   leader?: boolean, ready?: boolean, reason?: string, version?: string, clientAddress?: string,
 *   zone?: string, appliedIndex?: number, behind?: number, syncTime?: number, clockOffset?: number, freeBytes?: number,
 *   residentBytes?: number, uptimeSeconds?: number }} Member
 * @typedef {{ self: number, time: number, needed: number, demo: boolean, nodes: Member[],
 *   agreement: { index: number, equal: number[], different: number[] } | null }} Nodes
 * @typedef {{ time: number, commands: number, commitTime: number, syncTime: number, slowestLag: number,
 *   connections: number }} Figures
 * @typedef {{ id: string, state: string, account: string, asset: string, amount: string, fee: string,
 *   network: string, address: string, requestedAt: number, tag?: string, txId?: string, agreed?: number,
 *   needed?: number, depositReversed?: boolean }} Withdrawal `needed`: how many people it takes
 * @typedef {{ id: string, account: string, asset: string, amount: string, network: string, txId: string,
 *   confirmations: number, needed: number, seenAt: number }} Deposit
 * @typedef {{ asset: string, held: string, owed: string, fees: string, inFlight: string, missing: string,
 *   short: boolean, reported: boolean, toldAt: number }} Holding
 * @typedef {{ id: string, status: string, account: string, asset: string, amount: string, network: string,
 *   txId: string, reportedAt: number }} Reversal
 * @typedef {{ asset: string, network: string, deposits: boolean, withdrawals: boolean, fee: string, aloneMax: string,
 *   oneMax: string, confirmations: number }} Network
 * @typedef {{ number: number, person: number, command: string, agreed: number[], ends: number,
 *   fields: { name: string, value: string, current?: string }[] }} Proposal
 * @typedef {{ text: string, begins: number, ends: number, stops: boolean }} Notice
 * @typedef {{ name: string, base: string, quote: string, status: string }} Market
 * @typedef {{ number: number, time: string, actor: string, person: number | null, action: string,
 *   about: number | null, details: string }} AuditRecord
 * @typedef {{ person: number, name: string, state: string, roles: string[], account: string | null,
 *   factor: boolean }} Person
 * @typedef {{ account: string, order: { orderId: number, symbol: string, side: string, type: string, price: string,
 *   origQty: string, executedQty: string, time: number } }} Order
 * @typedef {{ acknowledged?: number, lost?: number, longestGap?: number,
 *   nodes?: { address: string, there: boolean, found: number }[] }} Count
 */

export const store = createStore({
  isIn: false,
  /** The person's name; empty with the admin token. */
  who: '',
  /** Since when nobody answers, milliseconds; 0 while somebody does. */
  silentSince: 0,
  nodes: /** @type {Nodes | undefined} */ (undefined),
  figures: /** @type {Figures[]} */ ([]),
  withdrawals: /** @type {Withdrawal[]} */ ([]),
  /** Approved ones that have not arrived yet. */
  payments: /** @type {Withdrawal[]} */ ([]),
  deposits: /** @type {Deposit[]} */ ([]),
  holdings: /** @type {Holding[]} */ ([]),
  reversals: /** @type {Reversal[]} */ ([]),
  networks: /** @type {Network[]} */ ([]),
  proposals: /** @type {Proposal[]} */ ([]),
  notice: /** @type {Notice | null} */ (null),
  /** When a snapshot was saved on this node, in seconds; 0: not since it started. */
  savedAt: 0,
  markets: /** @type {Market[]} */ ([]),
  records: /** @type {AuditRecord[]} */ ([]),
  people: /** @type {Person[]} */ ([]),
  orders: /** @type {Order[]} */ ([]),
  count: /** @type {Count} */ ({}),
  /**
   * Why a list cannot be shown, by its name.
   * @type {Record<string, string>}
   */
  reasons: {},
});
