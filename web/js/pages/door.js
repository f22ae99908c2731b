// door: the ways in without a password: signing up, a forgotten password, and the links that the exchange sends.
//
// A link opens a question, and only its button acts: programs that look into mails open links, too.
// Not here: logging in (views/signin).

import { el } from '../core/dom.js';
import { leave } from '../market/account.js';
import { store } from '../market/state.js';
import { call, takeLink } from '../net/person.js';
import { account } from '../text/account.js';
import { words } from '../text/en.js';
import { ask } from '../views/confirm.js';
import { textField } from '../views/field.js';
import { openForm } from '../views/form.js';
import { begin, codeField, providerButton, signin, wantsProvider } from '../views/signin.js';
import { consent } from './consent.js';
import { returnFromProvider, visitProvider } from './openid.js';

const w = account.door;

const nameField = (/** @type {string} */ name) =>
  textField(name, { type: 'email', autocomplete: 'username', spellcheck: 'false', required: true });
const passwordField = () =>
  textField(account.newPassword, { type: 'password', autocomplete: 'new-password', required: true });

/** @param {string} title @param {string} text */
const tell = (title, text) => ask({ title, body: [el('p', { class: 'soft' }, text)], yes: words.close });

function signUp() {
  const { signUp: policy, mail } = store.state.venue;
  if (policy === 'off') return void tell(words.person.signup, w.closed);
  const [name, password] = [nameField(w.mail), passwordField()];
  openForm({
    title: words.person.signup,
    text: mail ? w.signUpText : `${account.passwordRule} ${policy === 'approval' ? w.signUpDirect : ''}`,
    fields: mail ? [name] : [name, password],
    yes: mail ? w.send : words.person.signup,
    async send() {
      const typed = name.input.value.trim();
      await call('POST', 'signup', { name: typed, ...(mail ? {} : { password: password.input.value }) });
      void tell(mail ? w.look : w.signedUp, mail ? w.lookText(typed) : w.signUpDirect);
    },
    place: (error) => (error.code === 'input' ? (/password/i.test(error.message) ? password : name) : undefined),
    extra: [providerButton(), ...consent()],
  });
}

function recover() {
  if (!store.state.venue.mail) return void tell(words.person.recover, w.noMail);
  const name = nameField(words.person.name);
  openForm({
    title: words.person.recover,
    text: w.recoverText,
    fields: [name],
    yes: w.send,
    async send() {
      const typed = name.input.value.trim();
      await call('POST', 'recover', { name: typed });
      void tell(w.look, w.lookText(typed));
    },
    place: (error) => (error.code === 'input' ? name : undefined),
  });
}

/** @param {'signup' | 'recover'} kind @param {string} token */
function choosePassword(kind, token) {
  const [password, code] = [passwordField(), codeField()];
  openForm({
    title: kind === 'signup' ? account.welcome : account.newPassword,
    text: account.passwordRule,
    extra: kind === 'signup' ? consent() : [],
    fields: [password, code],
    yes: words.logIn,
    async send() {
      const session = await takeLink(kind, token, password.input.value, code.input.value.trim());
      if (session) begin(session);
      else signin();
    },
    place: (error) =>
      error.code === 'code' || error.code === 'used' ? code : error.code === 'input' ? password : undefined,
  });
}

/**
 * A link that needs a yes, and the password where the exchange asks for it.
 * @param {string} path @param {string} token @param {[string, string]} question @param {() => void} done
 */
function agree(path, token, [title, text], done) {
  const password = textField(words.person.password, { type: 'password', autocomplete: 'current-password' });
  password.element.hidden = true;
  openForm({
    title,
    text,
    fields: [password],
    yes: title,
    async send() {
      const typed = password.input.value;
      await call('POST', path, { token, ...(typed ? { password: typed } : {}) });
      leave();
      done();
    },
    place: (error) => (error.code === 'password' || error.code === 'wrong' ? password : undefined),
  });
}

/** @type {Record<string, (token: string) => unknown>} */
const DOORS = {
  signup: (token) => (token ? choosePassword('signup', token) : signUp()),
  invitation: (token) => choosePassword('signup', token),
  recover,
  openid: (query) => (query ? returnFromProvider(query) : wantsProvider ? visitProvider() : signin()),
  password: (token) => choosePassword('recover', token),
  email: (token) =>
    agree('email/confirm', token, [w.email, w.emailText], () => void tell(w.emailDone, '').then(signin)),
  freeze: (token) => agree('freeze', token, [w.freeze, w.freezeText], () => void tell(w.frozen, w.frozenText)),
};

/** @param {string} name @param {string} [token] */
export const openDoor = (name, token = '') => void DOORS[name](decodeURIComponent(token));
