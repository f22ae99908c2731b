// reserves: the public page with each asset's liabilities, the reported holdings and the limits of the proof.
// Not here: a customer's own check (pages/inclusion).

import { text, units } from '../core/decimal.js';
import { el, say } from '../core/dom.js';
import { t } from '../text/more.js';
import { fetchSummary, saveJSON, table, when } from './proof.js';

/**
 * @typedef {import('../core/sumtree.js').Tree &
 *   { held?: string, inFlight: string, uncredited?: string, unassigned?: string, reportedAt: string }} Asset
 */
/** @typedef {{ network: string, blockHeight?: number, addresses: string[] }} Network */

const SCRIPT = new URL('../../verify_reserves.py', import.meta.url);
const COLUMNS = [
  'transfer.asset',
  'reserves.liabilities',
  'reserves.held',
  'reserves.payments',
  'reserves.review',
  'reserves.coverage',
  'reserves.reportedOn',
].map((key) => t(key));
const LIMITS = [t('reserves.notCoins'), t('reserves.notEveryone'), t('reserves.notDebts'), t('reserves.notLater')];

/** @param {string} title @param {...import('../core/dom.js').Child} children */
const panel = (title, ...children) =>
  el('section', { class: 'panel' }, el('div', { class: 'head' }, el('h2', {}, title)), ...children);

/** @param {...import('../core/dom.js').Child} children */
const prose = (...children) => el('div', { class: 'proof-text' }, ...children);

/** @param {Asset} one @returns {(Node | string)[]} */
function line(one) {
  const owed = units(one.liabilities);
  const start = [el('b', {}, one.asset), text(owed)];
  if (!one.held)
    return [...start, el('span', { class: owed ? 'sell' : 'soft' }, t('reserves.unreported')), '', '', '', ''];
  const [held, inFlight] = [units(one.held), units(one.inFlight)];
  const uncredited = units(one.uncredited ?? '0') + units(one.unassigned ?? '0');
  const due = owed + uncredited;
  // The division rounds down, so a shortfall never appears as 100%.
  const percent = due ? `${text(((held + inFlight) * 10n ** 10n) / due, 2)}%` : '–';
  const coverage = el('span', { class: held + inFlight < due ? 'sell' : undefined }, percent);
  return [...start, text(held), text(inFlight), text(uncredited), coverage, when(one.reportedAt)];
}

/** @param {Asset} one */
const root = (one) => [el('dt', {}, one.asset), el('dd', {}, el('code', {}, one.root))];

/** @param {{ assets: Asset[], networks: Network[] }} summary */
function published(summary) {
  const wallets = summary.networks.map((one) =>
    prose(
      el(
        'h3',
        {},
        one.blockHeight === undefined
          ? one.network
          : t('reserves.atBlock', { network: one.network, height: one.blockHeight }),
      ),
      ...one.addresses.map((at) => el('code', {}, at)),
    ),
  );
  return [
    panel(
      t('reserves.table'),
      el('div', { class: 'proof-scroll', tabindex: 0 }, table(t('reserves.table'), COLUMNS, summary.assets.map(line))),
      prose(el('p', { class: 'soft' }, t('reserves.coverageText'))),
    ),
    panel(t('reserves.limits'), prose(el('ul', {}, ...LIMITS.map((limit) => el('li', {}, limit))))),
    panel(
      t('reserves.how'),
      prose(
        el('p', {}, t('reserves.howText')),
        el('code', {}, 'python3 verify_reserves.py reserves.json proof.json'),
        el(
          'p',
          { class: 'proof-actions' },
          el('a', { href: '#wallet' }, t('reserves.toWallet')),
          el('button', { class: 'link', onclick: () => saveJSON('reserves.json', summary) }, t('reserves.summaryFile')),
          el('a', { href: SCRIPT, download: 'verify_reserves.py' }, t('reserves.script')),
        ),
      ),
    ),
    panel(t('reserves.roots'), prose(el('dl', {}, ...summary.assets.flatMap(root)))),
    ...(wallets.length ? [panel(t('reserves.wallets'), ...wallets)] : []),
  ];
}

export function reserves() {
  const status = el('p', { class: 'soft', role: 'status' });
  const body = el('div', {});
  const element = el(
    'section',
    { class: 'page reserves', hidden: true, 'aria-label': t('reserves.title') },
    el('h1', {}, t('reserves.title')),
    status,
    body,
  );

  async function load() {
    const summary = await fetchSummary().catch(() => undefined);
    say(
      status,
      summary
        ? summary.published
          ? t('reserves.snapshot', { time: when(summary.time), index: summary.index })
          : t('reserves.unpublished')
        : t('reserves.unreachable'),
    );
    body.replaceChildren(...(summary?.published ? published(summary) : []));
  }
  return { element, show: () => void load() };
}
