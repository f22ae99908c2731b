// proposals: the changes that wait for other operators, and their marks in the queues.
// Not here: which changes need approval (the exchange decides), their wording (text/operator-trail).

import { el, say } from '../core/dom.js';
import { describe } from '../text/operator-trail.js';
import { words } from '../text/operator.js';
import { can } from './access.js';
import { write } from './api.js';
import { confirm } from './forms.js';
import { action, actions, facts, harmless, panel, texts, untrusted, when } from './parts.js';
import { store } from './state.js';
import { importStatement } from './statements.js';

const { state } = store;
const w = words.proposals;

/** @typedef {import('./state.js').Proposal} Proposal */

/** @param {number} id @returns {string} */
export const nameOf = (id) => state.people.find((one) => one.person === id)?.name ?? words.audit.person(id);

/** @param {Proposal} one */
function described({ command, named, previous = {} }) {
  // These fields repeat a name that already stands in place of the id.
  const pairs = named.split(' ').filter((pair) => !/^(account|to|parent|payer)Name=/.test(pair));
  const old = Object.entries(previous).map(([name, value]) => `old.${name}=${value}`);
  return describe(command, [...pairs, ...old].join(' '), { isDone: false, markets: state.markets });
}

/** @param {Proposal} one */
function summary(one) {
  const { sentence, rest } = described(one);
  return harmless([sentence, ...rest.map(({ label, value }) => `${label}: ${value}.`)].join(' '));
}

/** @param {Proposal} one @param {boolean} isYes */
function decide(one, isYes) {
  if (isYes && one.command === 'statement.import') {
    const { asset, network } = Object.fromEntries(one.fields.map(({ name, value }) => [name, value]));
    return importStatement({ asset, network }, one.number);
  }
  const { sentence, lines } = described(one);
  const verb = isYes ? w.agree : one.person === state.person ? w.withdraw : w.refuse;
  /** @type {[string, Node][]} */
  const all = lines.map(({ label, value, before }) => [
    label,
    before === undefined
      ? untrusted(value)
      : el('span', {}, el('strong', {}, untrusted(value)), w.current(harmless(before))),
  ]);
  confirm({
    title: w.ask(verb, one.number),
    text: (isYes ? w.agreeText : w.refuseText)(harmless(sentence)),
    body: [facts(all)],
    yes: verb,
    isBad: !isYes,
    change: () => write(`proposals/${one.number}/${isYes ? 'approve' : 'refuse'}`),
  });
}

export function proposals() {
  return panel({
    title: w.title,
    name: 'proposals',
    columns: [...w.columns, ' >'],
    topics: ['proposals', 'people', 'access', 'markets'],
    none: w.none,
    key: (/** @type {Proposal} */ one) => String(one.number),
    items: () => state.proposals,
    make() {
      const cells = texts(5);
      /** @type {Proposal} */
      let shown;
      const waiting = el('span', { class: 'soft' }, w.own);
      const [agree, refuse] = [
        action(w.agree, () => decide(shown, true)),
        action('', () => decide(shown, false), true),
      ];
      return {
        cells: [...cells, actions(waiting, agree, refuse)],
        update(one) {
          shown = one;
          const agreed = one.agreed.map(nameOf).join(', ') || words.none;
          const values = [String(one.number), when(one.ends), nameOf(one.person), summary(one), agreed];
          values.forEach((value, at) => say(cells[at], value));
          waiting.hidden = ![one.person, ...one.agreed].includes(state.person ?? 0);
          agree.hidden = !can('decide') || !waiting.hidden;
          refuse.hidden = !can('decide');
          say(refuse, one.person === state.person ? w.withdraw : w.refuse);
        },
      };
    },
  }).element;
}

/** @param {string | undefined} field `NAME=VALUE` */
const proposalAbout = (field) =>
  state.proposals.find((one) => one.fields.some(({ name, value }) => `${name}=${value}` === field));

/** @param {HTMLElement} mark */
function paintMark(mark) {
  const found = proposalAbout(mark.dataset.about);
  mark.hidden = !found;
  say(mark, found ? w.mark(found.number) : '');
}

/**
 * Returns a link that appears while a proposal about the item is open.
 * @param {'id' | 'person'} name the proposal's field that names the item @param {string | number | null} value
 */
export function proposalMark(name, value) {
  const mark = el('a', { class: 'badge', href: '#reviews', 'data-about': `${name}=${value}` });
  paintMark(mark);
  return mark;
}

store.on(['proposals'], () => {
  for (const mark of document.querySelectorAll('[data-about]')) paintMark(/** @type {HTMLElement} */ (mark));
});
