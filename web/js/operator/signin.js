// signin: logs an operator in, with the admin token or a personal login, and out again.
// Not here: what is kept (api: the ticket).

import { el, mood, say } from '../core/dom.js';
import { words } from '../text/operator.js';
import { Refused, endLogin, logIn, sentence, takeTicket } from './api.js';
import { confirm, tell } from './forms.js';
import { field, logo } from './parts.js';
import { store } from './state.js';
import { word } from './values.js';
import { enter, leave } from './watch.js';

/** Set across the reload that follows a logout which the cluster did not record. */
const UNREVOKED = 'castle.unrevoked';
/** Set once an operator has used a personal login in this browser. The form then opens on that. */
const PERSONAL = 'castle.personal';

function leaveUnrevoked() {
  sessionStorage.setItem(UNREVOKED, 'yes');
  leave();
}

/** Ends the session, which also invalidates its ticket, or revokes the admin token's ticket. */
async function revoke() {
  try {
    const { revoked } = await endLogin(!!store.state.who);
    if (revoked === false) return leaveUnrevoked();
  } catch (error) {
    // Status 401 means that the login has already ended.
    if (!(error instanceof Refused) || error.status !== 401) throw error;
  }
  leave();
}

/** Logs out on every node. If that fails, the operator can retry or log out of this browser only. */
export async function logOut() {
  const w = words.loggingOut;
  tell(w.waiting);
  try {
    await revoke();
  } catch (error) {
    if (!(error instanceof Refused)) throw error;
    tell('');
    confirm({
      title: w.failed,
      text: w.failedText,
      body: [el('p', {}, sentence(error.message))],
      other: el('button', { class: 'button quiet', type: 'button', onclick: leaveUnrevoked }, w.here),
      yes: w.retry,
      change: () => revoke().then(() => ({ told: '' })),
    });
  }
}

export function signIn() {
  const say_ = words.signIn;
  const token = field(say_.token, { type: 'password', autofocus: true });
  const person = [
    field(say_.name, { autocomplete: 'username' }),
    field(say_.password, { type: 'password', autocomplete: 'current-password' }),
    field(say_.code, { autocomplete: 'one-time-code', inputmode: 'numeric', placeholder: say_.orPasskey }),
  ];
  const title = el('h1');
  store.on(['about'], () => say(title, `${store.state.about.name} ${say_.title}`));
  const wrong = el('p', { class: 'sell', role: 'alert' });
  const hint = el('p', { class: 'soft' }, say_.tokenHint);
  const go = el('button', { class: 'button' }, words.logIn);
  const tabs = [true, false].map((isToken) =>
    el('button', { type: 'button', role: 'tab', onclick: () => turn(isToken) }, isToken ? say_.byToken : say_.byName),
  );
  let isByToken = true;

  /** @param {boolean} isToken */
  function turn(isToken) {
    isByToken = isToken;
    tabs.forEach((tab, at) => tab.setAttribute('aria-selected', String((at === 0) === isToken)));
    mood(form, { 'by-token': isToken });
    token.element.hidden = hint.hidden = !isToken;
    for (const one of person) one.element.hidden = isToken;
    say(wrong, '');
  }

  async function come() {
    if (isByToken) {
      const text = word(token.input.value);
      if (!text) return say(wrong, say_.missing);
      // A header cannot carry other characters.
      if (/[^!-~]/.test(text)) return say(wrong, say_.wrongToken);
      await takeTicket(text);
      return enter('');
    }
    const [name, password, code] = person.map((one) => one.input.value);
    if (!name.trim() || !password) return say(wrong, say_.missing);
    const opened = await logIn({ name: name.trim(), password, code: word(code) });
    await takeTicket(opened.token);
    localStorage.setItem(PERSONAL, 'yes');
    await enter(name.trim().toLowerCase());
  }

  const form = el(
    'form',
    {
      class: 'panel signin',
      onsubmit: async (/** @type {Event} */ event) => {
        event.preventDefault();
        go.disabled = true;
        say(wrong, '');
        try {
          await come();
        } catch (error) {
          if (!(error instanceof Refused)) throw error;
          say(wrong, isByToken && error.status === 401 ? say_.wrongToken : sentence(error.message));
        } finally {
          go.disabled = false;
        }
      },
    },
    logo(),
    title,
    el('div', { class: 'tabs', role: 'tablist' }, ...tabs),
    token.element,
    hint,
    ...person.map((one) => one.element),
    wrong,
    go,
    el('a', { href: '#invitation' }, say_.invited),
  );
  const { isExpired, who } = store.state;
  turn(!who && (isExpired || !localStorage.getItem(PERSONAL)));
  person[0].input.value = who;
  if (isExpired) say(wrong, say_.expired);
  if (sessionStorage.getItem(UNREVOKED)) say(wrong, words.loggingOut.unrevoked);
  sessionStorage.removeItem(UNREVOKED);
  return el('main', { class: 'gate' }, form);
}
