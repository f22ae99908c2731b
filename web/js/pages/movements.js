// movements: what came in and went out, newest first, with what can still be cancelled, and the way to a statement.
// Not here: asking for a withdrawal (pages/withdraw).

import { plain, text } from '../core/decimal.js';
import { download } from '../core/csv.js';
import { el, mood, rows, say } from '../core/dom.js';
import { isoMoment, minute } from '../core/time.js';
import {
  canCancel,
  cancelWithdrawal,
  fetchMovements,
  fetchOlderMovements,
  keyOf,
  money,
  networkName,
} from '../market/money.js';
import { store } from '../market/state.js';
import { t } from '../text/more.js';
import { ask } from '../views/confirm.js';
import { tellFailure } from '../views/form.js';
import { ifCurrent } from '../views/lists.js';
import { statement } from './statement.js';

/** Columns with their classes: `wide` ones go on phones. */
const COLUMNS = [
  [t('column.time'), ''],
  [t('column.type'), 'wide'],
  [t('transfer.amount'), 'number'],
  [t('transfer.network'), 'wide'],
  [t('wallet.reference'), 'wide'],
  [t('column.state'), 'number'],
];
/** States in which nothing more happens as somebody expects it. */
const OVER = ['credited', 'confirmed', 'cancelled', 'rejected', 'failed', 'gone', 'small', 'returned'];

/** @typedef {import('../market/money.js').Movement} Movement */

/** @param {Movement} one */
function typeOf(one) {
  if (one.corrects) return t(one.corrects === 'debt' ? 'wallet.debt' : 'wallet.correction');
  return t(one.isTransfer ? 'wallet.transfer' : one.isOut ? 'wallet.withdrawal' : 'wallet.deposit');
}
/** @param {Movement} one */
const amountOf = (one) => `${text(one.amount)} ${one.asset}`;
/** @param {Movement} one */
const referenceOf = (one) =>
  one.state === 'pending'
    ? t('wallet.confirmations', { count: Math.min(one.confirmations, one.needed), needed: one.needed })
    : one.corrects || one.txId || one.address || one.id;

export function movements() {
  const body = el('tbody', {});
  const nothing = el('p', { class: 'orders-none soft' }, t('common.loading'));
  const older = el('button', { class: 'button quiet', onclick: fetchOlderMovements }, t('history.more'));
  const more = el('div', { class: 'history-older' }, older);
  const file = el('button', { class: 'link', onclick: statement }, t('statement.name'));
  const element = el(
    'section',
    { class: 'panel movements' },
    el(
      'div',
      { class: 'head' },
      el('h2', {}, t('wallet.movements')),
      file,
      el('button', { class: 'link', onclick: save }, t('history.csv')),
    ),
    el(
      'table',
      { 'aria-label': t('wallet.movements') },
      el('thead', {}, el('tr', {}, ...COLUMNS.map(([name, kind]) => el('th', { scope: 'col', class: kind }, name)))),
      body,
    ),
    nothing,
    more,
  );

  /** @param {Movement} one */
  async function cancel(one) {
    const isSure = await ask({
      title: t('wallet.cancel'),
      body: [el('p', {}, t('wallet.cancelText', { amount: amountOf(one) }))],
      yes: t('wallet.cancel'),
      tone: 'selling',
    });
    if (!isSure) return;
    await cancelWithdrawal(one.id).catch(tellFailure);
    await fetchMovements();
  }

  /** @param {Movement} first */
  function line(first) {
    const cells = COLUMNS.map(([, kind], i) => el('td', { class: `${kind}${i === 0 || i === 3 ? ' soft' : ''}` }));
    const state = el('span', {});
    const reference = el('span', { class: 'soft wallet-reference' });
    const button = el('button', { class: 'link danger', onclick: () => void cancel(shown) }, t('common.cancel'));
    let shown = first;
    cells[4].append(reference);
    cells[5].append(button, state);
    return Object.assign(el('tr', {}, ...cells), {
      /** @param {Movement} one */
      update(one) {
        shown = one;
        say(cells[0], minute(one.time * 1000));
        say(cells[1], typeOf(one));
        say(cells[2], `${one.isOut ? '−' : '+'}${amountOf(one)}`);
        say(cells[3], networkName(one.network));
        say(reference, referenceOf(one));
        reference.title = [one.address, one.txId].filter(Boolean).join('\n');
        // Phones hide the column of the type.
        say(state, one.corrects ? typeOf(one) : t(`movement.${one.isTransfer ? 'transferred' : one.state}`));
        mood(state, { badge: !OVER.includes(one.state) });
        button.hidden = !canCancel(one);
      },
    });
  }

  function save() {
    download('movements.csv', [
      COLUMNS.map(([name]) => name),
      ...money.state.movements.map((one) => [
        isoMoment(one.time),
        typeOf(one),
        `${one.isOut ? '-' : ''}${plain(one.amount)} ${one.asset}`,
        networkName(one.network),
        one.corrects || one.txId || one.address || one.id,
        t(`movement.${one.state}`),
      ]),
    ]);
  }

  function paint() {
    const { movements: all, next, isKnown } = money.state;
    rows(body, all, keyOf, line);
    nothing.hidden = all.length > 0;
    say(nothing, isKnown ? ifCurrent(t('wallet.noMovements')) : t('common.loading'));
    more.hidden = !Object.values(next).some(Boolean);
    file.hidden = store.state.session?.kind !== 'person';
  }
  money.on(['movements'], paint);
  store.on(['link'], paint);
  return { element };
}
