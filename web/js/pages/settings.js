// settings: the navigation between the settings pages, at `#settings/security`, `/keys` and `/display`.
// Not here: the pages (pages/security, pages/keys, pages/display).

import { el, say } from '../core/dom.js';
import { store } from '../market/state.js';
import { reloader } from '../net/cluster.js';
import { call } from '../net/person.js';
import { t } from '../text/more.js';
import { display } from './display.js';
import { keys } from './keys.js';
import { security } from './security.js';

const { state } = store;

export function settings() {
  const parts = [
    { name: 'security', title: t('security.title'), ...security(show) },
    { name: 'keys', title: t('keys.title'), ...keys(show) },
    { name: 'display', title: t('display.title'), ...display() },
  ];
  const links = parts.map(({ name, title }) => el('a', { href: `#settings/${name}` }, title));
  const closed = el('p', { class: 'page-closed soft' });
  const element = el(
    'section',
    { class: 'page settings', hidden: true, 'aria-label': t('page.settings') },
    el('div', { class: 'page-title' }, el('h1', {}, t('page.settings'))),
    el('nav', { 'aria-label': t('page.settings') }, ...links),
    el('div', {}, closed, ...parts.map((part) => part.element)),
  );

  let shown = parts[2];
  /** The part that shows the present customer's data. Any other would show defaults or somebody else's. */
  let loaded = { part: shown, session: state.session };

  function paint() {
    const isPerson = state.session?.kind === 'person';
    const isOpen = shown === parts[2] || (isPerson && loaded.part === shown && loaded.session === state.session);
    closed.hidden = isOpen;
    say(closed, isPerson ? t('common.loading') : t('display.logIn'));
    parts.forEach((part, i) => {
      part.element.hidden = part !== shown || !isOpen;
      links[i].setAttribute('aria-current', part === shown ? 'page' : 'false');
    });
  }

  const load = reloader(async () => {
    const [{ session }, part] = [state, shown];
    const isPerson = session?.kind === 'person';
    if (element.hidden || (!isPerson && part !== parts[2])) return;
    const me = isPerson ? await call('GET', 'me') : undefined;
    if (session !== state.session) return;
    await part.load(me);
    loaded = { part, session };
    paint();
  });

  function show() {
    const name = location.hash.split('/')[1]?.toLowerCase();
    shown = parts.find((part) => part.name === name) ?? parts[state.session?.kind === 'person' ? 0 : 2];
    paint();
    void load();
  }

  store.on(['account'], show);
  return { element, show };
}
