// openid: logging in, signing up, linking and unlinking through the exchange's OpenID Connect provider.
//
// Invariant: anyone can write the return URL, so none of its free text is shown.
// Not here: verifying the provider's response, which the exchange does.

import { el, say } from '../core/dom.js';
import { choose, store } from '../market/state.js';
import { rejectionIn, withoutDoubt } from '../net/outcome.js';
import { call, present } from '../net/person.js';
import { Refused, repeat } from '../net/request.js';
import { t } from '../text/more.js';
import { rejection } from '../text/problems.js';
import { ask } from '../views/confirm.js';
import { openForm } from '../views/form.js';
import { note } from '../views/messages.js';
import { codeField, placeCode, proofOf } from '../views/proof.js';
import { signin } from '../views/signin.js';
import { consent } from './consent.js';

const { state } = store;
/** The key in `sessionStorage` of the page to show after the login. */
const RETURN_TO = 'castle.openid';

const label = () => state.venue.openID || t('openid.provider');

/** @param {string} text */
const showFailure = (text) => void ask({ title: t('openid.failed'), body: [el('p', {}, text)], isNotice: true });
/** @param {unknown} error */
const showError = (error) => showFailure(error instanceof Refused ? rejection(error) : t('connection.noResponse'));

/**
 * Sends a request that waits for the provider. Unlike `call`, it sends no copy while the response is merely slow,
 * because an authorization code works only once.
 * @param {string} path @param {object} body @param {string} [csrf]
 */
async function send(path, body, csrf = 'none') {
  const headers = { 'X-Castle-CSRF': csrf, 'Content-Type': 'application/json' };
  const request = { method: 'POST', headers, body: JSON.stringify(body) };
  const answer = await repeat(`/castle/v1/openid/${path}`, request, 30_000, () => 'final', 50);
  if (answer.status >= 400) throw new Refused(answer);
  return answer.body;
}

/**
 * Sends the browser to the provider.
 * @param {string} [returnTo] the fragment of the page to show afterwards
 * @param {string} [csrf] the session's token, to link an identity instead of logging in
 */
export function visitProvider(returnTo = '', csrf) {
  sessionStorage.setItem(RETURN_TO, returnTo);
  void send(csrf ? 'link/start' : 'start', {}, csrf).then(({ url }) => location.assign(url), showError);
}

/**
 * Continues after the provider has sent the browser back.
 * @param {string} query the provider's response
 */
export async function returnFromProvider(query) {
  const response = new URLSearchParams(query);
  const error = response.get('error');
  if (error === 'access_denied') return showFailure(t('openid.cancelled', { name: label() }));
  if (error)
    return showFailure(t('openid.error', { name: label(), code: /^[a-z_]{1,40}$/.test(error) ? error : 'error' }));
  note('plain', t('openid.verifying'));
  try {
    const fields = { state: response.get('state') ?? '', code: response.get('code') ?? '' };
    const { next, email } = await send('callback', fields);
    await (next === 'link' ? confirmLink(email) : logIn(email));
  } catch (failure) {
    showError(failure);
  }
}

/** Reloads the page, which may still be starting or hold an older session, so that it adopts the new one. */
function enter() {
  // The page forgets the login if it finds no session while it starts, so repeat the choice at the last moment.
  addEventListener('pagehide', () => choose({ isPerson: true }));
  choose({ isPerson: true });
  history.replaceState(null, '', location.pathname + (sessionStorage.getItem(RETURN_TO) ?? ''));
  location.reload();
}

/**
 * Sends the step that opens the session.
 * @param {'login' | 'signup'} step @param {object} [body]
 */
async function finish(step, body) {
  try {
    const { csrf } = await call('POST', `openid/${step}`, body);
    // The account exists, but the response with its session was lost.
    if (!csrf) return (note('good', t('openid.created')), signin());
  } catch (error) {
    // A repeated request finds the attempt used, although the first one may have set the session cookie.
    if (rejectionIn(error)?.code === 'expired' && (await present())) return enter();
    if (step === 'login') withoutDoubt(error);
    throw error;
  }
  enter();
}

/** @param {string} email */
async function logIn(email) {
  try {
    await finish('login');
  } catch (error) {
    const needed = error instanceof Refused ? error.code : undefined;
    if (needed === 'code') askForCode(/** @type {Refused} */ (error));
    else if (needed === 'signup') confirmSignUp(email);
    else throw error;
  }
}

/** @param {Refused} reason */
function askForCode(reason) {
  const code = codeField();
  placeCode(reason, code);
  code.element.hidden = false;
  openForm({
    title: t('header.logIn'),
    text: t('openid.codeText'),
    fields: [code],
    yes: t('header.logIn'),
    send: () => finish('login', { code: code.input.value.trim() }),
    place: (error) => (['code', 'used', 'wrong', 'input'].includes(String(error.code)) ? code : undefined),
  });
}

/** @param {string} email */
function confirmSignUp(email) {
  openForm({
    title: t('header.signUp'),
    text: `${t('openid.signUpText', { email })} ${state.venue.signUp === 'approval' ? t('openid.approval') : ''}`,
    fields: [],
    extra: consent(),
    yes: t('openid.create'),
    send: () => finish('signup'),
  });
}

/** @param {string} email */
async function confirmLink(email) {
  // The page may not have resumed its session yet, and the link needs the session's CSRF token.
  await present();
  const me = await call('GET', 'me');
  location.hash = 'settings';
  changeLink(
    'POST',
    me,
    t('openid.linkTitle', { name: label() }),
    t('openid.linkText', { identity: email || t('openid.identity') }),
    t('openid.link'),
  );
}

/**
 * Asks for the password and the code, then links or unlinks.
 * @param {'POST' | 'DELETE'} method @param {{ factor: boolean }} me
 * @param {string} title @param {string} text @param {string} yes
 */
function changeLink(method, me, title, text, yes) {
  const proof = proofOf(me);
  openForm({
    title,
    text: `${text} ${t('security.holdText')}`,
    fields: proof.fields,
    yes,
    async send() {
      await call(method, 'openid/link', proof.values());
      store.mark('account');
    },
    place: proof.place,
  });
}

/** The line of the settings page that shows the linked identity. */
export function providerLine() {
  /** @type {any} the response of `GET me` */
  let me;
  const [name, detail] = [el('span', {}), el('span', { class: 'soft' })];
  const button = el('button', { class: 'link', onclick: act });
  const element = el('div', { class: 'settings-line', hidden: true }, el('span', {}, name, el('br'), detail), button);

  function act() {
    if (!me.openID) visitProvider('#settings', me.csrf);
    else if (!me.hasPassword) visitProvider('#settings');
    else
      changeLink('DELETE', me, t('openid.unlinkTitle', { name: label() }), t('openid.unlinkText'), t('openid.unlink'));
  }

  function show() {
    if (!me) return;
    const linked = [t('openid.linked'), me.openID?.email].filter(Boolean).join(': ');
    element.hidden = !state.venue.openID && !me.openID;
    say(name, label());
    const advice = me.needsPasswordLink ? t('openid.needsPassword') : t('openid.onlyLogin');
    say(detail, !me.openID ? t('openid.notLinked') : me.hasPassword ? linked : `${linked}. ${advice}`);
    say(button, !me.openID ? t('openid.link') : me.hasPassword ? t('openid.unlink') : t('banner.logIn'));
  }

  store.on(['venue'], show);
  return {
    element,
    /** @param {any} mine the response of `GET me` */
    set(mine) {
      me = mine;
      show();
    },
  };
}
