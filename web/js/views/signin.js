// signin: the dialogs in which somebody proves who they are: by name and password, or by an API key.
// Not here: the session that follows (views/session), links that the exchange has sent (pages/door).

import { el } from '../core/dom.js';
import { store } from '../market/state.js';
import { logIn } from '../net/person.js';
import { canSign, keySession } from '../net/signer.js';
import { t } from '../text/more.js';
import { openForm, textField } from './form.js';
import { pageLink } from './header.js';
import { codeField, placeCode } from './proof.js';
import { begin } from './session.js';

const { state } = store;
const plainText = { autocomplete: 'off', spellcheck: 'false', autocapitalize: 'none', required: true };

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
  return name ? el('button', { type: 'button', class: 'button quiet', onclick }, t('login.via', { name })) : undefined;
}

function byName() {
  const name = textField(t('login.name'), { ...plainText, autocomplete: 'username', name: 'name' });
  const password = textField(t('login.password'), {
    type: 'password',
    autocomplete: 'current-password',
    name: 'password',
    required: true,
  });
  const code = codeField(t('login.anyCode'));
  const support = state.about.links.support ? pageLink('support', t('form.contact')) : undefined;
  code.element.append(el('small', { class: 'soft' }, t('login.lostFactor'), ' ', support));
  const dialog = openForm({
    title: t('header.logIn'),
    fields: [name, password, code],
    yes: t('header.logIn'),
    send: async () => begin(await logIn(name.input.value.trim(), password.input.value, code.input.value.trim())),
    place: (error) => placeCode(error, code),
    extra: [
      providerButton(),
      other(t('login.recover'), () => leaveFor('recover')),
      state.venue.signUp === 'off' ? undefined : other(t('header.signUp'), () => leaveFor('signup')),
      other(t('login.byKey'), () => {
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
  const key = textField(t('login.key'), { ...plainText, name: 'key' });
  const secret = textField(t('login.secret'), { ...plainText, type: 'password', name: 'secret' });
  const isSafe = canSign();
  openForm({
    title: t('login.keyTitle'),
    text: isSafe ? t('login.keyText') : t('login.insecure'),
    fields: isSafe ? [key, secret] : [],
    yes: isSafe ? t('header.logIn') : t('common.close'),
    async send() {
      if (!isSafe) return;
      const session = await keySession(pasted(key.input), pasted(secret.input));
      secret.input.value = '';
      begin(session);
    },
    place: (error) => (error.code === -1022 ? secret : key),
  });
}
