// movements: what came in and went out, newest first, with what can still be cancelled, and the way to a statement.
// Not here: asking for a withdrawal (pages/withdraw).

import { text } from '../core/decimal.js';
import { download } from '../core/csv.js';
import { el, mood, rows, say } from '../core/dom.js';
import { moment } from '../core/time.js';
import { canCancel, cancelWithdrawal, fetchMovements, money, networkName } from '../market/money.js';
import { store } from '../market/state.js';
import { account } from '../text/account.js';
import { words } from '../text/en.js';
import { ask } from '../views/confirm.js';
import { note } from '../views/messages.js';
import { statement } from './statement.js';

const w = account.wallet;
/** States in which nothing more happens as somebody expects it. */
const OVER = ['credited', 'confirmed', 'cancelled', 'rejected', 'failed', 'gone', 'small', 'returned'];

/** @typedef {import('../market/money.js').Movement} Movement */

/** @param {Movement} one */
const amountOf = (one) => `${text(one.amount)} ${one.asset}`;
/** @param {Movement} one */
const referenceOf = (one) =>
  one.state === 'pending' ? w.confirmations(one.confirmations, one.needed) : one.txId || one.address || one.id;

export function movements() {
  const body = el('tbody', {});
  const nothing = el('p', { class: 'orders-none soft' }, words.loading);
  const older = el('button', { class: 'button quiet', onclick: () => void fetchMovements(true) }, words.older);
  const more = el('div', { class: 'history-older' }, older);
  const file = el('button', { class: 'link', onclick: statement }, account.statement.name);
  const element = el(
    'section',
    { class: 'panel movements' },
    el(
      'div',
      { class: 'head' },
      el('h2', {}, w.movements),
      file,
      el('button', { class: 'link', onclick: save }, words.csv),
    ),
    el(
      'table',
      { 'aria-label': w.movements },
      el('thead', {}, el('tr', {}, ...w.past.map(([name, kind]) => el('th', { scope: 'col', class: kind }, name)))),
      body,
    ),
    nothing,
    more,
  );

  /** @param {Movement} one */
  async function cancel(one) {
    const isSure = await ask({
      title: words.cancel,
      body: [el('p', {}, w.cancelText(amountOf(one)))],
      yes: words.cancel,
      tone: 'selling',
    });
    if (!isSure) return;
    await cancelWithdrawal(one.id).catch((error) => note('bad', words.notChanged, words.refusal(error)));
    await fetchMovements();
  }

  /** @param {Movement} first */
  function line(first) {
    const cells = w.past.map(([, kind], i) => el('td', { class: `${kind}${i === 0 || i === 3 ? ' soft' : ''}` }));
    const state = el('span', {});
    const reference = el('span', { class: 'soft wallet-reference' });
    const button = el('button', { class: 'link danger', onclick: () => void cancel(shown) }, words.cancel);
    let shown = first;
    cells[4].append(reference);
    cells[5].append(button, state);
    return Object.assign(el('tr', {}, ...cells), {
      /** @param {Movement} one */
      update(one) {
        shown = one;
        say(cells[0], moment(one.time).slice(0, 16));
        say(cells[1], one.isOut ? w.withdrawal : w.deposit);
        say(cells[2], `${one.isOut ? '−' : '+'}${amountOf(one)}`);
        say(cells[3], networkName(one.network));
        say(reference, referenceOf(one));
        reference.title = [one.address, one.txId].filter(Boolean).join('\n');
        say(state, w.states[one.state] ?? one.state);
        mood(state, { badge: !OVER.includes(one.state) });
        button.hidden = !canCancel(one);
      },
    });
  }

  function save() {
    download('movements.csv', [
      w.past.map(([name]) => name),
      ...money.state.movements.map((one) => [
        moment(one.time),
        one.isOut ? w.withdrawal : w.deposit,
        `${one.isOut ? '-' : ''}${amountOf(one).replaceAll(',', '')}`,
        networkName(one.network),
        one.txId || one.address,
        w.states[one.state] ?? one.state,
      ]),
    ]);
  }

  money.on(['movements'], () => {
    const { movements: all, next, isKnown } = money.state;
    rows(body, all, (one) => `${one.isOut ? 'w' : 'd'}${one.id}`, line);
    nothing.hidden = all.length > 0;
    say(nothing, isKnown ? w.nothing : words.loading);
    more.hidden = next.deposits === null && next.withdrawals === null;
    file.hidden = store.state.session?.kind !== 'person';
  });
  return { element };
}
