// settings: the navigation between the settings pages, at `#settings/security`, `/keys` and `/display`.
// Not here: the pages (pages/security, pages/keys, pages/display).

import { el } from '../core/dom.js';
import { store } from '../market/state.js';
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
  const closed = el('p', { class: 'page-closed soft' }, t('display.logIn'));
  const element = el(
    'section',
    { class: 'page settings', hidden: true, 'aria-label': t('page.settings') },
    el('div', { class: 'page-title' }, el('h1', {}, t('page.settings'))),
    el('nav', { 'aria-label': t('page.settings') }, ...links),
    el('div', {}, closed, ...parts.map((part) => part.element)),
  );

  function show() {
    const { session } = state;
    const isPerson = session?.kind === 'person';
    const name = location.hash.split('/')[1]?.toLowerCase();
    const shown = parts.find((part) => part.name === name) ?? parts[isPerson ? 0 : 2];
    closed.hidden = isPerson || shown === parts[2];
    parts.forEach((part, i) => {
      part.element.hidden = part !== shown || !closed.hidden;
      links[i].setAttribute('aria-current', part === shown ? 'page' : 'false');
    });
    if (element.hidden || !closed.hidden) return;
    const me = isPerson ? call('GET', 'me') : Promise.resolve();
    me.then((mine) => session === state.session && shown.load(mine)).catch(() => {});
  }

  store.on(['account'], show);
  return { element, show };
}
