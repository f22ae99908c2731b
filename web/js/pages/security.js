// security: what guards an account: the login, devices, API keys, and what happened lately.
// Not here: changing the login (pages/credentials), how this browser shows the page (pages/settings).

import { el, rows } from '../core/dom.js';
import { moment } from '../core/time.js';
import { store } from '../market/state.js';
import { call } from '../net/person.js';
import { account } from '../text/account.js';
import { words } from '../text/en.js';
import { ask } from '../views/confirm.js';
import { note } from '../views/messages.js';
import { credentials } from './credentials.js';
import { createKey, keyText } from './keys.js';
import { providerLine } from './openid.js';

const { state } = store;
const w = account.security;
/** @typedef {any} Entry of a list of the exchange; its times are microseconds */

export function security() {
  /** @type {any} */
  let me;
  const own = credentials(() => void load());
  const provider = providerLine();
  const devices = el('div', {});
  const keys = el('div', {});
  const noKeys = el('p', { class: 'settings-line soft' }, w.noKeys);
  const activity = el('div', {});
  const element = el(
    'div',
    { hidden: true },
    panel(w.title, undefined, own.element, provider.element),
    panel(
      w.devices,
      el('button', { class: 'link', onclick: () => change('DELETE', 'sessions') }, w.endOthers),
      devices,
    ),
    panel(w.keys, el('button', { class: 'link', onclick: () => createKey(me, load) }, w.newKey), noKeys, keys),
    panel(w.activity, undefined, activity),
  );

  /** @param {string} title @param {Node | undefined} action @param {...Node} body */
  function panel(title, action, ...body) {
    return el('section', { class: 'panel' }, el('div', { class: 'head' }, el('h2', {}, title), action), ...body);
  }

  /** @param {string} text @param {string} detail @param {Node} [action] */
  const line = (text, detail, action) =>
    el(
      'div',
      { class: 'settings-line' },
      el('span', {}, text, el('br'), el('span', { class: 'soft' }, detail)),
      action,
    );

  async function load() {
    element.hidden = state.session?.kind !== 'person';
    if (element.hidden || element.parentElement?.hidden) return;
    const [mine, { sessions }, made, { records }] = await Promise.all(
      ['me', 'sessions', 'keys', 'activity?limit=20'].map((path) => call('GET', path)),
    );
    me = mine;
    own.set(me);
    provider.set(me);
    noKeys.hidden = made.keys.length > 0;
    rows(
      devices,
      sessions,
      (/** @type {Entry} */ one) => String(one.number),
      (one) =>
        line(
          one.isThis ? `${w.program(one.program)} · ${w.thisOne}` : w.program(one.program),
          `${one.address} · ${moment(one.used / 1000)}`,
          one.isThis
            ? undefined
            : el('button', { class: 'link', onclick: () => change('DELETE', `sessions/${one.number}`) }, w.end),
        ),
    );
    rows(
      keys,
      made.keys,
      (/** @type {Entry} */ one) => one.apiKey,
      (one) =>
        line(
          one.label || `${one.apiKey.slice(0, 8)}…`,
          keyText(one),
          el('button', { class: 'link danger', onclick: () => endKey(one) }, w.remove),
        ),
    );
    rows(
      activity,
      records,
      (/** @type {Entry} */ one) => String(one.number),
      (one) =>
        line(
          w.actions[one.action] ?? one.action,
          [moment(one.time / 1000), one.byOther ? w.byOther : one.address].filter(Boolean).join(' · '),
        ),
    );
  }

  /** @param {string} method @param {string} path */
  async function change(method, path) {
    await call(method, path).catch((error) => note('bad', words.notChanged, words.refusal(error)));
    await load();
  }

  /** @param {Entry} key */
  async function endKey(key) {
    const isSure = await ask({ title: w.remove, body: [el('p', {}, w.removeText)], yes: w.remove, tone: 'selling' });
    if (isSure) await change('DELETE', `keys/${key.apiKey}`);
  }

  store.on(['account'], () => void load().catch(() => {}));
  return { element, load: () => void load().catch(() => {}) };
}
