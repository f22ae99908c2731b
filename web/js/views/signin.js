// signin: the dialogs in which somebody proves who they are: by name and password, or by an API key.
// Not here: sessions (net/person, net/signer), links that the exchange has sent (pages/door).

import { el } from '../core/dom.js';
import { enter, leave } from '../market/account.js';
import { resume } from '../market/trade.js';
import { choose, store } from '../market/state.js';
import { logIn, present } from '../net/person.js';
import { canSign, keySession } from '../net/signer.js';
import { words } from '../text/en.js';
import { textField } from './field.js';
import { openForm } from './form.js';
import { note } from './messages.js';

const { state } = store;
const plainText = { autocomplete: 'off', spellcheck: 'false', autocapitalize: 'none', required: true };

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
    if (outcome.result === 'done') note('good', words.found.placed, name, undefined, sent.id);
    else if (outcome.result === 'refused') note('plain', words.found.never, name);
    else note('bad', words.unknown.title, words.unknown.text(sent.id), 60_000, sent.id);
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

export function signin() {
  if (state.about.login === 'people') byName();
  else byKey();
}

/** @param {string} text @param {() => void} act */
function other(text, act) {
  return el('button', { type: 'button', class: 'link', onclick: act }, text);
}

/** Whether the visitor pressed the provider's button. Another site can open `#openid`, but cannot set this. */
export let wantsProvider = false;

/** The button that leads to the OpenID Connect provider, if the exchange has one. */
export function providerButton() {
  const name = state.venue.openID;
  const onclick = () => {
    wantsProvider = true;
    document.querySelector('dialog')?.close();
    location.hash = 'openid';
  };
  return name ? el('button', { type: 'button', class: 'button quiet', onclick }, words.person.via + name) : undefined;
}

/** Asked for where an answer says that it is needed. */
export function codeField() {
  const field = textField(words.person.code, { inputmode: 'numeric', autocomplete: 'one-time-code', required: true });
  field.element.hidden = true;
  return field;
}

function byName() {
  const w = words.person;
  const name = textField(w.name, { ...plainText, autocomplete: 'username', name: 'name' });
  const password = textField(w.password, {
    type: 'password',
    autocomplete: 'current-password',
    name: 'password',
    required: true,
  });
  const code = codeField();
  const dialog = openForm({
    title: words.logIn,
    fields: [name, password, code],
    yes: words.logIn,
    send: async () => begin(await logIn(name.input.value.trim(), password.input.value, code.input.value.trim())),
    place: (error) => (error.code === 'code' || error.code === 'used' ? code : undefined),
    extra: [
      providerButton(),
      other(w.recover, () => leaveFor('recover')),
      state.venue.signUp === 'off' ? undefined : other(w.signup, () => leaveFor('signup')),
      other(w.byKey, () => {
        dialog.close();
        byKey();
      }),
    ],
  });

  /** @param {string} door */
  function leaveFor(door) {
    dialog.close();
    location.hash = door;
  }
}

/**
 * People paste a key with its name before it, in quotes, or with a line break.
 * @param {HTMLInputElement} input
 */
const pasted = (input) =>
  input.value
    .normalize('NFKC')
    .trim()
    .replace(/^.*[\s=:]+(?=\S)/s, '')
    .replace(/^["'](.*)["']$/, '$1');

function byKey() {
  const w = words.key;
  const key = textField(w.name, { ...plainText, name: 'key' });
  const secret = textField(w.secret, { ...plainText, type: 'password', name: 'secret' });
  const isSafe = canSign();
  openForm({
    title: w.title,
    text: isSafe ? w.text : w.insecure,
    fields: isSafe ? [key, secret] : [],
    yes: isSafe ? words.logIn : words.close,
    async send() {
      if (!isSafe) return;
      const session = await keySession(pasted(key.input), pasted(secret.input));
      secret.input.value = '';
      begin(session);
    },
    place: (error) => (error.code === -1022 ? secret : key),
  });
}
