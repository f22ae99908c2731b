// links: issues and shows the links with which users choose a password.
// Not here: accepting an operator's link (accept).

import { words } from '../text/operator.js';
import { write } from './api.js';
import { confirm } from './forms.js';
import { action, copyable, when } from './parts.js';

const w = words.links;

/**
 * The option to email a customer's link.
 * @type {import('./forms.js').Spec}
 */
export const MAIL = { name: 'mail', label: w.mail, kind: 'flag' };

/**
 * Shows the link in the response to an invitation or to `people/ID/link`.
 * @param {string} title @param {any} response @returns {{ told: string }} the result for `confirm`
 */
export function showLink(title, { proposal, link, name, account, starts, ends }) {
  if (proposal) return { told: words.people.afterApproval(proposal) };
  if (!link) return { told: w.mailed };
  // An operator's link is a bare token, because the node does not know how its console is reached.
  const address = account ? link : `${location.origin}/#invitation=${link}`;
  const from = starts / 1000 > Date.now() + 60_000 ? when(starts) : '';
  confirm({ title, text: w.pass(name, from, when(ends)), body: [copyable(address)] });
  return { told: '' };
}

/**
 * Returns the button that issues a new link.
 * @param {{ person: number, state: string, roles: string[] }} user @param {string} name
 * @param {(label: string, onclick: () => unknown) => HTMLElement} [make]
 */
export function linkButton({ person, state, roles }, name, make = action) {
  const label = state === 'invited' ? w.invitation : w.password;
  const title = `${label}: ${name}`;
  return make(label, () =>
    confirm({
      title,
      text: w.text,
      fields: roles.length ? [] : [MAIL],
      yes: w.issue,
      change: async (values) => showLink(title, await write(`people/${person}/link`, values)),
    }),
  );
}
