// credentials: who somebody is here, and how they prove it: name, password, second factor, recovery codes.
// Not here: devices and keys (pages/security), links that the exchange sends (pages/door).

import { el, say } from '../core/dom.js';
import { leave } from '../market/account.js';
import { store } from '../market/state.js';
import { call } from '../net/person.js';
import { account } from '../text/account.js';
import { words } from '../text/en.js';
import { ask } from '../views/confirm.js';
import { textField } from '../views/field.js';
import { openForm } from '../views/form.js';
import { note } from '../views/messages.js';
import { copyButton, qr } from './qr.js';

const w = account.security;

/** @typedef {ReturnType<typeof textField>} Field */

/** False for a customer who signed up through a provider. A recent login then replaces the password. */
let hasPassword = true;

function passwordField() {
  const properties = { type: 'password', autocomplete: 'current-password', required: true };
  const field = textField(words.person.password, properties);
  field.element.hidden = !hasPassword;
  return field;
}

/** @param {boolean} hasFactor */
export const proofField = (hasFactor) =>
  hasFactor
    ? textField(words.person.code, { inputmode: 'numeric', autocomplete: 'one-time-code', required: true })
    : passwordField();

/**
 * Shows what is told only once.
 * @param {string} title @param {string} text @param {[string, string][]} secrets
 */
export function showOnce(title, text, secrets) {
  const lines = secrets.map(([name, value]) =>
    el(
      'p',
      { class: 'security-secret' },
      name ? el('span', { class: 'soft' }, name) : undefined,
      el('code', {}, value),
    ),
  );
  const all = secrets.map(([name, value]) => (name ? `${name}: ${value}` : value)).join('\n');
  return ask({ title, body: [el('p', {}, text), ...lines, copyButton(() => all)], yes: w.stored });
}

