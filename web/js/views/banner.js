// banner: explains that an account awaits approval, or that a session has ended. It is loaded at the first login.
// Not here: the operators' announcements (views/notice), detecting the end of a session (market/account).

import { el } from '../core/dom.js';
import { isLive, store } from '../market/state.js';
import { call } from '../net/person.js';
import { t } from '../text/more.js';
import { pageLink } from './header.js';
import { note } from './messages.js';
// A static import, so that the dialog is there even if the page's files are replaced before the session ends.
import { signin } from './signin.js';

const { state, mark } = store;
/** Milliseconds between two checks of a pending account. */
const PAUSE = 5000;

const element = el('aside', { class: 'banner', 'aria-label': t('banner.name'), 'aria-live': 'polite', hidden: true });
/** A modal dialog blocks the banner, so it gets a copy. */
const copy = el('p', { class: 'doubt', role: 'alert' });
/** @type {typeof state.session} */
let session;
/** The name of the latest session. */
let owner = '';
/** @type {HTMLDialogElement[]} the dialogs that were open when the session ended */
let interrupted = [];
let shown = '';
/** Whether a lock ended the session. */
let isLocked = false;

const logIn = () => el('button', { type: 'button', class: 'link', onclick: signin }, t('banner.logIn'));

function dismiss() {
  state.ended = '';
  paint();
}

function paint() {
  if (!state.ended) isLocked = false;
  const reason = isLocked ? 'locked' : state.ended || (state.isPending ? 'pending' : '');
  if (reason === shown) return;
  shown = reason;
  element.hidden = !reason;
  copy.remove();
  if (!reason) return;
  const support = state.about.links.support ? pageLink('support', t('form.contact')) : undefined;
  if (reason === 'pending') return element.replaceChildren(el('p', {}, t('banner.pending'), ' ', support));
  if (reason === 'person') void checkLock();
  element.replaceChildren(
    el('p', {}, t(`banner.${reason}`), ' ', isLocked ? support : logIn()),
    el('button', { 'aria-label': t('common.dismiss'), onclick: dismiss }, '×'),
  );
  interrupted = [...document.querySelectorAll('dialog')];
  copy.replaceChildren(t(`banner.${reason}`), ' ', isLocked ? '' : logIn());
  interrupted[interrupted.length - 1]?.prepend(copy);
}

async function checkLock() {
  isLocked = await call('GET', 'me').then(
    () => false,
    (error) => !!error.body?.locked,
  );
  paint();
}

/**
 * Follows a customer's state until the account is approved.
 * @param {import('../net/signer.js').Session} own
 */
async function followApproval(own) {
  if (own !== state.session) return;
  // A hidden tab does not poll, so that its session can expire.
  const me = document.hidden || !isLive() ? undefined : await call('GET', 'me').catch(() => undefined);
  if (own !== state.session) return;
  if (me && state.isPending !== (me.state === 'pending')) {
    state.isPending = !state.isPending;
    if (!state.isPending) note('good', t('banner.approved'), t('banner.approvedText'));
    mark('account');
  }
  if (!me || state.isPending) setTimeout(followApproval, PAUSE, own);
}

document.querySelector('main')?.before(element);
new ResizeObserver(() => document.documentElement.style.setProperty('--banner', `${element.offsetHeight}px`)).observe(
  element,
);

store.on(['account'], () => {
  if (state.session && state.session !== session) {
    session = state.session;
    // Another customer must not submit the previous one's forms.
    if (session.name !== owner) for (const dialog of interrupted) dialog.close();
    interrupted = [];
    owner = session.name;
    if (session.kind === 'person') void followApproval(session);
  }
  paint();
});
