// customers: the sign-up queue, and the list of customers with its search.
// Not here: one customer's page (customer).

import { el } from '../core/dom.js';
import { desk } from '../text/operator-desk.js';
import { words } from '../text/operator.js';
import { can, needs } from './access.js';
import { Refused, read, write } from './api.js';
import { NOTE, confirm } from './forms.js';
import { MAIL, showLink } from './links.js';
import { PAGE, list } from './list.js';
import { action, actions, badge, button, customer, field, filters, untrusted, when } from './parts.js';
import { proposalMark } from './proposals.js';
import { store } from './state.js';

const w = desk.customers;

/**
 * @typedef {{ accountId: number, account: string, createdAt: number, parent: string | null, person: number | null,
 *   email: string | null, state: string | null, level: number | null, matched?: string }} Customer
 */

/**
 * Describes and then makes one of the changes that need only a reason.
 * @param {Customer} one @param {keyof typeof w.changes} name
 */
export function change(one, name) {
  const { path, label, text, isBad } = w.changes[name];
  confirm({
    title: `${label}: ${one.account}`,
    text,
    yes: label,
    isBad,
    fields: [NOTE],
    change: (values) => write(`people/${one.person}/${path}`, values),
  });
}

/** @param {Customer} one */
export const stateOf = ({ state }) =>
  badge(state ? (w.states[state] ?? state) : w.unowned, state === 'pending' || state === 'locked');

export function signUps() {
  return list({
    title: w.signUps,
    name: 'signups',
    columns: [...w.signUpColumns, ' >'],
    none: w.noSignUps,
    async load(after) {
      const { customers, next } = await read('customers', { state: 'pending', after, limit: 10 });
      return { items: /** @type {Customer[]} */ (customers), next };
    },
    cells: (one) => [
      customer(one.account),
      untrusted(one.email ?? ''),
      when(one.createdAt),
      actions(
        proposalMark('person', one.person),
        needs(
          action(w.changes.approve.label, () => change(one, 'approve')),
          'approveSignUp',
        ),
        needs(
          action(w.changes.decline.label, () => change(one, 'decline'), true),
          'closeCustomer',
        ),
      ),
    ],
  });
}

/** The kinds of match that need the node's index. */
const INDEXED = ['name', 'address', 'transaction', 'formerEmail'];

/**
 * Repeats a search until the node has built its index, unless it matches an identifier that needs none.
 * @param {string} q @param {() => boolean} isWanted @returns {Promise<Customer[]>}
 */
async function search(q, isWanted) {
  for (;;) {
    const { customers, complete } = await read('search', { q });
    const isExact = customers.length > 0 && !INDEXED.includes(customers[0].matched);
    if (complete || isExact || !isWanted()) return customers;
  }
}

/** Has the node build its index before the first search needs it. */
export const prepareSearch = () =>
  search('', () => store.state.isIn).catch((error) => {
    if (!(error instanceof Refused)) throw error;
  });

/**
 * Finds the customer with this account name or id, email address or deposit tag.
 * @param {string} text @param {string[]} [kinds] the kinds of match that count @returns {Promise<Customer>}
 */
export async function identify(text, kinds = ['email', 'account', 'tag']) {
  /** @type {Customer[]} */
  const found = (await read('search', { q: text })).customers;
  const one = found.find(({ matched = '' }) => kinds.includes(matched));
  if (!one) throw new Refused(404, `no such account: ${text}`);
  return one;
}

/** @param {string} matched such as "address" or "order BTCUSDT" */
function reason(matched) {
  const [kind, symbol] = matched.split(' ');
  return symbol ? (kind === 'trade' ? w.tradeOn : w.orderOn)(symbol) : (w.matches[kind] ?? kind);
}

function invite() {
  const { email, level, levels } = desk.customer;
  /** @type {import('./forms.js').Spec[]} */
  const verified = can('inviteWithLevel') ? [{ name: 'level', label: level, kind: 'integer', options: levels }] : [];
  confirm({
    title: w.invite,
    text: w.inviteText,
    fields: [{ name: 'name', label: email }, ...verified, MAIL],
    yes: w.invite,
    async change(values) {
      // The API accepts any login name, but a customer's emails need an address.
      if (!/^[^\s@]+@[^\s@]+$/.test(values.name)) throw new Refused(400, w.noAddress);
      return showLink(words.links.invitation, await write('people', { ...values, account: 'new' }));
    },
  });
}

export function directory() {
  const { element, input } = field(w.search, { type: 'search', placeholder: w.searchHint });
  let wanted = '';
  const apply = () => {
    wanted = input.value.trim();
    table.element.classList.toggle('searched', wanted !== '');
    return table.restart();
  };
  input.addEventListener('input', () => input.value === '' && apply());
  const table = list({
    title: w.title,
    name: 'customers',
    columns: w.columns,
    none: w.none,
    tools: filters(
      apply,
      element,
      el('button', { class: 'button' }, w.go),
      needs(button(w.invite, invite), 'inviteCustomer'),
    ),
    async load(after, isWanted) {
      if (wanted) {
        const items = await search(wanted, isWanted);
        return { items, note: items.length ? (items.length >= 50 ? w.many : '') : w.notFound };
      }
      const { customers, next } = await read('customers', { after, limit: PAGE });
      return { items: /** @type {Customer[]} */ (customers), next };
    },
    cells: (one) => [
      customer(one.account),
      untrusted(one.email ?? words.none),
      stateOf(one),
      String(one.level ?? words.none),
      when(one.createdAt),
      reason(one.matched ?? ''),
    ],
  });
  return table;
}
