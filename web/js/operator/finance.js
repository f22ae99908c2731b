// finance: fee revenue, liabilities against holdings, and the connectors' findings.
// Not here: single deposits and withdrawals (deposits, withdrawals).

import { download } from '../core/csv.js';
import { text, units } from '../core/decimal.js';
import { el } from '../core/dom.js';
import { span } from '../core/time.js';
import { desk } from '../text/operator-desk.js';
import { words } from '../text/operator.js';
import { needs } from './access.js';
import { read, write } from './api.js';
import { NOTE, confirm, prepare } from './forms.js';
import { PAGE, byOffset, card, group, list } from './list.js';
import { action, actions, button, choice, facts, filters, number, when } from './parts.js';
import { proposalMark } from './proposals.js';
import { store } from './state.js';
import * as watch from './watch.js';

const w = desk.finance;

/**
 * @typedef {{ network: string, wallet: string, amount: string, toldAt: number, counted?: boolean }} Wallet
 * @typedef {{ asset: string, held: string, owed: string, fees: string, inFlight: string, uncredited: string,
 *   unassigned: string, missing: string, short: boolean, reconciled: boolean, reported: boolean, toldAt: number,
 *   wallets: Wallet[] }} Holding
 */

/** @returns {Promise<Holding[]>} */
const readHoldings = async () => (await read('custody/holdings')).holdings;

/** @param {string} value @param {boolean} isBad */
const marked = (value, isBad) => el('span', { class: isBad ? 'sell' : '' }, value);

/** The few facts that an operator checks each morning. */
export function summary() {
  const m = words.money;
  return card({
    title: m.title,
    name: 'summary',
    async load() {
      const paths = ['custody/reversals?limit=1', 'withdrawals/queue?stage=payment&limit=1', 'deposits/queue?limit=1'];
      const reads = [...paths.map((path) => read(path)), read('custody/findings?limit=1')];
      const [holdings, , ...rest] = await Promise.all([readHoldings(), watch.backups(), ...reads]);
      const { savedAt } = store.state;
      return { holdings, rest, backup: savedAt ? m.ago(span(Date.now() / 1000 - savedAt)) : m.noBackup };
    },
    show({ holdings, rest: [reversals, payments, deposits, found], backup }) {
      const missing = holdings.filter((one) => one.short).map((one) => `${number(one.missing)} ${one.asset}`);
      const differs = holdings.some((one) => !one.reconciled);
      const cover = missing.length ? m.short(missing) : differs ? m.differs : holdings.length ? m.enough : m.untold;
      return [
        facts([
          [m.held, marked(cover, missing.length > 0 || differs)],
          [m.findings, marked(String(found.total), found.total > 0)],
          [m.reversed, marked(String(reversals.total), reversals.total > 0)],
          [m.underway, String(payments.total)],
          [m.coming, String(deposits.total)],
          [m.backup, backup],
        ]),
      ];
    },
  });
}

/** @typedef {{ network: string, id: string, text: string, dismissible: boolean, foundAt: number }} Finding */

/** @param {Finding} one */
function dismiss(one) {
  confirm({
    title: w.dismissTitle,
    text: w.dismissText,
    body: [facts([[one.network, one.text]])],
    fields: [NOTE],
    yes: w.dismiss,
    isBad: true,
    change: ({ note }) => write('custody/findings/dismiss', { network: one.network, id: one.id, note }),
  });
}

export function findings() {
  return list({
    ...w.findings,
    name: 'findings',
    load: byOffset('custody/findings', 'findings', {}),
    cells: (/** @type {Finding} */ one) => [
      when(one.foundAt),
      one.network,
      one.text,
      actions(
        proposalMark('id', one.id),
        one.dismissible &&
          needs(
            action(w.dismiss, () => dismiss(one), true),
            'dismissFinding',
          ),
      ),
    ],
  });
}

/** @param {Holding} one */
const waiting = (one) => units(one.uncredited) + units(one.unassigned);

export function holdings() {
  return list({
    ...words.holdings,
    name: 'holdings',
    load: async () => ({ items: await readHoldings() }),
    cells: (one) => [
      el('strong', {}, one.asset),
      ...[one.owed, one.fees].map(number),
      text(waiting(one)),
      one.reported ? number(one.held) : words.none,
      number(one.inFlight),
      marked(text(units(one.held) + units(one.inFlight) - units(one.owed) - waiting(one)), one.short),
      one.reported ? when(one.toldAt) : words.money.untold,
    ],
  });
}

export function wallets() {
  return list({
    ...w.wallets,
    name: 'wallets',
    async load() {
      const all = await readHoldings();
      // A report that names no wallet covers all of them.
      const walletsOf = (/** @type {Holding} */ { wallets, reported, held, toldAt }) =>
        reported && !wallets.length ? [{ network: words.none, wallet: w.allWallets, amount: held, toldAt }] : wallets;
      return { items: all.flatMap((one) => walletsOf(one).map((wallet) => ({ ...wallet, asset: one.asset }))) };
    },
    cells: (/** @type {Wallet & { asset: string }} */ one) => [
      one.asset,
      one.network,
      one.counted === false ? w.countedOnce(one.wallet) : one.wallet,
      number(one.amount),
      when(one.toldAt),
    ],
  });
}

/** @param {string} days */
async function exportFees(days) {
  const lines = [w.byMarket.columns.map((name) => name.replace('>', ''))];
  for (let before = ''; before !== null; ) {
    const page = await read('reports/market-fees', { days, before, limit: 500 });
    for (const { day, symbol, asset, amount } of page.fees) lines.push([day, symbol, asset, amount]);
    before = page.next;
  }
  download(`fees-${new Date().toISOString().slice(0, 10)}.csv`, lines);
}

export function fees() {
  const period = choice(w.period, w.periods);
  const apply = () => Promise.all([byDay.restart(), byMarket.restart()]);
  period.select.addEventListener('change', apply);
  const byDay = list({
    ...w.byDay,
    name: 'fees',
    tools: filters(apply, period.element),
    /** @returns {Promise<{ items: any[] }>} */
    load: async () => ({ items: (await read('reports/fees', { days: period.select.value })).fees.reverse() }),
    cells: ({ day, asset, trades, withdrawals }) => [
      day,
      asset,
      number(trades),
      number(withdrawals),
      text(units(trades) + units(withdrawals)),
    ],
  });
  const byMarket = list({
    ...w.byMarket,
    name: 'market-fees',
    tools: button(desk.exportCSV, () => prepare(() => exportFees(period.select.value))),
    async load(before) {
      const { fees, next } = await read('reports/market-fees', { days: period.select.value, before, limit: PAGE });
      return { items: /** @type {any[]} */ (fees), next };
    },
    cells: ({ day, symbol, asset, amount }) => [day, symbol, asset, number(amount)],
  });
  return group('pair', byDay, byMarket);
}
