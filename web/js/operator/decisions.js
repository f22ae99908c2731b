// decisions: withdrawals that wait, markets, open orders and operators.
// Not here: how a question looks (parts), how lists are fetched (watch).

import { plain, units } from '../core/decimal.js';
import { el, mood, say } from '../core/dom.js';
import { recent, span } from '../core/time.js';
import { words } from '../text/operator.js';
import { write } from './api.js';
import { brief, choice, confirm, field, number, panel, texts } from './parts.js';
import { store } from './state.js';
import * as watch from './watch.js';

const { state } = store;

/** @typedef {import('./state.js').Withdrawal} Withdrawal */
/** @typedef {import('./state.js').Market} Market */
/** @typedef {import('./state.js').Order} Order */
/** @typedef {import('./state.js').Person} Person */

/** @param {Withdrawal} one @param {boolean} isYes */
export function decide(one, isYes) {
  const say_ = words.withdrawals;
  const amount = `${number(one.amount)} ${one.asset}`;
  const to = [one.network, one.address, one.tag].filter(Boolean).join(', ');
  const reason = choice(say_.reason, say_.reasons);
  const warning = one.depositReversed ? [el('p', { class: 'sell' }, say_.reversedText)] : [];
  confirm({
    title: `${isYes ? say_.approve : say_.reject} ${one.id}`,
    text: isYes ? say_.approveText(amount, one.account, to) : say_.rejectText(amount, one.account),
    yes: isYes ? say_.approve : say_.reject,
    isBad: !isYes,
    body: isYes ? warning : [reason.element],
    change: () =>
      write(
        `withdrawals/${isYes ? 'approve' : 'reject'}`,
        isYes ? { id: one.id } : { id: one.id, note: reason.select.value },
      ).finally(() => Promise.all([watch.withdrawals(), watch.payments()])),
  });
}

export function withdrawals() {
  const [since, account, amount, to] = words.withdrawals.columns;
  return panel({
    title: words.withdrawals.title,
    name: 'withdrawals',
    columns: [since, account, `${amount}>`, to, ' >'],
    topics: ['withdrawals'],
    none: words.withdrawals.none,
    key: (/** @type {Withdrawal} */ one) => one.id,
    items: () => state.withdrawals,
    make() {
      const cells = texts(4);
      /** @type {Withdrawal | undefined} */
      let shown;
      const choice = (/** @type {boolean} */ isYes) =>
        el(
          'button',
          { class: isYes ? 'link' : 'link danger', onclick: () => shown && decide(shown, isYes) },
          isYes ? words.withdrawals.approve : words.withdrawals.reject,
        );
      return {
        cells: [...cells, el('span', { class: 'actions' }, choice(true), choice(false))],
        update(one) {
          shown = one;
          say(cells[0], span((Date.now() - one.requestedAt / 1000) / 1000));
          say(cells[1], one.depositReversed ? words.withdrawals.reversed(one.account) : one.account);
          mood(cells[1], { sell: one.depositReversed === true });
          say(cells[2], `${number(one.amount)} ${one.asset}`);
          const agreed = one.agreed ? [words.withdrawals.agreed(one.agreed, one.needed ?? 0)] : [];
          say(cells[3], [one.network, brief(one.address), ...agreed].filter(Boolean).join(', '));
          cells[3].title = one.address;
        },
      };
    },
  }).element;
}

/** @param {Market} market */
function turn(market) {
  const isOpen = market.status === 'TRADING';
  const verb = isOpen ? words.markets.halt : words.markets.resume;
  confirm({
    title: `${verb} ${market.base}/${market.quote}`,
    text: isOpen ? words.markets.haltText : words.markets.resumeText,
    yes: verb,
    isBad: isOpen,
    change: () =>
      write(`symbols/${market.name}/status`, { status: isOpen ? 'HALT' : 'TRADING' }).finally(watch.markets),
  });
}

export function markets() {
  const search = field(words.markets.search, { type: 'search', oninput: () => store.mark('markets') });
  const isLong = () => state.markets.length > 8;
  const { element } = panel({
    title: words.markets.title,
    name: 'markets',
    columns: [...words.markets.columns, ' >'],
    topics: ['markets'],
    none: words.markets.none,
    key: (/** @type {Market} */ market) => market.name,
    tools: search.element,
    // Those that stand still come first.
    items() {
      search.element.hidden = !isLong();
      const typed = search.input.value.replace(/[^\p{L}\p{N}]/gu, '').toUpperCase();
      const found = state.markets.filter((one) => !isLong() || one.name.includes(typed));
      return found.sort((a, b) => Number(a.status === 'TRADING') - Number(b.status === 'TRADING'));
    },
    make() {
      const [name, status] = [el('strong'), el('span')];
      /** @type {Market | undefined} */
      let shown;
      const button = el('button', { class: 'link', onclick: () => shown && turn(shown) });
      return {
        cells: [name, status, button],
        update(market) {
          shown = market;
          const isOpen = market.status === 'TRADING';
          say(name, `${market.base}/${market.quote}`);
          say(status, words.markets.states[market.status] ?? market.status);
          mood(status, { badge: !isOpen });
          say(button, isOpen ? words.markets.halt : words.markets.resume);
        },
      };
    },
  });
  return element;
}

