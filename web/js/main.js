// main: puts the page together, shows the page that the address names, and listens to the keys.
// Not here: anything else.

import { el, mood } from './core/dom.js';
import { start } from './market/feed.js';
import { store } from './market/state.js';
import { followVenue } from './market/venue.js';
import { words } from './text/en.js';
import { chart } from './views/chart.js';
import { header } from './views/header.js';
import { ladder } from './views/ladder.js';
import { market } from './views/market.js';
import { messages, note } from './views/messages.js';
import { notice } from './views/notice.js';
import { orders } from './views/orders.js';
import { comeBack, signin, signout } from './views/signin.js';
import { tape } from './views/tape.js';
import { ticket } from './views/ticket.js';

const { state } = store;
const PAGES = ['trade', 'wallet', 'orders'];
const ALL = [...PAGES, 'settings', 'reserves'];
/** Addresses that open a question: signing up, a forgotten password, and the links that the exchange sends. */
const DOORS = /^#(signup|recover|invitation|password|email|freeze)(?:=(.*))?$/;

const top = header({ pages: PAGES, onaccount: () => (state.session ? void signout() : signin()) });
const form = ticket({ onlogin: signin });
const bar = market();
const trade = el(
  'div',
  { class: 'trade' },
  el('h1', { class: 'hidden' }, words.pages.trade),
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
document.body.replaceChildren(top.element, announced.element, main, lost);

/** @typedef {{ element: HTMLElement, show: () => void }} Page */

/**
 * Pages that are fetched when somebody opens them.
 * @type {Record<string, () => Promise<Page>>}
 */
const LATER = {
  wallet: async () => (await import('./pages/wallet.js')).wallet(),
  orders: async () => (await import('./pages/history.js')).history(),
  settings: async () => (await import('./pages/settings.js')).settings(),
  reserves: async () => (await import('./pages/reserves.js')).reserves(),
};
/** @type {Map<string, Page>} */
const opened = new Map();

const venue = followVenue().then(announced.show);
const wanted = () => ALL.find((name) => location.hash === `#${name}`) ?? 'trade';

async function turn() {
  const door = DOORS.exec(location.hash);
  if (door) {
    // A link works once, and does not belong into the history.
    history.replaceState(null, '', location.pathname);
    // What a door offers depends on the exchange.
    await venue;
    (await import('./pages/door.js')).openDoor(door[1], door[2]);
  }
  const page = wanted();
  top.show(page);
  announced.show();
  if (page !== 'trade' && !opened.has(page)) {
    const view = await LATER[page]();
    if (!opened.has(page)) {
      opened.set(page, view);
      main.append(view.element);
    }
  }
  if (page !== wanted()) return;
  trade.hidden = page !== 'trade';
  for (const [name, view] of opened) view.element.hidden = name !== page;
  opened.get(page)?.show();
}

const go = () =>
  void turn().catch(() => {
    // Its file did not come. What is open stays, with the login that would be lost with the page.
    note('bad', words.nobody);
    location.hash = 'trade';
  });
addEventListener('hashchange', go);
go();

store.on(['link'], () => {
  lost.hidden = !(state.link === 'lost' && state.isOld);
  if (lost.hidden || lost.childElementCount) return;
  lost.replaceChildren(
    el('strong', {}, words.link.lost),
    el('p', {}, words.lostText),
    ...state.about.addresses.map((url) => el('a', { href: url }, url)),
  );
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

/** Until somebody answers. */
async function begin() {
  try {
    await start();
    await comeBack();
  } catch (error) {
    console.warn(error);
    state.link = 'lost';
    store.mark('link');
    setTimeout(begin, 1000);
  }
}
void begin();
