// credentials: the panel with the login name, profile and password, and the closing of the account.
// Not here: second factors (pages/factors), links that the exchange sends (pages/door).

import { text, units } from '../core/decimal.js';
import { el, say } from '../core/dom.js';
import { leave } from '../market/account.js';
import { store } from '../market/state.js';
import { call } from '../net/person.js';
import { t } from '../text/more.js';
import { EMAIL, openForm, tellFailure, textField } from '../views/form.js';
import { note } from '../views/messages.js';
import { proofOf } from '../views/proof.js';
import { providerLine } from './openid.js';
import { line, panel } from './panels.js';

/** @param {() => void} onchange something has changed */
export function credentials(onchange) {
  /** @type {any} */
  let me = {};
  const [login, profile] = [el('span'), el('span')];
  /** @param {() => void} act */
  const change = (act) => el('button', { class: 'link', onclick: act }, t('common.change'));
  const newPassword = change(() => (me.needsPasswordLink ? mailPasswordLink() : changePassword()));
  const provider = providerLine();
  const element = panel(
    t('security.login'),
    undefined,
    line(t('login.name'), login, change(changeName)),
    line(t('security.profile'), profile, change(changeProfile)),
    line(t('login.password'), '', newPassword),
    provider.element,
    line(t('security.account'), '', el('button', { class: 'link danger', onclick: close }, t('security.close'))),
  );

  function changeName() {
    const name = textField(t('login.name'), EMAIL);
    const proof = proofOf(me);
    openForm({
      title: t('login.name'),
      text: t('security.nameText'),
      fields: [name, ...proof.fields],
      yes: t('common.change'),
      async send() {
        await call('POST', 'email', { name: name.input.value.trim(), ...proof.values() });
        if (store.state.venue.mail) note('good', t('login.name'), t('security.nameSent'));
        onchange();
      },
      place: (error) => (error.code === 'input' || error.code === 'taken' ? name : proof.place(error)),
    });
  }

  function changeProfile() {
    const name = textField(t('security.yourName'), { autocomplete: 'name', maxlength: 60, value: me.name });
    const word = textField(t('security.word'), { autocomplete: 'off', maxlength: 30, value: me.phishingWord });
    openForm({
      title: t('security.profile'),
      text: t('security.wordText'),
      fields: [name, word],
      yes: t('common.change'),
      async send() {
        await call('PUT', 'profile', { name: name.input.value.trim(), phishingWord: word.input.value.trim() });
        onchange();
      },
    });
  }

  function mailPasswordLink() {
    if (!store.state.venue.mail) return note('bad', t('login.password'), t('recovery.noMail'));
    call('POST', 'password/link', {}).then(
      () => note('good', t('signup.checkMail'), t('signup.checkMailText', { name: me.login })),
      tellFailure,
    );
  }

  function changePassword() {
    const next = textField(t('signup.newPassword'), { type: 'password', autocomplete: 'new-password', required: true });
    const proof = proofOf(me);
    const fields = [...proof.fields];
    fields.splice(me.hasPassword ? 1 : 0, 0, next);
    openForm({
      title: t('login.password'),
      text: t('signup.passwordRule'),
      fields,
      yes: t('common.change'),
      async send() {
        const { password, code } = proof.values();
        await call('POST', 'password', { current: password, new: next.input.value, code });
        note('good', t('security.passwordChanged'));
        onchange();
      },
      place: (error) => (error.code === 'input' ? next : proof.place(error)),
    });
  }

  async function close() {
    /** @type {{ balances: { asset: string, amount: string, dust: boolean }[], forfeit: string } | void} */
    const found = await call('GET', 'remainders').catch(tellFailure);
    if (!found) return;
    const blocking = found.balances.filter((one) => !one.dust);
    const shown = blocking.length ? blocking : found.balances;
    const amounts = shown.map(({ asset, amount }) => `${text(units(amount))} ${asset}`).join(' · ');
    const forfeit = el('input', { type: 'checkbox' });
    const body = blocking.length
      ? [el('p', { class: 'doubt' }, t('security.closeBalances', { amounts }))]
      : [
          el('p', { class: 'doubt' }, t('security.closeDust', { amounts })),
          el('div', { class: 'rights' }, el('label', {}, forfeit, t('security.forfeit'))),
        ];
    const proof = proofOf(me);
    openForm({
      title: t('security.close'),
      text: t('security.closeText'),
      body: shown.length ? body : [],
      fields: proof.fields,
      yes: t('security.close'),
      send: () =>
        call('DELETE', 'me', { ...proof.values(), forfeit: forfeit.checked ? found.forfeit : undefined }).then(leave),
      place: proof.place,
    });
  }

  return {
    element,
    /** @param {any} mine the response of `GET me` */
    set(mine) {
      me = mine;
      say(newPassword, t(me.hasPassword ? 'common.change' : 'security.setPassword'));
      say(login, me.login);
      say(profile, [me.name, me.phishingWord].filter(Boolean).join(' · '));
      provider.set(me);
    },
  };
}
