// main: the operator console: the navigation, and the choice between the login form and a page.
// Not here: the contents of the pages.

import { el, mood, say } from '../core/dom.js';
import { castle } from '../core/shape.js';
import { words } from '../text/operator.js';
import { hasTicket, onCode } from './api.js';
import { customerPage } from './customer.js';
import * as customers from './customers.js';
import * as deposits from './deposits.js';
import * as finance from './finance.js';
import { askCode, toast } from './forms.js';
import { group } from './list.js';
import * as markets from './markets.js';
import { people } from './operators.js';
import { openOrders } from './orders.js';
import * as overview from './overview.js';
import * as settings from './settings.js';
import { logOut, signIn } from './signin.js';
import { store } from './state.js';
import * as tiers from './tiers.js';
import * as together from './together.js';
import * as trail from './trail.js';
import * as watch from './watch.js';
import * as withdrawals from './withdrawals.js';

const { state } = store;

/** @typedef {import('./list.js').Part} Part */

/** @param {keyof typeof words.pages} name @param {...(Part | HTMLElement)} parts */
const page = (name, ...parts) => group('page', el('h1', { class: 'hidden' }, words.pages[name]), ...parts);

/** @type {Record<keyof typeof words.pages, Required<Part>>} */
const pages = {
  overview: group(
    'overview',
    overview.health(),
    overview.demo(),
    { element: overview.figures(), refresh: watch.figures },
    overview.nodes(),
    withdrawals.queue(true),
    markets.markets(true),
    finance.summary(),
    { element: together.notice(), refresh: watch.notice },
    trail.recentActivity(),
  ),
  customers: page('customers', customers.signUps(), customers.directory()),
  reviews: page(
    'reviews',
    withdrawals.queue(),
    deposits.held(),
    deposits.untagged(),
    deposits.reversals(),
    withdrawals.payments(),
    deposits.pending(),
  ),
  markets: page('markets', markets.markets(), markets.assets(), tiers.schedule()),
  orders: page('orders', openOrders()),
  money: page('money', finance.findings(), finance.holdings(), finance.wallets(), finance.fees()),
  settings: page('settings', settings.networks(), settings.allowances(), settings.rules()),
  people: page('people', together.proposals(), { element: people(), refresh: watch.people }),
  audit: page('audit', trail.auditLog()),
};
const names = /** @type {(keyof typeof pages)[]} */ (Object.keys(pages));

const live = el('span', { class: 'soft', role: 'status' });
const counts = names.map(() => el('span', { class: 'count', hidden: true }));
const links = names.map((name, at) => el('a', { href: `#${name}` }, words.pages[name], counts[at]));
const who = el('span', { class: 'soft who' });
const header = el(
  'header',
  { class: 'top' },
  castle(),
  el('strong', {}, 'Castle'),
  who,
  el('nav', {}, ...links),
  live,
  el('button', { class: 'button quiet', onclick: logOut }, words.logOut),
);
const main = el('main');
let shown = pages.overview;

const refresh = () => Promise.all([shown.refresh(), watch.queues()]);

/** Shows the page that the URL names: `#markets`, or `#customers/ACCOUNT`. */
function turn() {
  if (!state.isIn) return;
  const [first, account] = location.hash.slice(1).split('/');
  const name = names.find((one) => one === first) ?? 'overview';
  shown = name === 'customers' && account ? customerPage(account) : pages[name];
  main.replaceChildren(shown.element, toast);
  links.forEach((link, at) => link.setAttribute('aria-current', names[at] === name ? 'page' : 'false'));
  document.title = words.title(words.pages[name]);
  void watch.markets();
  void refresh();
}
addEventListener('hashchange', () => {
  // A link in a dialog leads away from it.
  for (const dialog of document.querySelectorAll('dialog')) dialog.close();
  scrollTo(0, 0);
  turn();
});
onCode(askCode);
store.watch('changed', () => void refresh());
void watch.repeat(5000, refresh);

/**
 * The dialogs that were open when the session expired. They return after the login.
 * @type {HTMLDialogElement[]}
 */
let suspended = [];
if (hasTicket()) watch.resume();
let wasIn = !state.isIn;
store.on(['session'], () => {
  if (wasIn === state.isIn) return;
  wasIn = state.isIn;
  say(who, state.who || words.operator);
  if (!state.isIn) {
    suspended = [...document.querySelectorAll('dialog')];
    return document.body.replaceChildren(signIn());
  }
  document.body.replaceChildren(header, main, ...suspended);
  turn();
  for (const dialog of suspended.splice(0)) {
    dialog.removeAttribute('open');
    dialog.showModal();
  }
  void customers.prepareSearch();
});
let wasSilent = false;
store.on(['nodes'], () => {
  // A node that has restarted has lost its search index.
  if (wasSilent && !state.silentSince) void customers.prepareSearch();
  wasSilent = state.silentSince > 0;
});
store.on(['nodes', 'queues', 'proposals'], () => {
  say(live, state.silentSince ? words.gone : words.live);
  mood(live, { sell: state.silentSince > 0 });
  /** @type {Record<string, number>} */
  const waiting = {
    customers: state.signUps,
    reviews: state.withdrawals + state.held + state.untagged,
    people: state.proposals.length,
  };
  names.forEach((name, at) => {
    say(counts[at], waiting[name] ? String(waiting[name]) : '');
    counts[at].hidden = !waiting[name];
  });
});
