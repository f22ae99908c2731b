// inclusion: the wallet's panel in which customers verify that the proof of liabilities includes their balances.
// Not here: the verification (core/sumtree), the public page (pages/reserves).

import { text } from '../core/decimal.js';
import { el, mood, say } from '../core/dom.js';
import { Invalid, verify } from '../core/sumtree.js';
import { query } from '../market/account.js';
import { store } from '../market/state.js';
import { canSign } from '../net/signer.js';
import { t } from '../text/more.js';
import { fetchSummary, saveJSON, table, when } from './proof.js';

const { state } = store;

/** @typedef {{ sentence: string, isFailure?: boolean, balances?: Map<string, bigint> }} Verdict */

/** @param {any} summary @param {any} proof @param {string | number} account @returns {Promise<Verdict>} */
async function verdictOf(summary, proof, account) {
  // Two nodes can serve different files while the operator replaces them.
  if (!proof.published || proof.index !== summary.index) return { sentence: t('reserves.changing') };
  // Otherwise one account's leaves would verify for every customer with the same balances.
  if (String(proof.accountId) !== String(account))
    return { sentence: t('reserves.failed', { reason: t('reserves.otherAccount') }), isFailure: true };
  if (!canSign()) return { sentence: t('reserves.insecure') };
  try {
    const balances = await verify(summary, proof);
    return {
      sentence: t(balances.size ? 'reserves.verified' : 'reserves.absent', {
        account: proof.accountId,
        time: when(summary.time),
      }),
      balances,
    };
  } catch (error) {
    return {
      sentence: t('reserves.failed', { reason: error instanceof Invalid ? error.message : String(error) }),
      isFailure: true,
    };
  }
}

export function inclusion() {
  const status = el('p', { role: 'status' });
  const result = el('div', {});
  const accounts = el('select', { 'aria-label': t('reserves.account'), hidden: true, onchange: check });
  const download = el(
    'button',
    { class: 'link', onclick: () => saveJSON('proof.json', proof) },
    t('reserves.proofFile'),
  );
  const element = el(
    'section',
    { class: 'panel inclusion', hidden: true },
    el(
      'div',
      { class: 'head' },
      el('h2', {}, t('reserves.title')),
      el('a', { href: '#reserves' }, t('reserves.toPage')),
    ),
    el(
      'div',
      { class: 'proof-text' },
      status,
      el(
        'p',
        { class: 'proof-actions' },
        el('button', { class: 'button quiet', onclick: check }, t('reserves.verify')),
        accounts,
        download,
      ),
    ),
    result,
  );
  const link = el('a', { class: 'proof-link', href: '#reserves', hidden: true }, t('reserves.title'));
  /** @type {any} */
  let proof;
  /** Counts checks and logins, so that a late response is ignored. */
  let round = 0;
  let owner = state.session;

  /** @param {Verdict} verdict @param {any} [fetched] */
  function paint({ sentence, isFailure = false, balances }, fetched) {
    proof = fetched;
    download.hidden = !proof?.published;
    say(status, sentence);
    mood(status, { sell: isFailure, buy: !!balances?.size });
    const lines = [...(balances ?? [])].map(([asset, amount]) => [asset, text(amount)]);
    result.replaceChildren(
      ...(lines.length
        ? [table(t('reserves.included'), [t('transfer.asset'), t('reserves.includedBalance')], lines)]
        : []),
    );
  }

  /** @param {{ accountId: number, name: string }[]} subAccounts */
  function offer(subAccounts) {
    accounts.hidden = !subAccounts.length;
    const options = subAccounts.map(({ accountId, name }) => el('option', { value: accountId }, name));
    accounts.replaceChildren(el('option', { value: '' }, t('reserves.own')), ...options);
  }

  async function check() {
    const [own, accountId] = [(round += 1), accounts.value];
    paint({ sentence: t('reserves.invitation') });
    try {
      const [summary, { body }, expected] = await Promise.all([
        fetchSummary(),
        query('/castle/v1/reserves/proof', accountId ? { accountId } : {}),
        accountId || query('/api/v3/account', { omitZeroBalances: 'true' }).then((answer) => answer.body.uid),
      ]);
      const verdict = await verdictOf(summary, body, expected);
      if (own !== round) return;
      if (!accountId) offer(body.subAccounts ?? []);
      paint(verdict, body);
    } catch {
      if (own === round) paint({ sentence: t('reserves.unreachable') });
    }
  }

  store.on(['account'], () => {
    if (owner === state.session) return;
    [owner, round] = [state.session, round + 1];
    offer([]);
    paint({ sentence: t('reserves.invitation') });
  });
  paint({ sentence: t('reserves.invitation') });

  return {
    element,
    /** Leads visitors who are not logged in to the public page. */
    link,
    /** Shows the panel and the link if a proof is published. */
    async show() {
      element.hidden = link.hidden = !(await fetchSummary()).published;
    },
  };
}
