// main: puts the page together, shows the page that the address names, and listens to the keys.
// Not here: anything else.

import { el, mood } from './core/dom.js';
import { needTickers, show, start } from './market/feed.js';
import { store } from './market/state.js';
import { findMarket, followVenue } from './market/venue.js';
import { reloader } from './net/cluster.js';
import { Refused, onAnswer } from './net/request.js';
import { t } from './text/text.js';
import { chart } from './views/chart.js';
import { footer, header } from './views/header.js';
import { ladder } from './views/ladder.js';
import { marketURL } from './views/lists.js';
import { market } from './views/market.js';
import { later, messages, note } from './views/messages.js';
import { notice } from './views/notice.js';
import { orders } from './views/orders.js';
import { comeBack, signout } from './views/session.js';
import { tape } from './views/tape.js';
import { ticket } from './views/ticket.js';

const { state } = store;
const PAGES = ['markets', 'trade', 'convert', 'wallet', 'orders'];
const ALL = [...PAGES, 'settings', 'reserves', 'fees'];
/** Addresses that open a question: signing up, a forgotten password, and the links that the exchange sends. */
const DOORS = /^#(signup|recover|invitation|password|email|freeze|openid)(?:=(.*))?$/;

/** Opens the login dialog, which the first view does not load. */
const signin = () => void later(import('./views/signin.js').then((it) => it.signin()));

const top = header({ pages: PAGES, onaccount: () => (state.session ? void signout() : signin()) });
const form = ticket({ onlogin: signin });
const bar = market();
const trade = el(
  'div',
  { class: 'trade' },
  el('h1', { class: 'hidden' }, t('page.trade')),
  bar.element,
  chart(),
  orders(),
  ladder((price, sum) => form.take(price, sum)),
  tape(),
  form.element,
);
store.on(['choices'], () => {
  const { mirrored, tape: hasTape, orders: hasOrders } = state.choices;
  mood(trade, { mirrored, tapeless: !hasTape, orderless: !hasOrders });
});
const lost = el('div', { class: 'lost', role: 'alert', hidden: true });
const main = el('main', {}, trade, messages());
const announced = notice();
const skip = el('button', { class: 'button skip', onclick: () => form.leave() }, t('header.skip'));
document.body.replaceChildren(skip, top.element, announced.element, main, footer(), lost);

/** @typedef {{ element: HTMLElement, show: () => void }} Page */

/**
 * Pages that are fetched when somebody opens them.
 * @type {Record<string, () => Promise<Page>>}
 */
const LATER = {
  markets: async () => (await import('./pages/markets.js')).markets(),
  convert: async () => (await import('./pages/convert.js')).convert(),
  fees: async () => (await import('./pages/fees.js')).fees(),
  wallet: async () => (await import('./pages/wallet.js')).wallet(),
  orders: async () => (await import('./pages/history.js')).history(),
  settings: async () => (await import('./pages/settings.js')).settings(),
  reserves: async () => (await import('./pages/reserves.js')).reserves(),
};
/** @type {Map<string, Page>} */
const opened = new Map();

const venue = followVenue().then(announced.show);
/** Returns the parts of an address such as `#trade/BTCUSDT`. Unlike decodeURIComponent, it accepts any input. */
const address = () => (new URLSearchParams(`a=${location.hash.slice(1)}`).get('a') ?? '').trim().split('/');
/** The page of the plain address: customers continue to trade, and visitors get the overview. */
const home = state.choices.isPerson || history.state ? 'trade' : 'markets';
const wanted = () => ALL.find((name) => name === address()[0].toLowerCase()) ?? home;
/** The address of the page behind a dialog that a link opens. */
let behind = '';
const isMarketURL = () => /^#trade(\/|$)/i.test(location.hash);
/** Returns the name of the market in the address. */
const sought = () => (isMarketURL() ? address().slice(1).join('/') : '');
/** The plain address keeps its market in the history entry. */
const showSought = () => show(sought(), history.state ?? '');

/** Shows the market that the address names, and corrects the address. */
function followAddress() {
  if (wanted() !== 'trade' || !state.market) return;
  const name = sought();
  showSought();
  if (name && !findMarket(name)) note('bad', t('market.unknown', { name: name.slice(0, 40) }), '', 20_000);
  const { symbol } = state.market;
  history.replaceState(symbol, '', isMarketURL() ? marketURL(symbol) : undefined);
}

