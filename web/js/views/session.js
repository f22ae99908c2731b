// session: starts, resumes and ends a session on the page.
// Not here: the login dialogs (views/signin), the sessions themselves (net/person, net/signer).

import { enter, leave } from '../market/account.js';
import { choose, store } from '../market/state.js';
import { resume } from '../market/trade.js';
import { present } from '../net/person.js';
import { t } from '../text/text.js';
import { LONG, later, note } from './messages.js';

const { state } = store;

/**
 * Follows the account, and goes on to ask for what an earlier page did not find out.
 * @param {import('../net/signer.js').Session} session
 */
export function begin(session) {
  choose({ isPerson: session.kind === 'person' });
  enter(session);
  // Neither is needed before a login, and an order must not wait for them.
  const loading = Promise.all([import('./outcomes.js'), import('./review.js')]);
  void later(loading);
  resume((sent, outcome) => void loading.then(([it]) => it.tellFound(sent, outcome)));
}

/** Goes on with the login that the browser remembers. */
export async function comeBack() {
  if (state.session || state.about.login !== 'people' || !state.choices.isPerson) return;
  const session = await present();
  if (session) begin(session);
  else choose({ isPerson: false });
}

export async function signout() {
  const { session } = state;
  leave();
  try {
    await session?.leave();
    // A logout takes what the browser has stored; how the page looks is no secret.
    if (!state.session) choose({ isPerson: false });
  } catch {
    note('bad', t('header.logOutFailed'), t('header.logOutFailedText'), LONG);
  }
}
