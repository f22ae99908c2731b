// money: what the wallets hold, what is on its way in and out, and over which networks it may go.
// Not here: withdrawals that wait for somebody (decisions).

import { text, units } from '../core/decimal.js';
import { el, mood, say } from '../core/dom.js';
import { span } from '../core/time.js';
import { words } from '../text/operator.js';
import { write } from './api.js';
import { decide } from './decisions.js';
import { brief, confirm, field, number, panel, texts } from './parts.js';
import { store } from './state.js';
import * as watch from './watch.js';

const { state } = store;

/** @typedef {import('./state.js').Withdrawal} Withdrawal */
/** @typedef {import('./state.js').Deposit} Deposit */
/** @typedef {import('./state.js').Holding} Holding */
/** @typedef {import('./state.js').Network} Network */
/** @typedef {import('./state.js').Reversal} Reversal */

/** @param {number} microseconds */
const since = (microseconds) => span((Date.now() - microseconds / 1000) / 1000);
/** @param {Holding} one */
const spare = (one) => units(one.held) + units(one.inFlight) - units(one.owed);

/** The few facts that somebody wants to see each morning. */
export function summary() {
  const w = words.money;
  const lines = [w.held, w.reversed, w.underway, w.coming, w.backup].map((name) => {
    const value = el('dd', {});
    return { value, row: el('div', {}, el('dt', { class: 'soft' }, name), value) };
  });
  const [held, reversed, underway, coming, backup] = lines.map(({ value }) => value);
  store.on(['holdings', 'reversals', 'payments', 'deposits', 'backups', 'reasons'], () => {
    const missing = state.holdings.filter((one) => one.short).map((one) => `${number(one.missing)} ${one.asset}`);
    say(held, missing.length ? w.short(missing) : state.holdings.length ? w.enough : w.untold);
    mood(held, { sell: missing.length > 0 });
    say(reversed, state.reasons.reversals ?? String(state.reversals.length));
    mood(reversed, { sell: state.reversals.length > 0 });
    say(underway, String(state.payments.length));
    say(coming, String(state.deposits.length));
    say(backup, state.savedAt ? w.ago(Date.now() / 1000 - state.savedAt) : w.noBackup);
  });
  return el(
    'section',
    { class: 'panel list summary' },
    el('header', {}, el('h2', {}, w.title)),
    el('dl', {}, ...lines.map(({ row }) => row)),
  );
}

export function holdings() {
  const [asset, ...rest] = words.holdings.columns;
  return panel({
    title: words.holdings.title,
    name: 'holdings',
    columns: [asset, ...rest.map((name) => `${name}>`)],
    topics: ['holdings'],
    none: words.holdings.none,
    key: (/** @type {Holding} */ one) => one.asset,
    items: () => state.holdings,
    make() {
      const cells = texts(7);
      return {
        cells,
        update(one) {
          [
            one.asset,
            one.reported ? number(one.held) : '–',
            number(one.inFlight),
            number(one.owed),
            number(one.fees),
            text(spare(one)),
            one.reported ? words.money.ago((Date.now() - one.toldAt / 1000) / 1000) : words.money.untold,
          ].forEach((value, at) => say(cells[at], value));
          mood(cells[5], { sell: one.short });
        },
      };
    },
  }).element;
}

/** @param {Reversal} one */
function clear(one) {
  const w = words.reversals;
  const why = field(words.withdrawals.reason, { maxlength: 128 });
  confirm({
    title: `${w.clear} ${brief(one.txId)}`,
    text: w.clearText(`${number(one.amount)} ${one.asset}`, one.account),
    yes: w.clear,
    isBad: true,
    body: [why.element],
    change: () =>
      write('custody/reversals/clear', { id: one.id, note: why.input.value.trim() }).finally(watch.reversals),
  });
}

export function reversals() {
  const w = words.reversals;
  const [time, account, amount, ...rest] = w.columns;
  return panel({
    title: w.title,
    name: 'reversals',
    columns: [time, account, `${amount}>`, ...rest, ' >'],
    topics: ['reversals'],
    none: w.none,
    key: (/** @type {Reversal} */ one) => one.id,
    items: () => state.reversals,
    make() {
      const cells = texts(5);
      /** @type {Reversal | undefined} */
      let shown;
      return {
        cells: [...cells, el('button', { class: 'link danger', onclick: () => shown && clear(shown) }, w.clear)],
        update(one) {
          shown = one;
          [
            since(one.reportedAt),
            one.account,
            `${number(one.amount)} ${one.asset}`,
            `${one.network}, ${brief(one.txId)}`,
            w.states[one.status] ?? one.status,
          ].forEach((value, at) => say(cells[at], value));
          cells[3].title = one.txId;
        },
      };
    },
  }).element;
}

