// balances: what an account holds of each asset, and what that is worth.
// Not here: what came in and went out (pages/movements).

import { ONE, plain, text } from '../core/decimal.js';
import { download } from '../core/csv.js';
import { el, rows, say } from '../core/dom.js';
import { quote, usual } from '../market/worth.js';
import { holdings } from '../market/holdings.js';
import { t } from '../text/more.js';
import { ifCurrent } from '../views/lists.js';
import { assetLabel } from './asset.js';

const COLUMNS = [t('transfer.asset'), t('column.total'), t('ticket.available'), t('wallet.locked')];

/** @param {(kind: 'deposit' | 'withdraw', asset: string) => void} ontransfer */
export function balances(ontransfer) {
  const empty = el('input', { type: 'checkbox', onchange: () => paint() });
  const body = el('tbody', {});
  const worth = el('th', { scope: 'col', class: 'number' });
  const none = el('p', { class: 'orders-none soft' });
  const names = COLUMNS.map((name, i) => {
    return el('th', { scope: 'col', class: i ? `number${i > 1 ? ' wide' : ''}` : '' }, name);
  });
  const element = el(
    'section',
    { class: 'panel wallet-balances' },
    el(
      'div',
      { class: 'head' },
      el('h2', {}, t('wallet.balances')),
      el('label', { class: 'soft' }, empty, t('wallet.showZero')),
      el('button', { class: 'link', onclick: save }, t('history.csv')),
    ),
    el(
      'table',
      { 'aria-label': t('wallet.balances') },
      el('thead', {}, el('tr', {}, ...names, worth, el('td', { class: 'wide' }))),
      body,
    ),
    none,
  );

  /** @param {ReturnType<typeof holdings>[0]} first */
  function line({ asset }) {
    const cells = ['', 'number', 'number wide', 'number wide', 'number'].map((kind) => el('td', { class: kind }));
    cells[0].append(assetLabel(asset, el('b', {}, asset)));
    const links = /** @type {const} */ (['deposit', 'withdraw']).map((kind) =>
      el(
        'button',
        {
          class: 'link',
          'aria-label': `${t(`transferTab.${kind}`)} ${asset}`,
          onclick: () => ontransfer(kind, asset),
        },
        t(`transferTab.${kind}`),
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
    say(worth, t('wallet.valueIn', { asset: quote() }));
    rows(
      body,
      holdings().filter((one) => empty.checked || one.total > 0n),
      (one) => one.asset,
      line,
    );
    none.hidden = body.childElementCount > 0;
    say(none, ifCurrent(t('wallet.noBalances')));
  }

  function save() {
    download('balances.csv', [
      [...COLUMNS, t('wallet.valueIn', { asset: quote() })],
      ...holdings().map((one) => [
        one.asset,
        ...[one.total, one.free, one.locked, one.value ?? 0n].map((amount) => plain(amount)),
      ]),
    ]);
  }
  return { element, paint };
}
