// banner: explains that an account awaits approval or verification, or that a session has ended. It is loaded at the
// first login.
// Not here: the operators' announcements (views/notice), detecting the end of a session (market/account).

import { el } from '../core/dom.js';
import { calmly } from '../core/time.js';
import { money } from '../market/money.js';
import { isLive, store } from '../market/state.js';
import { call } from '../net/person.js';
import { Refused, onAnswer } from '../net/request.js';
import { t } from '../text/more.js';
import { pageLink } from './header.js';
import { note } from './messages.js';
// A static import, so that the dialog is there even if the page's files are replaced before the session ends.
import { signin } from './signin.js';
import { verifyLink } from './verify.js';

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
/** The previous result of `lack`. */
let lacked = '';

/** Names the features that need a higher verification level, or returns an empty string. */
function lack() {
  if (!state.session) return '';
  const { level, depositLevel: deposit, tradeLevel: trade } = money.state.me;
  if (deposit === trade) return level < trade ? t('banner.level', { level: trade }) : '';
  return [
    level < deposit && t('banner.depositLevel', { level: deposit }),
    level < trade && t('banner.tradeLevel', { level: trade }),
  ]
    .filter(Boolean)
    .join(' ');
}

const logIn = () => el('button', { type: 'button', class: 'link', onclick: signin }, t('banner.logIn'));

function dismiss() {
  state.ended = '';
  paint();
}

function paint() {
  const { me } = money.state;
  if (!state.ended) isLocked = false;
  const reason = isLocked ? 'locked' : state.ended || (state.isPending ? 'pending' : lack());
  if (reason + me.verification === shown) return;
  shown = reason + me.verification;
  element.hidden = !reason;
  copy.remove();
  if (!reason) return;
  if (!state.ended) {
    return element.replaceChildren(el('p', {}, state.isPending ? t('banner.pending') : reason, ' ', verifyLink(me)));
  }
  const support = state.about.links.support ? pageLink('support', t('form.contact')) : undefined;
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

/** Reads the customer's state and level. Returns whether that succeeded. */
async function check() {
  const own = state.session;
  // A hidden tab does not poll, so that its session can expire.
  if (own?.kind !== 'person' || document.hidden || !isLive()) return false;
  const found = await call('GET', 'me').catch(() => undefined);
  if (!found || own !== state.session) return false;
  money.state.me = found;
  update();
  return true;
}

/** Shows a change of the customer's state or level. */
function update() {
  const wasPending = state.isPending;
  if (!state.session || !money.state.me.state) return;
  state.isPending = money.state.me.state === 'pending';
  if (wasPending === state.isPending && lacked === lack()) return;
  lacked = lack();
  if (!state.isPending && !lacked) {
    note('good', t(wasPending ? 'banner.approved' : 'banner.verified'), t('banner.approvedText'));
  }
  mark('account');
}

/**
 * Follows a customer's state until the account is approved.
 * @param {import('../net/signer.js').Session} own
 */
async function followApproval(own) {
  if (own === state.session && (!(await check()) || state.isPending)) setTimeout(followApproval, PAUSE, own);
}

// An unverified account may hold funds, so only its customer's input extends the session.
const recheck = calmly(check, 2000);
for (const type of ['focus', 'pointerdown', 'keydown']) addEventListener(type, () => lack() && recheck());
onAnswer((answer) => {
  if (answer.status >= 400 && ['rejected.level', 'error.depositLevel'].includes(new Refused(answer).key)) recheck();
});
money.on(['terms'], update);
money.on(['movements'], () => !lack() && money.state.movements.some((one) => one.state === 'unverified') && recheck());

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
    lacked = '';
    if (session.kind === 'person') void followApproval(session);
  }
  paint();
});
