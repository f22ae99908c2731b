// signin: who operates the exchange says so, with the admin token or as a person.
// Not here: what is kept (api: the ticket).

import { el, mood, say } from '../core/dom.js';
import { words } from '../text/operator.js';
import { Refused, sentence, takeTicket, write } from './api.js';
import { field } from './parts.js';
import { castle } from '../core/shape.js';
import { store } from './state.js';
import { word } from './values.js';
import { enter } from './watch.js';

export function signIn() {
  const say_ = words.signIn;
  const token = field(say_.token, { type: 'password', autofocus: true });
  const person = [
    field(say_.name, { autocomplete: 'username' }),
    field(say_.password, { type: 'password', autocomplete: 'current-password' }),
    field(say_.code, { autocomplete: 'one-time-code', inputmode: 'numeric' }),
  ];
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
    const opened = await write('login', { name: name.trim(), password, code: word(code) });
    await takeTicket(opened.token);
    enter(name.trim().toLowerCase());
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
    castle(),
    el('h1', {}, say_.title),
    el('div', { class: 'tabs', role: 'tablist' }, ...tabs),
    token.element,
    hint,
    ...person.map((one) => one.element),
    wrong,
    go,
  );
  const { isExpired, who } = store.state;
  turn(!who);
  person[0].input.value = who;
  if (isExpired) say(wrong, say_.expired);
  return el('main', { class: 'gate' }, form);
}