/** @param {() => void} onchange something has changed */
export function credentials(onchange) {
  /** @type {any} */
  let me = {};
  const login = el('span', { class: 'soft' });
  const profile = el('span', { class: 'soft' });
  const left = el('span', { class: 'soft' });
  const factor = el('button', { class: 'link', onclick: () => (me.factor ? endFactor() : beginFactor()) });
  const codes = el('button', { class: 'link', onclick: newCodes }, w.newCodes);

  /** @param {string} name @param {Node | undefined} detail @param {...Node} actions */
  const line = (name, detail, ...actions) =>
    el(
      'div',
      { class: 'settings-line' },
      el('span', {}, name, ...(detail ? [el('br'), detail] : [])),
      el('span', {}, ...actions),
    );
  /** @param {() => void} act */
  const change = (act) => el('button', { class: 'link', onclick: act }, words.change);
  const newPassword = change(changePassword);
  const element = el(
    'div',
    {},
    line(w.name, login, change(changeName)),
    line(w.profile, profile, change(changeProfile)),
    line(w.password, undefined, newPassword),
    line(w.factor, left, codes, factor),
    line(w.account, undefined, el('button', { class: 'link danger', onclick: close }, w.close)),
  );

  /**
   * What the exchange wants to see besides the password.
   * @param {Field} code
   */
  const codeOf = (code) => (me.factor ? { code: code.input.value.trim() } : {});
  /** @param {Field} password @param {Field} code */
  const proofs = (password, code) => (me.factor ? [password, code] : [password]);
  /** @param {Field} password @param {Field} code */
  const placed = (password, code) => (/** @type {{ code: string | number }} */ error) =>
    ({ wrong: hasPassword ? password : code, password, used: code })[error.code];

  function changeName() {
    const name = textField(w.name, { type: 'email', autocomplete: 'username', required: true });
    const [password, code] = [proofField(false), proofField(true)];
    openForm({
      title: w.name,
      text: w.nameText,
      fields: [name, ...proofs(password, code)],
      yes: words.change,
      async send() {
        const typed = name.input.value.trim();
        await call('POST', 'email', { name: typed, password: password.input.value, ...codeOf(code) });
        if (store.state.venue.mail) note('good', w.name, w.nameSent);
        onchange();
      },
      place: (error) => (['input', 'taken'].includes(String(error.code)) ? name : placed(password, code)(error)),
    });
  }

  function changeProfile() {
    const name = textField(w.callName, { autocomplete: 'name', maxlength: 60, value: me.name });
    const word = textField(w.word, { autocomplete: 'off', maxlength: 30, value: me.phishingWord });
    openForm({
      title: w.profile,
      text: w.wordText,
      fields: [name, word],
      yes: words.change,
      async send() {
        await call('PUT', 'profile', { name: name.input.value.trim(), phishingWord: word.input.value.trim() });
        onchange();
      },
    });
  }

  function changePassword() {
    const current = proofField(false);
    const next = textField(account.newPassword, { type: 'password', autocomplete: 'new-password', required: true });
    const code = proofField(true);
    openForm({
      title: w.password,
      text: account.passwordRule,
      fields: me.factor ? [current, next, code] : [current, next],
      yes: words.change,
      async send() {
        await call('POST', 'password', { current: current.input.value, new: next.input.value, ...codeOf(code) });
        note('good', w.changed);
        onchange();
      },
      place: (error) => (error.code === 'input' ? next : placed(current, code)(error)),
    });
  }

  function beginFactor() {
    const password = proofField(false);
    openForm({
      title: w.factor,
      text: hasPassword ? `${w.factorText} ${w.enterPassword}` : w.factorText,
      fields: [password],
      yes: w.on,
      send: async () => confirmFactor(await call('POST', 'factor', { password: password.input.value })),
      place: () => (hasPassword ? password : undefined),
    });
  }

  /** @param {{ secret: string, qr: string[], setup: string }} made */
  function confirmFactor(made) {
    const code = proofField(true);
    openForm({
      title: w.scan,
      body: [
        qr(made.qr, w.qr),
        el(
          'p',
          { class: 'soft security-key' },
          made.secret,
          ' ',
          copyButton(() => made.secret),
        ),
      ],
      fields: [code],
      yes: w.on,
      async send() {
        const { recoveryCodes } = await call('POST', 'factor/confirm', {
          setup: made.setup,
          code: code.input.value.trim(),
        });
        showCodes(recoveryCodes);
      },
      place: () => code,
    });
  }

  /** @param {string[]} made */
  const showCodes = (made) =>
    void showOnce(
      w.codes,
      w.codesText,
      made.map((one) => ['', one]),
    ).then(onchange);

  function newCodes() {
    const [password, code] = [proofField(false), proofField(true)];
    openForm({
      title: w.newCodes,
      fields: [password, code],
      yes: w.newCodes,
      async send() {
        const made = await call('POST', 'factor/codes', { password: password.input.value, ...codeOf(code) });
        showCodes(made.recoveryCodes);
      },
      place: placed(password, code),
    });
  }

  function endFactor() {
    const [password, code] = [proofField(false), proofField(true)];
    openForm({
      title: w.factor,
      text: w.offText,
      fields: [password, code],
      yes: w.off,
      async send() {
        await call('DELETE', 'factor', { password: password.input.value, ...codeOf(code) });
        onchange();
      },
      place: placed(password, code),
    });
  }

  function close() {
    const [password, code] = [proofField(false), proofField(true)];
    openForm({
      title: w.close,
      text: w.closeText,
      fields: proofs(password, code),
      yes: w.close,
      async send() {
        await call('DELETE', 'me', { password: password.input.value, ...codeOf(code) });
        leave();
      },
      place: placed(password, code),
    });
  }

  return {
    element,
    /** @param {any} mine the answer of `GET me` */
    set(mine) {
      me = mine;
      hasPassword = me.hasPassword !== false;
      say(newPassword, hasPassword ? words.change : w.setPassword);
      say(login, me.login);
      say(profile, [me.name, me.phishingWord].filter(Boolean).join(' · '));
      say(factor, me.factor ? w.off : w.on);
      say(left, me.factor ? w.codesLeft(me.codesLeft) : '');
      codes.hidden = !me.factor;
    },
  };
}
