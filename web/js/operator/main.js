// main: the operator console: the navigation, and the choice between the login form and a page.
// Not here: the contents of the pages.

import { el, mood, say } from '../core/dom.js';
import { words } from '../text/operator.js';
import { acceptance } from './accept.js';
import { applyPrivileges, can, needs } from './access.js';
import { hasTicket, onCode } from './api.js';
import * as bank from './bank.js';
import { checklist } from './checklist.js';
import { customerPage } from './customer.js';
import * as customers from './customers.js';
import { debts } from './debts.js';
import * as deposits from './deposits.js';
import * as finance from './finance.js';
import { askCode, toast } from './forms.js';
import { answers } from './health.js';
import { group } from './list.js';
import * as markets from './markets.js';
import { notice } from './notice.js';
import { people } from './operators.js';
import { openOrders } from './orders.js';
import * as overview from './overview.js';
import { logo } from './parts.js';
import { passkeys } from './passkeys.js';
import { batches } from './payouts.js';
import { proposals } from './proposals.js';
import { restore } from './restore.js';
import * as settings from './settings.js';
import { logOut, signIn } from './signin.js';
import { staleWarning } from './stale.js';
import { store } from './state.js';
import * as tiers from './tiers.js';
import { totals } from './totals.js';
import * as trail from './trail.js';
import { unassigned } from './unassigned.js';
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
    restore(),
    overview.demo(),
    { element: overview.figures(), refresh: watch.figures },
    overview.nodes(),
    checklist(),
    needs(withdrawals.queue(true), 'viewFunds'),
    markets.markets(true),
    needs(finance.summary(), 'viewFunds'),
    { element: notice(), refresh: watch.notice },
    needs(trail.recentActivity(), 'viewAudit'),
  ),
  customers: page('customers', customers.signUps(), customers.directory()),
  reviews: page(
    'reviews',
    { element: proposals(), refresh: watch.people },
    withdrawals.queue(),
    deposits.held(),
    unassigned(),
    debts(),
    deposits.reversals(),
    withdrawals.payments(),
    deposits.pending(),
  ),
  bank: page('bank', bank.accounts(), batches(), bank.transit()),
  markets: page('markets', markets.markets(), markets.assets(), tiers.schedule()),
  orders: page('orders', openOrders()),
  money: page('money', totals(), finance.findings(), finance.holdings(), finance.wallets(), finance.fees()),
  settings: page('settings', settings.networks(), settings.allowances(), settings.rules()),
  people: page('people', { element: people(), refresh: watch.people }, needs(passkeys(), 'manageOwnPasskeys')),
  audit: page('audit', trail.auditLog()),
};
const names = /** @type {(keyof typeof pages)[]} */ (Object.keys(pages));

const live = el('span', { class: 'soft', role: 'status' });
const counts = names.map(() => el('span', { class: 'count', hidden: true }));
/** @param {keyof typeof pages} name */
const privilegeOf = (name) =>
  name === 'audit' ? 'viewAudit' : ['overview', 'markets', 'settings'].includes(name) ? 'viewStatus' : 'viewCustomers';
const links = names.map((name, at) =>
  needs(el('a', { href: `#${name}` }, words.pages[name], counts[at]), privilegeOf(name)),
);
const brand = el('strong');
const who = el('span', { class: 'soft who' });
const header = el(
  'header',
  { class: 'top' },
  logo(),
  brand,
  who,
  el('nav', {}, ...links),
  live,
  el('button', { class: 'button quiet', onclick: logOut }, words.logOut),
);
const main = el('main');
const warning = staleWarning(main);
let shown = pages.overview;

const refresh = () => Promise.all([shown.refresh(), watch.queues()]);

/** Shows the page that the URL names: `#markets`, or `#customers/ACCOUNT/TAB`. */
function turn() {
  const invitation = /^#invitation(?:=(.*))?$/.exec(location.hash);
  if (invitation) return accept(invitation[1] ?? '');
  if (!state.isIn) return;
  if (!main.isConnected) document.body.replaceChildren(header, warning, main);
  const [first, account, tab] = location.hash.slice(1).split('/');
  const name = names.find((one) => one === first && can(privilegeOf(one))) ?? 'overview';
  shown = name === 'customers' && account ? customerPage(account, tab) : pages[name];
  main.replaceChildren(shown.element, toast);
  applyPrivileges();
  links.forEach((link, at) => link.setAttribute('aria-current', names[at] === name ? 'page' : 'false'));
  document.title = words.title(words.pages[name], state.about.name);
  void watch.markets();
  void refresh();
}
/** @param {string} token */
function accept(token) {
  // The token must not stay in the browser's history.
  history.replaceState(null, '', location.pathname);
  const done = (/** @type {string} */ name) => {
    if (state.isIn) return turn();
    state.who = name;
    document.body.replaceChildren(signIn());
  };
  document.body.replaceChildren(acceptance(token, done));
}
addEventListener('hashchange', () => {
  // A link in a dialog leads away from it.
  for (const dialog of document.querySelectorAll('dialog')) dialog.close();
  scrollTo(0, 0);
  turn();
});
onCode(askCode);
store.watch('changed', () => void refresh());
void watch.repeat(5000, () => Promise.all([refresh(), watch.caller()]));
store.on(['about'], () => say(brand, state.about.name));
const about = fetch('/castle/v1/web')
  .then((response) => response.json())
  .then(
    (body) => ((state.about = body), store.mark('about')),
    () => {},
  );

/**
 * The dialogs that were open when the session expired. They return after the login.
 * @type {HTMLDialogElement[]}
 */
let suspended = [];
/** @type {boolean | undefined} */
let wasIn;
function paintSession() {
  if (wasIn === state.isIn) return;
  wasIn = state.isIn;
  say(who, state.who || words.operator);
  if (!state.isIn) {
    suspended = [...document.querySelectorAll('dialog')];
    document.body.replaceChildren(signIn());
    return turn();
  }
  document.body.replaceChildren(header, warning, main, ...suspended);
  turn();
  for (const dialog of suspended.splice(0)) {
    dialog.removeAttribute('open');
    dialog.showModal();
  }
  if (can('viewCustomers')) void customers.prepareSearch();
}
void Promise.all([about, hasTicket() && watch.resume()]).then(() => store.on(['session'], paintSession));
let wasSilent = false;
store.on(['nodes'], () => {
  // A node that has restarted has lost its search index.
  if (wasSilent && !state.silentSince) void customers.prepareSearch();
  wasSilent = state.silentSince > 0;
});
store.on(['nodes', 'queues', 'proposals'], () => {
  const { nodes, time = 0 } = state.nodes ?? {};
  const hasLeader = nodes?.some((node) => node.leader && answers(node, time));
  say(live, state.silentSince ? words.gone : !nodes ? words.loading : hasLeader ? words.live : words.leaderless);
  mood(live, { sell: state.silentSince > 0 || hasLeader === false });
  /** @type {Record<string, number>} */
  const waiting = {
    customers: state.signUps,
    reviews: state.withdrawals + state.held + state.unassigned + state.debts + state.proposals.length,
  };
  names.forEach((name, at) => {
    say(counts[at], waiting[name] ? String(waiting[name]) : '');
    counts[at].hidden = !waiting[name];
  });
});
