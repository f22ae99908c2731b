// trail: what operators, customers and the exchange did, newest first.
// Not here: the words of a record (text/trail).

import { say } from '../core/dom.js';
import { recent } from '../core/time.js';
import { words } from '../text/operator.js';
import { told } from '../text/trail.js';
import { panel, texts } from './parts.js';
import { store } from './state.js';

const { state } = store;

/** @typedef {import('./state.js').AuditRecord} AuditRecord */

/**
 * Whose doing a record is. A login is written down by the node that saw it.
 * @param {AuditRecord} record
 */
function whoDid({ actor, person, about }) {
  const id = person ?? (actor === 'node' ? about : null);
  if (id === null) return words.audit.actors[actor] ?? actor;
  return state.people.find((one) => one.person === id)?.name ?? words.audit.person(id);
}

/**
 * Whether an operator has done it, and no customer or program.
 * @param {AuditRecord} record
 */
const isOperators = ({ actor, person }) =>
  actor === 'token' || state.people.some((one) => one.person === person && one.factor);

/**
 * @param {number} [most] how many records are shown, of operators alone; without it all
 */
export function audit(most) {
  return panel({
    title: most ? words.audit.title : words.audit.all,
    name: 'audit',
    columns: words.audit.columns.map((name, at) => (at === 3 ? `${name}>` : name)),
    topics: ['audit', 'people'],
    none: words.audit.none,
    key: (/** @type {import('./state.js').AuditRecord} */ record) => String(record.number),
    items: () => (most ? state.records.filter(isOperators).slice(0, most) : state.records),
    make() {
      const cells = texts(4);
      return {
        cells,
        update(record) {
          const what = told(record.action, record.details);
          [recent(Date.parse(record.time)), whoDid(record), what, record.number.toLocaleString('en')].forEach(
            (value, at) => say(cells[at], value),
          );
        },
      };
    },
  }).element;
}
