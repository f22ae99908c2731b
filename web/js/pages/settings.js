// settings: what this browser remembers of how somebody likes the page.
// Not here: what belongs to an account.

import { el, say } from '../core/dom.js';
import { choose, store } from '../market/state.js';
import { account } from '../text/account.js';
import { words } from '../text/en.js';
import { security } from './security.js';

const { state } = store;
const w = account.settings;

/**
 * A choice of a few.
 * @param {string} name @param {[string, string][]} options @param {'theme' | 'colours'} key
 */
function choice(name, options, key) {
  const select = el(
    'select',
    { 'aria-label': name, onchange: () => choose({ [key]: select.value || undefined }) },
    ...options.map(([value, text]) => el('option', { value }, text)),
  );
  store.on(['choices'], () => (select.value = state.choices[key] ?? ''));
  return el('div', { class: 'settings-line' }, name, select);
}

/**
 * Something that is on or off.
 * @param {string} name @param {'tape' | 'orders' | 'mirrored' | 'confirm' | 'keys' | 'notices'} key
 * @param {() => Promise<boolean>} [ask] whether it can be switched on
 */
function toggle(name, key, ask = async () => true) {
  const box = el('input', { type: 'checkbox', onchange: async () => choose({ [key]: box.checked && (await ask()) }) });
  store.on(['choices'], () => (box.checked = state.choices[key]));
  return el('label', { class: 'settings-line' }, name, box);
}

export function settings() {
  const blocked = el('p', { class: 'settings-line soft', role: 'status', hidden: true });

  async function askForNotices() {
    const isAllowed = (await globalThis.Notification?.requestPermission()) === 'granted';
    blocked.hidden = isAllowed;
    say(blocked, w.blocked);
    return isAllowed;
  }

  const element = el(
    'section',
    { class: 'page settings', hidden: true, 'aria-label': words.pages.settings },
    el('h1', { class: 'hidden' }, words.pages.settings),
    el(
      'section',
      { class: 'panel' },
      el('div', { class: 'head' }, el('h2', {}, w.browser)),
      choice(w.theme, w.themes, 'theme'),
      choice(w.colours, w.pairs, 'colours'),
      toggle(w.tape, 'tape'),
      toggle(w.orders, 'orders'),
      toggle(w.mirrored, 'mirrored'),
      toggle(w.confirm, 'confirm'),
      toggle(w.keys, 'keys'),
      toggle(w.notices, 'notices', askForNotices),
      blocked,
    ),
  );
  const guards = security();
  element.append(guards.element);
  return { element, show: guards.load };
}
