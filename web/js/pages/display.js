// display: the settings page with the language and this browser's preferences.
// Not here: the other settings pages (pages/security, pages/keys).

import { el, say } from '../core/dom.js';
import { choose, store } from '../market/state.js';
import { call } from '../net/person.js';
import { t } from '../text/more.js';
import { setOptions, tellFailure } from '../views/form.js';
import { panel } from './panels.js';

const { state } = store;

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

/**
 * A choice of the exchange's languages, each under its own name.
 * @param {string} name @param {(language: string) => unknown} onchange
 */
function languageChoice(name, onchange) {
  const select = el('select', { 'aria-label': name, onchange: () => onchange(select.value) });
  const element = el('div', { class: 'settings-line', hidden: true }, name, select);
  return {
    element,
    /** @param {string | undefined} current `undefined` hides the choice */
    set(current) {
      const all = state.about.languages ?? [];
      element.hidden = !current || all.length < 2;
      setOptions(
        select,
        all.map((one) => [one, new Intl.DisplayNames(one, { type: 'language' }).of(one) ?? one]),
        current,
      );
    },
  };
}

/**
 * Reloads the page in another language. The node reads the cookie when it serves the page.
 * @param {string} language
 */
function switchLanguage(language) {
  document.cookie = `castle-language=${language}; Path=/; Max-Age=34560000; SameSite=Lax`;
  location.reload();
}

export function display() {
  const blocked = el('p', { class: 'settings-line soft', role: 'status', hidden: true });
  const page = languageChoice(t('footer.language'), switchLanguage);
  const mail = languageChoice(t('display.mailLanguage'), (language) =>
    call('PUT', 'profile', { language }).catch(tellFailure),
  );
  store.on(['markets'], () => page.set(document.documentElement.lang));

  async function askForNotices() {
    const isAllowed = (await globalThis.Notification?.requestPermission()) === 'granted';
    blocked.hidden = isAllowed;
    say(blocked, t('display.blocked'));
    return isAllowed;
  }

  const element = panel(
    t('display.browser'),
    undefined,
    page.element,
    mail.element,
    choice(
      t('display.theme'),
      [
        ['', t('display.system')],
        ['dark', t('display.dark')],
        ['light', t('display.light')],
      ],
      'theme',
    ),
    choice(
      t('display.colours'),
      [
        ['', t('display.green')],
        ['blue', t('display.blue')],
      ],
      'colours',
    ),
    toggle(t('display.tape'), 'tape'),
    toggle(t('display.orders'), 'orders'),
    toggle(t('display.mirrored'), 'mirrored'),
    toggle(t('display.confirm'), 'confirm'),
    toggle(t('display.keys'), 'keys'),
    toggle(t('display.notices'), 'notices', askForNotices),
    blocked,
  );
  return {
    element,
    /** @param {any} me the response of `GET me`, if a customer is logged in */
    load: (me) => mail.set(state.venue.mail ? me?.language : undefined),
  };
}
