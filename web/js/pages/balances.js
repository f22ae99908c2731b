// balances: what an account holds of each asset, and what that is worth.
// Not here: what came in and went out (pages/movements).

import { ONE, text } from '../core/decimal.js';
import { download } from '../core/csv.js';
import { el, rows, say } from '../core/dom.js';
import { holdings, quote, usual } from '../market/worth.js';
import { account } from '../text/account.js';
import { words } from '../text/en.js';

const w = account.wallet;

/** @param {(kind: 'deposit' | 'withdraw', asset: string) => void} ontransfer */
export function balances(ontransfer) {
  const empty = el('input', { type: 'checkbox', onchange: () => paint() });
  const body = el('tbody', {});
  const worth = el('th', { scope: 'col', class: 'number' });
  const names = w.columns.slice(0, -1).map((name, i) => {
    return el('th', { scope: 'col', class: i ? `number${i > 1 ? ' wide' : ''}` : '' }, name);
  });
  const element = el(
    'section',
    { class: 'panel wallet-balances' },
    el(
      'div',
      { class: 'head' },
      el('h2', {}, w.balances),
      el('label', { class: 'soft' }, empty, w.empty),
      el('button', { class: 'link', onclick: save }, words.csv),
    ),
    el(
      'table',
      { 'aria-label': w.balances },
      el('thead', {}, el('tr', {}, ...names, worth, el('td', { class: 'wide' }))),
      body,
    ),
  );

  /** @param {ReturnType<typeof holdings>[0]} first */
  function line({ asset }) {
    const cells = ['', 'number', 'number wide', 'number wide', 'number'].map((kind) => el('td', { class: kind }));
    cells[0].append(el('i', { class: 'coin', 'aria-hidden': 'true' }, asset.slice(0, 3)), el('b', {}, asset));
    const links = /** @type {const} */ (['deposit', 'withdraw']).map((kind) =>
      el(
        'button',
        {
          class: 'link',
          'aria-label': `${account.transfer.tabs[kind]} ${asset}`,
          onclick: () => ontransfer(kind, asset),
        },
        account.transfer.tabs[kind],
      ),
    );
    return Object.assign(el('tr', {}, ...cells, el('td', { class: 'number wide wallet-ways' }, ...links)), {
      /** @param {ReturnType<typeof holdings>[0]} one */
      update(one) {
        [one.total, one.free, one.locked].forEach((amount, i) => {
          // The file has all of them; what is smaller than they show is told as it is.
          const isSmall = amount > 0n && amount < ONE / 10n ** BigInt(usual(asset));
          say(cells[i + 1], text(amount, isSmall ? undefined : usual(asset)));
          cells[i + 1].title = text(amount);
        });
        cells[3].classList.toggle('faint', one.locked === 0n);
        say(cells[4], one.value === undefined ? '–' : text(one.value, usual(quote())));
      },
    });
  }

  function paint() {
    say(worth, w.valueIn(quote()));
    rows(
      body,
      holdings().filter((one) => empty.checked || one.total > 0n),
      (one) => one.asset,
      line,
    );
  }

  function save() {
    download('balances.csv', [
      [...w.columns.slice(0, 4), w.valueIn(quote())],
      ...holdings().map((one) => [
        one.asset,
        ...[one.total, one.free, one.locked, one.value ?? 0n].map((amount) => text(amount).replaceAll(',', '')),
      ]),
    ]);
  }
  return { element, paint };
}