/** @param {Withdrawal} one */
function release(one) {
  const why = field(words.withdrawals.reason, { maxlength: 128 });
  confirm({
    title: `${words.payments.release} ${one.id}`,
    text: words.payments.releaseText(`${number(one.amount)} ${one.asset}`),
    yes: words.payments.release,
    isBad: true,
    body: [why.element],
    change: () => write('withdrawals/release', { id: one.id, note: why.input.value.trim() }).finally(watch.payments),
  });
}

export function payments() {
  const [time, account, amount, ...rest] = words.payments.columns;
  return panel({
    title: words.payments.title,
    name: 'payments',
    columns: [time, account, `${amount}>`, ...rest, ' >'],
    topics: ['payments'],
    none: words.payments.none,
    key: (/** @type {Withdrawal} */ one) => one.id,
    items: () => state.payments,
    make() {
      const cells = texts(5);
      /** @type {Withdrawal | undefined} */
      let shown;
      const button = el(
        'button',
        { class: 'link danger', onclick: () => shown && release(shown) },
        words.payments.release,
      );
      const reject = el(
        'button',
        { class: 'link danger', onclick: () => shown && decide(shown, false) },
        words.withdrawals.reject,
      );
      return {
        cells: [...cells, el('span', { class: 'actions' }, button, reject)],
        update(one) {
          shown = one;
          say(cells[0], since(one.requestedAt));
          say(cells[1], one.account);
          say(cells[2], `${number(one.amount)} ${one.asset}`);
          say(cells[3], [one.network, brief(one.address)].filter(Boolean).join(', '));
          cells[3].title = [one.address, one.txId].filter(Boolean).join('\n');
          say(cells[4], words.payments.states[one.state] ?? one.state);
          button.hidden = one.state !== 'sending';
          reject.hidden = one.state !== 'approved';
        },
      };
    },
  }).element;
}

export function deposits() {
  const [time, account, amount, transaction, count] = words.deposits.columns;
  return panel({
    title: words.deposits.title,
    name: 'deposits',
    columns: [time, account, `${amount}>`, transaction, `${count}>`],
    topics: ['deposits'],
    none: words.deposits.none,
    key: (/** @type {Deposit} */ one) => one.id,
    items: () => state.deposits,
    make() {
      const cells = texts(5);
      return {
        cells,
        update(one) {
          const value = `${number(one.amount)} ${one.asset}`;
          const count = `${one.confirmations} / ${one.needed}`;
          const transaction = `${one.network}, ${brief(one.txId)}`;
          [since(one.seenAt), one.account, value, transaction, count].forEach((value, at) => say(cells[at], value));
          cells[3].title = one.txId;
        },
      };
    },
  }).element;
}

/** @param {Network} one @param {'deposits' | 'withdrawals'} way */
function turn(one, way) {
  const w = words.networks;
  const isOpen = one[way];
  confirm({
    title: w.ask(isOpen, w.ways[way], `${one.asset}, ${one.network}`),
    text: isOpen ? w.closeText : w.openText,
    yes: isOpen ? w.close : w.open,
    isBad: isOpen,
    change: () => write('networks', { asset: one.asset, network: one.network, [way]: !isOpen }).finally(watch.networks),
  });
}

export function networks() {
  const w = words.networks;
  const [asset, network, ...numbers] = w.columns;
  const ways = /** @type {const} */ (['deposits', 'withdrawals']);
  return panel({
    title: w.title,
    name: 'networks',
    columns: [asset, network, ...numbers.map((name) => `${name}>`), ...ways.map((way) => `${w.ways[way]}>`)],
    topics: ['networks'],
    none: w.none,
    key: (/** @type {Network} */ one) => `${one.asset} ${one.network}`,
    items: () => state.networks,
    make() {
      const cells = texts(6);
      /** @type {Network | undefined} */
      let shown;
      const states = texts(ways.length);
      const buttons = ways.map((way) => el('button', { class: 'link', onclick: () => shown && turn(shown, way) }));
      return {
        cells: [...cells, ...buttons.map((button, at) => el('span', { class: 'actions' }, states[at], button))],
        update(one) {
          shown = one;
          [
            one.asset,
            one.network,
            number(one.fee),
            number(one.aloneMax),
            number(one.oneMax),
            String(one.confirmations),
          ].forEach((value, at) => say(cells[at], value));
          ways.forEach((way, at) => {
            say(states[at], one[way] ? w.isOpen : w.closed);
            mood(states[at], { badge: !one[way], soft: one[way] });
            say(buttons[at], one[way] ? w.close : w.open);
            buttons[at].setAttribute('aria-label', w.ask(one[way], w.ways[way], `${one.asset}, ${one.network}`));
          });
        },
      };
    },
  }).element;
}