export function orders() {
  const [account, market] = [field(words.orders.account), field(words.orders.market, { placeholder: 'BTCUSDT' })];
  const look = () => {
    const symbol = market.input.value.replace(/[\s/_-]/g, '').toUpperCase() || state.markets[0]?.name || '';
    if (!account.input.value.trim()) market.input.value = symbol;
    const query = new URLSearchParams();
    if (account.input.value.trim()) query.set('account', account.input.value.trim());
    if (market.input.value) query.set('symbol', symbol);
    return watch.orders(String(query).replaceAll('+', '%20'));
  };
  const form = el(
    'form',
    { class: 'filter', onsubmit: (/** @type {Event} */ event) => (event.preventDefault(), void look()) },
    account.element,
    market.element,
    el('button', { class: 'button quiet' }, words.orders.show),
  );
  const columns = words.orders.columns.map((name, at) => (at > 4 ? `${name}>` : name));
  const { element } = panel({
    title: words.orders.title,
    name: 'orders',
    columns: [...columns, ' >'],
    topics: ['orders'],
    none: words.orders.none,
    tools: form,
    key: (/** @type {Order} */ one) => String(one.order.orderId),
    items: () => state.orders,
    make() {
      const cells = texts(columns.length);
      /** @type {Order | undefined} */
      let shown;
      const cancel = () => {
        if (!shown) return;
        const { account, order } = shown;
        const count = state.orders.filter((one) => one.account === account && one.order.symbol === order.symbol).length;
        confirm({
          title: words.orders.ask(account, order.symbol),
          text: words.orders.askText(count),
          yes: words.orders.cancel,
          isBad: true,
          change: () => write('orders/cancel', { account, symbol: order.symbol }).finally(look),
        });
      };
      return {
        cells: [...cells, el('button', { class: 'link danger', onclick: cancel }, words.orders.cancel)],
        update(one) {
          shown = one;
          const { order } = one;
          const amount = units(order.origQty);
          const done = amount ? Number((units(order.executedQty) * 100n) / amount) : 0;
          const price = Number(order.price) ? number(order.price) : words.none;
          const side = order.side === 'BUY' ? 'Buy' : 'Sell';
          const { symbol, type } = order;
          const since = recent(order.time / 1000);
          const values = [since, one.account, symbol, side, type, price, plain(amount), `${done} %`];
          values.forEach((value, at) => say(cells[at], value));
          mood(cells[3], { buy: order.side === 'BUY', sell: order.side !== 'BUY' });
        },
      };
    },
  });
  return { element, look };
}

/** @param {Person} person */
function bar(person) {
  const isIn = person.state === 'active';
  const why = field(words.withdrawals.reason, { maxlength: 128 });
  confirm({
    title: `${isIn ? words.people.lock : words.people.unlock}: ${person.name}`,
    text: isIn ? words.people.lockText : words.people.unlockText,
    yes: isIn ? words.people.lock : words.people.unlock,
    isBad: isIn,
    body: [why.element],
    change: () =>
      write(`people/${person.person}/${isIn ? 'lock' : 'unlock'}`, { note: why.input.value.trim() }).finally(
        watch.people,
      ),
  });
}

/** @param {Person} person */
function assign(person) {
  const boxes = Object.entries(words.people.duties).map(([role, duty]) => {
    const input = el('input', { type: 'checkbox', checked: person.roles.includes(role) });
    const element = el('label', { class: 'people-role' }, input, role, el('span', { class: 'soft' }, duty));
    return { role, input, element };
  });
  confirm({
    title: `${words.people.roles}: ${person.name}`,
    text: words.people.rolesText,
    yes: words.people.assign,
    body: boxes.map(({ element }) => element),
    change() {
      const roles = boxes.filter(({ input }) => input.checked).map(({ role }) => role);
      return write(`people/${person.person}/roles`, { roles }).finally(watch.people);
    },
  });
}

export function people() {
  return panel({
    title: words.people.title,
    name: 'people',
    columns: [...words.people.columns, ' >'],
    topics: ['people'],
    none: words.people.none,
    key: (/** @type {Person} */ person) => String(person.person),
    items: () => state.people,
    make() {
      const cells = texts(4);
      /** @type {Person | undefined} */
      let shown;
      const button = el('button', { class: 'link', onclick: () => shown && bar(shown) });
      const roles = el('button', { class: 'link', onclick: () => shown && assign(shown) }, words.people.roles);
      return {
        cells: [...cells, el('span', { class: 'actions' }, roles, button)],
        update(person) {
          shown = person;
          const factor = person.factor ? words.people.yes : words.people.no;
          [person.name, person.roles.join(', '), person.state, factor].forEach((value, at) => say(cells[at], value));
          say(button, person.state === 'active' ? words.people.lock : words.people.unlock);
          mood(button, { danger: person.state === 'active' });
          button.hidden = !['active', 'locked'].includes(person.state);
          // The question would take away a role that it does not offer, such as that of a wallet.
          roles.hidden = person.state === 'closed' || person.roles.some((role) => !(role in words.people.duties));
        },
      };
    },
  }).element;
}
