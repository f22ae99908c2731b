// main: the operators' console: who may come in, and which page is shown.
// Not here: what the pages hold.

import { el, mood, say } from '../core/dom.js';
import { words } from '../text/operator.js';
import { onCode } from './api.js';
import * as decisions from './decisions.js';
import * as money from './money.js';
import * as overview from './overview.js';
import { field } from './parts.js';
import { castle } from '../core/shape.js';
import { signIn } from './signin.js';
import { store } from './state.js';
import * as together from './together.js';
import { audit } from './trail.js';
import { logOut } from './watch.js';

const { state } = store;
const orders = decisions.orders();
/** @param {keyof typeof words.pages} name @param {...HTMLElement} panels */
const page = (name, ...panels) => el('div', {}, el('h1', { class: 'hidden' }, words.pages[name]), ...panels);
/** @type {Record<keyof typeof words.pages, HTMLElement>} */
const pages = {
  overview: el(
    'div',
    { class: 'overview' },
    overview.health(),
    overview.demo(),
    overview.figures(),
    overview.nodes(),
    decisions.withdrawals(),
    decisions.markets(),
    money.summary(),
    together.notice(),
    audit(8),
  ),
  money: page('money', money.holdings(), money.reversals(), money.payments(), money.deposits(), money.networks()),
  orders: page('orders', orders.element),
  people: page('people', together.proposals(), decisions.people()),
  audit: page('audit', audit()),
};
const names = /** @type {(keyof typeof pages)[]} */ (Object.keys(pages));

const live = el('span', { class: 'soft', role: 'status' });
const links = names.map((name) => el('a', { href: `#${name}` }, words.pages[name]));
const waiting = el('span', { class: 'count', hidden: true });
links[0].append(waiting);
const who = el('span');
const header = el(
  'header',
  { class: 'top' },
  castle(),
  el('strong', {}, 'Castle'),
  el('span', { class: 'soft' }, who),
  el('nav', {}, ...links),
  live,
  el('button', { class: 'button quiet', onclick: logOut }, words.logOut),
);
const main = el('main', {}, ...Object.values(pages));

function turn() {
  const shown = names.find((name) => location.hash === `#${name}`) ?? 'overview';
  names.forEach((name, at) => {
    pages[name].hidden = name !== shown;
    if (name === shown) links[at].setAttribute('aria-current', 'page');
    else links[at].removeAttribute('aria-current');
  });
  if (shown === 'orders' && state.isIn) void orders.look();
}
addEventListener('hashchange', turn);

/**
 * Asks for a fresh code, for what needs one.
 * @returns {Promise<string | undefined>}
 */
const askCode = () =>
  new Promise((resolve) => {
    const { element, input } = field(words.code.name, { autocomplete: 'one-time-code', inputmode: 'numeric' });
    /** @type {string | undefined} */
    let code;
    const dialog = el(
      'dialog',
      { 'aria-label': words.code.title, onclose: () => (dialog.remove(), resolve(code)) },
      el('h2', {}, words.code.title),
      el('p', { class: 'soft' }, words.code.text),
      el(
        'form',
        {
          onsubmit: (/** @type {Event} */ event) => {
            event.preventDefault();
            code = input.value.replace(/\s/g, '');
            dialog.close();
          },
        },
        element,
        el('div', { class: 'choice' }, el('button', { class: 'button' }, words.code.yes)),
      ),
    );
    document.body.append(dialog);
    dialog.showModal();
  });
onCode(askCode);

const entry = signIn();
store.on(['session'], () => {
  say(who, state.who || words.operator);
  document.body.replaceChildren(...(state.isIn ? [header, main] : [entry]));
  turn();
});
store.on(['nodes', 'withdrawals', 'proposals'], () => {
  say(live, state.silentSince ? words.gone : words.live);
  mood(live, { sell: state.silentSince > 0 });
  const count = state.withdrawals.length + state.proposals.length;
  say(waiting, String(count));
  waiting.hidden = count === 0;
});
