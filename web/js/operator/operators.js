// operators: the list of operators and services, with their invitations, roles and locks.
// Not here: customers (customers), proposals (proposals).

import { el } from '../core/dom.js';
import { desk } from '../text/operator-desk.js';
import { words } from '../text/operator.js';
import { needs } from './access.js';
import { Refused, write } from './api.js';
import { NOTE, confirm } from './forms.js';
import { linkButton, showLink } from './links.js';
import { action, actions, badge, button, panel, untrusted } from './parts.js';
import { proposalMark } from './proposals.js';
import { store } from './state.js';

const { state } = store;
const w = words.people;

/** @typedef {import('./state.js').Person} Person */

/**
 * A checkbox for each role.
 * @param {string[]} checked
 */
function roleChoice(checked) {
  const boxes = Object.entries(w.duties).map(([role, duty]) => {
    const input = el('input', { type: 'checkbox', checked: checked.includes(role) });
    const element = el('label', { class: 'people-role' }, input, role, el('span', { class: 'soft' }, duty));
    return { role, input, element };
  });
  return {
    elements: boxes.map(({ element }) => element),
    roles() {
      const roles = boxes.filter(({ input }) => input.checked).map(({ role }) => role);
      if (!roles.length) throw new Refused(400, w.noRole);
      return roles;
    },
  };
}

/** @param {Person} person */
function assign(person) {
  const { elements, roles } = roleChoice(person.roles);
  confirm({
    title: `${w.roles}: ${person.name}`,
    text: w.rolesText,
    yes: w.assign,
    body: elements,
    change: () => write(`people/${person.person}/roles`, { roles: roles() }),
  });
}

function invite() {
  const { elements, roles } = roleChoice([]);
  confirm({
    title: w.invite,
    text: w.inviteText,
    body: elements,
    fields: [{ name: 'name', label: w.name }],
    yes: w.invite,
    change: async ({ name }) => showLink(words.links.invitation, await write('people', { name, roles: roles() })),
  });
}

/**
 * Lists the credentials that a closed operator created. They still work, and the operator has seen their secrets.
 * @param {any} result of a change
 */
function showCreated(result) {
  const { created } = result;
  if (created === undefined) return result;
  const lines = [
    ...(created?.services ?? []).map(w.createdService),
    ...(created?.keys ?? []).map(w.createdKey),
  ].map((line) => el('li', {}, untrusted(line)));
  if (!created || lines.length) {
    confirm({ title: w.created, text: created ? w.createdText : w.createdUnknown, body: [el('ul', {}, ...lines)] });
  }
  return result;
}

/**
 * Returns the button for a change that needs only a reason.
 * @param {Person} person @param {string} path @param {string} label @param {string} text @param {boolean} isBad
 */
const offer = (person, path, label, text, isBad) =>
  action(
    label,
    () =>
      confirm({
        title: `${label}: ${person.name}`,
        text,
        yes: label,
        isBad,
        fields: [NOTE],
        change: (values) => write(`people/${person.person}/${path}`, values).then(showCreated),
      }),
    isBad,
  );

/** @param {Person} person */
function tools(person) {
  // The role choice would take away a role that it does not offer, such as that of a wallet.
  const isHuman = person.roles.every((role) => role in w.duties);
  const isActive = person.state === 'active';
  if (person.person === state.person || ['closed', 'erased'].includes(person.state)) return actions();
  /** @param {HTMLElement | false} element */
  const managed = (element) => element && needs(element, 'manageOperators');
  return actions(
    proposalMark('person', person.person),
    isHuman && person.state !== 'locked' && needs(linkButton(person, person.name), 'sendAdminLink'),
    managed(isHuman && action(w.roles, () => assign(person))),
    managed(person.factor && !person.factorEnds && offer(person, 'end-factors', w.resetFactor, w.resetText, false)),
    managed(person.state === 'locked' && offer(person, 'unlock', w.unlock, w.unlockText, false)),
    isActive && needs(offer(person, 'lock', w.lock, w.lockText, true), 'lockOperator'),
    managed(!isActive && offer(person, 'close', w.close, w.closeText, true)),
  );
}

export function people() {
  return panel({
    title: w.title,
    name: 'people',
    columns: [...w.columns, ' >'],
    topics: ['people'],
    none: w.none,
    tools: needs(button(w.invite, invite, ''), 'manageOperators'),
    key: (/** @type {Person} */ person) => JSON.stringify(person),
    items: () => state.people,
    make: (person) => ({
      cells: [
        untrusted(person.name),
        person.roles.join(', '),
        badge(desk.customers.states[person.state] ?? person.state, ['invited', 'locked'].includes(person.state)),
        person.factor ? w.factor(person.passkeys ?? 0) : w.no,
        tools(person),
      ],
    }),
  }).element;
}
