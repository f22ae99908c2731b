// together: what needs a second person, and what all customers are told.
// Not here: who may do what (the exchange says so).

import { el, say } from '../core/dom.js';
import { moment, recent } from '../core/time.js';
import { words } from '../text/operator.js';
import { told } from '../text/trail.js';
import { write } from './api.js';
import { confirm } from './forms.js';
import { facts, panel, texts } from './parts.js';
import { store } from './state.js';

const { state } = store;

/** @typedef {import('./state.js').Proposal} Proposal */

/** @param {number} id @returns {string} */
const nameOf = (id) => state.people.find((one) => one.person === id)?.name ?? words.audit.person(id);
/** Fields that repeat a name which the console already shows in place of the id. */
const REPEATED = /^(account|to|parent)Name$/;

/**
 * Returns the fields with names in place of ids.
 * @param {Proposal} one
 */
function namedFields({ fields, named }) {
  const pairs = named.split(' ');
  return fields
    .map((one, at) => ({ ...one, value: pairs[at]?.slice(one.name.length + 1) ?? one.value }))
    .filter(({ name }) => !REPEATED.test(name));
}

/** @param {Proposal} one */
const whatOf = (one) => told(one.command, namedFields(one).map(({ name, value }) => `${name}=${value}`).join(' '));

/**
 * Lists every field in full, and marks those that replace another value.
 * @param {Proposal} one
 */
const fieldsOf = (one) =>
  facts(
    namedFields(one).map(({ name, value, current }) => [
      name,
      current === undefined
        ? value || words.none
        : el('span', {}, el('strong', {}, value || words.none), words.proposals.current(current || words.none)),
    ]),
  );

/** @param {Proposal} one @param {boolean} isYes */
function decide(one, isYes) {
  const w = words.proposals;
  confirm({
    title: w.ask(isYes ? w.agree : w.refuse, one.number),
    text: isYes ? w.agreeText(told(one.command, '')) : w.refuseText(told(one.command, '')),
    body: [fieldsOf(one)],
    yes: isYes ? w.agree : w.refuse,
    isBad: !isYes,
    change: () => write(`proposals/${one.number}/${isYes ? 'approve' : 'refuse'}`),
  });
}

export function proposals() {
  const w = words.proposals;
  return panel({
    title: w.title,
    name: 'proposals',
    columns: [...w.columns, ' >'],
    topics: ['proposals', 'people'],
    none: w.none,
    key: (/** @type {Proposal} */ one) => String(one.number),
    items: () => state.proposals,
    make() {
      const cells = texts(4);
      /** @type {Proposal | undefined} */
      let shown;
      const choice = (/** @type {boolean} */ isYes) =>
        el(
          'button',
          { class: isYes ? 'link' : 'link danger', onclick: () => shown && decide(shown, isYes) },
          isYes ? w.agree : w.refuse,
        );
      return {
        cells: [...cells, el('span', { class: 'actions' }, choice(true), choice(false))],
        update(one) {
          shown = one;
          const agreed = one.agreed.map(nameOf).join(', ') || words.none;
          [recent(one.ends / 1000), nameOf(one.person), whatOf(one), agreed].forEach((value, at) =>
            say(cells[at], value),
          );
        },
      };
    },
  }).element;
}

/** Asks for an announcement. */
function announce() {
  const w = words.notice;
  const hour = 3_600_000;
  /**
   * As the field writes a moment, in UTC.
   * @param {number} time
   */
  const local = (time) => new Date(time).toISOString().slice(0, 16);
  confirm({
    title: w.set,
    text: w.setText,
    yes: w.set,
    fields: [
      { name: 'text', label: w.text },
      { name: 'from', label: w.from, kind: 'time', value: local(Date.now()) },
      { name: 'until', label: w.until, kind: 'time', value: local(Date.now() + hour) },
      { name: 'stops', label: w.stops, kind: 'flag' },
    ],
    change: (values) => write('notice', values),
  });
}

export function notice() {
  const w = words.notice;
  const [text, times] = [el('p', {}), el('p', { class: 'soft' })];
  const end = () =>
    confirm({
      title: w.end,
      text: w.endText,
      yes: w.end,
      isBad: true,
      change: () => write('notice', { text: null }),
    });
  const away = el('button', { class: 'link danger', onclick: end }, w.end);
  store.on(['notice', 'reasons'], () => {
    const { notice: one } = state;
    say(text, one?.text ?? state.reasons.notice ?? w.none);
    say(times, one ? w.holds(moment(one.begins / 1000), moment(one.ends / 1000)) : '');
    away.hidden = !one;
  });
  return el(
    'section',
    { class: 'panel list announcement' },
    el(
      'header',
      {},
      el('h2', {}, w.title),
      el('span', { class: 'actions' }, away, el('button', { class: 'link', onclick: announce }, w.set)),
    ),
    el('div', { class: 'announcement-text' }, text, times),
  );
}
