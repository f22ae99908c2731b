// fees: keeps the account's own fees current. It is loaded at the first login.
//
// A signed request extends the session, so one is sent only on the user's input or after a public change.
// Not here: the standard fees (market/venue), the first load (market/account).

import { calmly } from '../core/time.js';
import { now, read, reloader } from '../net/cluster.js';
import { query } from './account.js';
import { feesOf } from './rules.js';
import { isLive, store } from './state.js';
import { fetchRates } from './venue.js';

const { state, mark } = store;
/** Milliseconds between two checks of the public fees, and between two requests on the user's input. */
const [POLL, REST] = [15_000, 3000];
const DAY = 86_400_000;

const refresh = reloader(async () => {
  const { session } = state;
  if (!session || !isLive()) return;
  const { body } = await query('/sapi/v1/asset/tradeFee');
  if (session !== state.session) return;
  state.ownFees = feesOf(body);
  mark('fees');
});

/** The public facts on which the account's fees depend. A tier can change at midnight. */
let known = '';

async function poll() {
  if (!state.session || document.hidden || !isLive()) return;
  const [{ markets }, { body }] = await Promise.all([fetchRates(), read('/castle/v1/feeTiers')]);
  const facts = JSON.stringify([markets, body, Math.floor(now() / DAY)]);
  if (facts !== known) await refresh();
  known = facts;
}

setInterval(() => void poll().catch(() => {}), POLL);
const onInput = calmly(refresh, REST);
for (const type of ['pointerdown', 'input']) addEventListener(type, onInput, true);
