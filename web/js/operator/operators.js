// operators: the list of operators and services, with their roles and locks.
// Not here: customers (customers), proposals (together).

import { el, mood, say } from '../core/dom.js';
import { desk } from '../text/operator-desk.js';
import { words } from '../text/operator.js';
import { write } from './api.js';
import { NOTE, confirm } from './forms.js';
import { panel, texts } from './parts.js';
import { store } from './state.js';

const { state } = store;

/** @typedef {import('./state.js').Person} Person */

/** @param {Person} person */
function bar(person) {
  const isIn = person.state === 'active';
  confirm({
    title: `${isIn ? words.people.lock : words.people.unlock}: ${person.name}`,
    text: isIn ? words.people.lockText : words.people.unlockText,
    yes: isIn ? words.people.lock : words.people.unlock,
    isBad: isIn,
    fields: [NOTE],
    change: (values) => write(`people/${person.person}/${isIn ? 'lock' : 'unlock'}`, values),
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
      return write(`people/${person.person}/roles`, { roles });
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
          const status = desk.customers.states[person.state] ?? person.state;
          [person.name, person.roles.join(', '), status, factor].forEach((value, at) => say(cells[at], value));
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
