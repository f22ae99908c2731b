// session: starts, resumes and ends a session on the page.
// Not here: the login dialogs (views/signin), the sessions themselves (net/person, net/signer).

import { enter, leave } from '../market/account.js';
import { choose, store } from '../market/state.js';
import { resume } from '../market/trade.js';
import { present } from '../net/person.js';
import { t } from '../text/text.js';
import { later, note } from './messages.js';

const { state } = store;

/**
 * Follows the account, and goes on to ask for what an earlier page did not find out.
 * @param {import('../net/signer.js').Session} session
 */
export function begin(session) {
  choose({ isPerson: session.kind === 'person' });
  enter(session);
  resume((sent, outcome) => {
    const market = state.markets.get(sent.symbol);
    const name = market ? `${market.base}/${market.quote}` : sent.symbol;
    if (outcome.result === 'done') note('good', t('order.wasPlaced'), name, undefined, sent.id);
    else if (outcome.result === 'refused') note('plain', t('order.neverArrived'), name);
    else note('bad', t('order.unknown'), t('order.checkHistory', { id: sent.id }), 60_000, sent.id);
  });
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
  await session?.leave();
  // A logout takes what the browser has stored; how the page looks is no secret.
  choose({ isPerson: false });
}

/** Opens the login dialog. */
export const signin = () => void later(import('./signin.js').then((it) => it.signin()));
