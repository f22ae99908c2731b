// door: the ways in without a password: signing up, a forgotten password, and the links that the exchange sends.
//
// A link opens a question, and only its button acts: programs that look into mails open links, too.
// Not here: logging in (views/signin).

import { el } from '../core/dom.js';
import { leave } from '../market/account.js';
import { store } from '../market/state.js';
import { call, logIn, takeLink } from '../net/person.js';
import { t } from '../text/more.js';
import { ask } from '../views/confirm.js';
import { EMAIL, openForm, textField } from '../views/form.js';
import { note } from '../views/messages.js';
import { codeField, placeCode } from '../views/proof.js';
import { begin } from '../views/session.js';
import { providerButton, signin, wantsProvider } from '../views/signin.js';
import { consent } from './consent.js';
import { returnFromProvider, visitProvider } from './openid.js';

const nameField = (/** @type {string} */ name) => textField(name, EMAIL);
const passwordField = () =>
  textField(t('signup.newPassword'), { type: 'password', autocomplete: 'new-password', required: true });

/** @param {string} title @param {string} text */
const tell = (title, text) => ask({ title, body: [el('p', { class: 'soft' }, text)], isNotice: true });

function signUp() {
  const { signUp: policy, mail } = store.state.venue;
  if (policy === 'off') return void tell(t('header.signUp'), t('signup.closed'));
  const [name, password] = [nameField(t('signup.email')), passwordField()];
  openForm({
    title: t('header.signUp'),
    text: mail ? t('signup.byMail') : `${t('signup.passwordRule')} ${t('signup.approval')}`,
    fields: mail ? [name] : [name, password],
    yes: mail ? t('signup.sendLink') : t('header.signUp'),
    async send() {
      const typed = name.input.value.trim();
      await call('POST', 'signup', { name: typed, ...(mail ? {} : { password: password.input.value }) });
      if (mail) return void tell(t('signup.checkMail'), t('signup.checkMailText', { name: typed }));
      // The response is the same for an address that has an account, so only the login shows whether it worked.
      await logIn(typed, password.input.value).then(begin, (error) => {
        const text = error.code === 'wrong' ? t('signup.notLoggedIn') : t('signup.logInLater');
        void tell(t('header.logIn'), text).then(signin);
      });
    },
    place: (error) => ({ name, password: mail ? undefined : password })[error.field],
    extra: [providerButton(), ...consent()],
  });
}

function recover() {
  if (!store.state.venue.mail) return void tell(t('login.recover'), t('recovery.noMail'));
  const name = nameField(t('login.name'));
  openForm({
    title: t('login.recover'),
    text: t('recovery.text'),
    fields: [name],
    yes: t('signup.sendLink'),
    async send() {
      const typed = name.input.value.trim();
      await call('POST', 'recover', { name: typed });
      void tell(t('signup.checkMail'), t('signup.checkMailText', { name: typed }));
    },
    place: (error) => (error.code === 'input' ? name : undefined),
  });
}

/** @param {'signup' | 'recover'} kind @param {string} token */
function choosePassword(kind, token) {
  const [password, code] = [passwordField(), codeField()];
  openForm({
    title: kind === 'signup' ? t('signup.welcome') : t('signup.newPassword'),
    text: t('signup.passwordRule'),
    extra: kind === 'signup' ? consent() : [],
    fields: [password, code],
    yes: t('header.logIn'),
    async send(intent) {
      const fields = { token, password: password.input.value, code: code.input.value.trim() || undefined };
      const session = await takeLink(kind, fields, intent);
      if (session) return begin(session);
      note('good', t('signup.passwordSet'));
      signin();
    },
    place: (error) => placeCode(error, code) ?? (error.code === 'input' ? password : undefined),
  });
}

/**
 * A link that needs a yes, and the password where the exchange asks for it.
 * @param {string} path @param {string} token @param {[string, string]} question @param {() => void} done
 */
function agree(path, token, [title, text], done) {
  const password = textField(t('login.password'), { type: 'password', autocomplete: 'current-password' });
  password.element.hidden = true;
  openForm({
    title,
    text,
    fields: [password],
    yes: title,
    async send(intent) {
      await call('POST', path, { token, password: password.input.value || undefined }, intent);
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
  openid: (query) => (query ? returnFromProvider(query) : wantsProvider ? visitProvider(location.hash) : signin()),
  password: (token) => choosePassword('recover', token),
  email: (token) =>
    agree(
      'email/confirm',
      token,
      [t('recovery.email'), t('recovery.emailText')],
      () => void tell(t('recovery.emailDone'), '').then(signin),
    ),
  freeze: (token) =>
    agree(
      'freeze',
      token,
      [t('recovery.lock'), t('recovery.lockText')],
      () => void tell(t('recovery.locked'), t('recovery.lockedText')),
    ),
};

/** @param {string} name @param {string} [token] */
export function openDoor(name, token = '') {
  // The link may be opened in the tab that still asks the customer to check their email.
  for (const dialog of document.querySelectorAll('dialog')) {
    if ('notice' in dialog.dataset) dialog.close();
  }
  void DOORS[name](decodeURIComponent(token));
}