/** @type {Promise<unknown> | undefined} */
let styles;
/** Loads the style sheet of the pages that are fetched on demand. */
const fetchStyles = () =>
  (styles ??= new Promise((onload, reject) => {
    const onerror = () => reject((styles = undefined));
    const href = new URL('../css/pages.css', import.meta.url);
    document.head.append(el('link', { rel: 'stylesheet', href, onload, onerror }));
  }));

async function turn() {
  const door = DOORS.exec(location.hash);
  if (door) {
    // A link works once, and does not belong into the history.
    history.replaceState(null, '', location.pathname + behind);
    // What a door offers depends on the exchange.
    await venue;
    (await import('./pages/door.js')).openDoor(door[1], door[2]);
  }
  behind = location.hash;
  followAddress();
  const page = wanted();
  needTickers(main, ['markets', 'convert', 'wallet'].includes(page));
  top.show(page);
  announced.show();
  if (page !== 'trade' && !opened.has(page)) {
    const [, view] = await Promise.all([fetchStyles(), LATER[page]()]);
    if (!opened.has(page)) {
      opened.set(page, view);
      main.append(view.element);
    }
  }
  if (page !== wanted()) return;
  const isChosenByKeyboard = page === 'trade' && trade.hidden && main.querySelector(':focus-visible');
  trade.hidden = skip.hidden = page !== 'trade';
  // The focus would otherwise stay in the hidden page, which comes after the order form.
  if (isChosenByKeyboard) skip.focus();
  for (const [name, view] of opened) view.element.hidden = name !== page;
  opened.get(page)?.show();
}

function go() {
  const { hash } = location;
  const turning = turn();
  // Its file did not come. What is open stays, with the login that would be lost with the page.
  turning.catch(() => (location.hash = 'trade'));
  void later(turning, hash);
}
addEventListener('hashchange', go);
trade.hidden = wanted() !== 'trade';
go();

store.on(['account'], () => {
  if (state.session || state.ended) void later(Promise.all([import('./views/banner.js'), import('./market/fees.js')]));
});

store.on(['link'], () => {
  lost.hidden = !(state.link === 'lost' && state.isOld);
  if (lost.hidden || lost.childElementCount) return;
  lost.replaceChildren(
    el('strong', {}, t('connection.lost')),
    el('p', {}, t('connection.lostText')),
    ...state.about.addresses.map((url) => el('a', { href: url }, url)),
  );
});

const closed = el('div', { class: 'lost', role: 'alert' });
onAnswer((answer) => {
  // The whole key would add all errors to the messages of the first load.
  if (answer.status !== 503 || !new Refused(answer).key.endsWith('maintenance')) return closed.remove();
  closed.textContent = t('connection.closed');
  if (!closed.isConnected) lost.before(closed);
});

/** @param {'BUY' | 'SELL'} way */
function offer(way) {
  form.turn(way);
  form.focus('amount');
}

/**
 * Keys work outside of fields only; Escape leads out of those of the form.
 * @type {Record<string, () => void>}
 */
const KEYS = {
  b: () => offer('BUY'),
  s: () => offer('SELL'),
  p: () => form.focus('price'),
  a: () => form.focus('amount'),
  '/': () => bar.open(),
};
form.element.addEventListener('keydown', ({ key }) => key === 'Escape' && form.leave());
addEventListener('keydown', (event) => {
  if (!state.choices.keys || trade.hidden || event.ctrlKey || event.metaKey || event.altKey) return;
  if (event.target instanceof Element && event.target.closest('input, select, textarea, dialog, [popover]')) return;
  const act = KEYS[event.key];
  if (!act) return;
  event.preventDefault();
  act();
});

async function begin() {
  await reloader(() =>
    start(showSought).catch((error) => {
      state.link = 'lost';
      store.mark('link');
      throw error;
    }),
  )();
  followAddress();
  const { isPerson } = state.choices;
  await reloader(comeBack)();
  if (!isPerson || state.choices.isPerson) return;
  state.ended = 'person';
  store.mark('account');
}
void begin();
