// customer-actions: the buttons on a customer's page, and their dialogs.
// Not here: the page (customer), the changes that need only a reason (customers).

import { desk } from '../text/operator-desk.js';
import { needs } from './access.js';
import { read, write } from './api.js';
import { change } from './customers.js';
import { NOTE, confirm, prepare } from './forms.js';
import { linkButton } from './links.js';
import { assetOptions } from './markets.js';
import { button, sum } from './parts.js';
import { proposalMark } from './proposals.js';

const w = desk.customer;

/** @typedef {import('./customers.js').Customer} Customer */

/** @param {Customer} one */
function setLevel(one) {
  confirm({
    title: `${w.setLevel}: ${one.account}`,
    text: w.levelText,
    yes: w.setLevel,
    review: 'all',
    async effect({ level, until }) {
      /** @type {{ level: number, asset: string, amount: string }[]} */
      const all = (await read('allowances')).allowances;
      const limits = all.filter((limit) => limit.level === level).map(sum);
      return `${w.levelEffect(one.level ?? 0, level, until)} ${w.levelLimits(limits)}`;
    },
    fields: [
      { name: 'level', label: w.level, kind: 'integer', value: one.level, options: w.levels },
      { name: 'until', label: w.levelUntil, kind: 'date', isOptional: true, hint: w.levelHint },
      NOTE,
    ],
    change: (values) => write(`people/${one.person}/level`, values),
  });
}

/** @param {Customer} one */
function recover(one) {
  confirm({
    title: `${w.recover}: ${one.account}`,
    text: w.recoverText,
    fields: [{ name: 'name', label: w.ownerEmail, kind: 'word', hint: w.ownerEmailHint }, NOTE],
    review: 'all',
    yes: w.recover,
    isBad: true,
    change: (values) => write(`people/${one.person}/recover`, values),
  });
}

/** @param {Customer} one @param {boolean} watched */
function setWatched(one, watched) {
  const label = watched ? w.watch : w.unwatch;
  confirm({
    title: `${label}: ${one.account}`,
    text: watched ? w.watchText : w.unwatchText,
    yes: label,
    fields: [NOTE],
    change: (values) => write(`people/${one.person}/watch`, { ...values, watched }),
  });
}

/** @param {Customer} one */
export function endSessions(one) {
  confirm({
    title: `${w.endSessions}: ${one.account}`,
    text: w.endSessionsText,
    yes: w.endSessions,
    isBad: true,
    change: () => write(`people/${one.person}/end-sessions`),
  });
}

/** @param {Customer} one */
async function book({ account }) {
  confirm({
    title: `${w.book}: ${account}`,
    text: w.bookText,
    fields: [
      { name: 'path', label: w.direction, options: w.directions },
      { name: 'asset', label: w.asset, options: await assetOptions() },
      { name: 'amount', label: desk.review.amount, kind: 'amount', unitFrom: 'asset' },
      { name: 'id', label: w.reference, hint: w.referenceHint },
    ],
    review: 'all',
    effect: ({ path, amount, asset }) => w.bookEffect(path === 'deposits', sum({ amount, asset }), account),
    yes: w.book,
    async change({ path, ...values }) {
      const result = await write(path, { account, ...values });
      return result.repeated ? { told: w.booked } : result;
    },
  });
}

/** @param {string} apiKey */
export function revoke(apiKey) {
  confirm({
    title: `${w.revoke} ${apiKey.slice(0, 8)}…`,
    text: w.revokeText,
    yes: w.revoke,
    isBad: true,
    change: () => write('keys/revoke', { apiKey }),
  });
}

/**
 * The actions that apply in the customer's current state.
 * @param {Customer} one @param {any} person @param {(() => unknown) | undefined} reveal
 */
export function tools(one, person, reveal) {
  const booking = needs(
    button(w.book, () => prepare(() => book(one))),
    'bookFunds',
  );
  if (!person || person.state === 'erased') return [booking];
  const { changes } = desk.customers;
  /** @param {keyof typeof changes} name @param {string} privilege @param {string} [style] */
  const offer = (name, privilege, style) =>
    needs(
      button(changes[name].label, () => change(one, name), style),
      privilege,
    );
  const isOpen = person.state !== 'closed';
  const isPending = person.state === 'pending';
  return [
    proposalMark('person', one.person),
    isPending && offer('approve', 'approveSignUp', ''),
    isPending && offer('decline', 'closeCustomer', 'quiet danger'),
    reveal && needs(button(w.reveal, reveal), 'openProfile'),
    booking,
    isOpen && person.state !== 'locked' && needs(linkButton(person, one.account, button), 'sendLink'),
    isOpen &&
      needs(
        button(w.setLevel, () => setLevel(one)),
        'setLevel',
      ),
    isOpen &&
      needs(
        button(person.watched ? w.unwatch : w.watch, () => setWatched(one, !person.watched)),
        'limitCustomer',
      ),
    isOpen &&
      person.factor &&
      offer(person.factorEnds > Date.now() * 1000 ? 'keepFactor' : 'resetFactor', 'restoreAccess'),
    isOpen && person.heldUntil > Date.now() * 1000 && offer('liftHold', 'restoreAccess'),
    person.state === 'locked' && offer('unlock', 'restoreAccess'),
    person.state === 'locked' &&
      needs(
        button(w.recover, () => recover(one)),
        'restoreAccess',
      ),
    (isPending || person.state === 'active') && offer('lock', 'lockCustomer', 'quiet danger'),
    isOpen && !isPending && offer('close', 'closeCustomer', 'quiet danger'),
  ];
}
