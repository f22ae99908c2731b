// signin: who operates the exchange says so, with the admin token or as a person.
// Not here: what is kept (api: the token, in memory).

import { el, mood, say } from '../core/dom.js';
import { words } from '../text/operator.js';
import { Refused, read, sentence, setToken, write } from './api.js';
import { field } from './parts.js';
import { castle } from '../core/shape.js';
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
      const text = token.input.value.trim();
      if (!text) return say(wrong, say_.missing);
      setToken(text);
      await read('nodes');
      return enter(text, '');
    }
    const [name, password, code] = person.map((one) => one.input.value);
    if (!name.trim() || !password) return say(wrong, say_.missing);
    setToken('');
    const opened = await write('login', { name: name.trim(), password, code: code.replace(/\s/g, '') });
    enter(opened.token, name.trim());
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
          setToken('');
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
  turn(true);
  return el('main', { class: 'gate' }, form);
}
