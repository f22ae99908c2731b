// accept: lets an operator use an invitation or a password link, at `#invitation=TOKEN`.
// Not here: issuing links (links), logging in (signin).

import { el, say } from '../core/dom.js';
import { qr } from '../core/shape.js';
import { words } from '../text/operator.js';
import { Refused, sentence, write } from './api.js';
import { copyable, field, logo } from './parts.js';
import { word } from './values.js';

const w = words.accept;

/**
 * Returns the page that sets the password and the second factor.
 * @param {string} token empty if the operator has yet to paste it @param {(name: string) => void} ondone
 */
export function acceptance(token, ondone) {
  const link = field(w.link, { value: token, required: true });
  const password = field(w.password, { type: 'password', autocomplete: 'new-password', required: true });
  const code = field(words.signIn.code, { autocomplete: 'one-time-code', inputmode: 'numeric', required: true });
  link.element.hidden = token !== '';
  const body = el('div', { class: 'signin-step' }, link.element, password.element, el('p', { class: 'soft' }, w.rule));
  const wrong = el('p', { class: 'sell', role: 'alert' });
  const go = el('button', { class: 'button' }, w.go);
  /** @param {object} [more] */
  const send = (more) => write('accept', { token: word(link.input.value), password: password.input.value, ...more });

  let next = async () => {
    const { name, setup, secret, qr: rows } = await send();
    if (!setup) return finish(name, []);
    body.replaceChildren(el('p', {}, w.scan), qr(rows, w.qr), copyable(secret), code.element);
    code.input.focus();
    next = async () => finish(name, (await send({ setup, code: word(code.input.value) })).recoveryCodes);
  };

  /** @param {string} name @param {string[]} codes */
  function finish(name, codes) {
    const saved = codes.length ? [el('p', {}, w.codes), copyable(codes.join('\n'))] : [];
    body.replaceChildren(el('p', { role: 'status' }, w.done(name)), ...saved);
    say(go, words.logIn);
    go.focus();
    next = async () => ondone(name);
  }

  /** @param {Event} event */
  async function onsubmit(event) {
    event.preventDefault();
    say(wrong, '');
    go.disabled = true;
    try {
      await next();
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
      say(wrong, sentence(error.message));
    } finally {
      go.disabled = false;
    }
  }

  return el(
    'main',
    { class: 'gate' },
    el('form', { class: 'panel signin', onsubmit }, logo(), el('h1', {}, w.title), body, wrong, go),
  );
}
