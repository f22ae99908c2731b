// panels: the parts that the settings pages are made of.
// Not here: the pages (pages/security, pages/keys, pages/display).

import { saveFile } from '../core/csv.js';
import { el } from '../core/dom.js';
import { call } from '../net/person.js';
import { t } from '../text/more.js';
import { ask } from '../views/confirm.js';
import { tellFailure } from '../views/form.js';
import { copyButton } from './copy.js';

/** @typedef {import('../core/dom.js').Child} Child */

/** @param {string} title @param {Child} action @param {...Child} body */
export const panel = (title, action, ...body) =>
  el('section', { class: 'panel' }, el('div', { class: 'head' }, el('h2', {}, title), action), ...body);

/** @param {Child} name @param {Child} detail @param {...Child} actions */
export const line = (name, detail, ...actions) =>
  el(
    'div',
    { class: 'settings-line' },
    el('span', {}, name, el('small', {}, detail)),
    el('span', { class: 'settings-actions' }, ...actions),
  );

/**
 * Deletes something, and reports a failure.
 * @param {string} path @param {string} [question] the consequence, if the customer has to confirm it
 */
export async function remove(path, question) {
  const yes = t('form.delete');
  if (question && !(await ask({ title: yes, body: [el('p', {}, question)], yes, tone: 'selling' }))) return;
  await call('DELETE', path).catch(tellFailure);
}

/**
 * Shows secrets that cannot be shown again.
 * @param {string} title @param {string} text @param {[string, string][]} secrets
 * @param {string} name of the file that can be downloaded
 */
export async function showOnce(title, text, secrets, name) {
  const lines = secrets.map(([name, value]) =>
    el('p', { class: 'security-secret' }, name && el('span', { class: 'soft' }, name), el('code', {}, value)),
  );
  const all = secrets.map(([name, value]) => (name ? `${name}: ${value}` : value)).join('\n');
  const file = el('button', { class: 'link', onclick: () => saveFile(name, all) }, t('statement.download'));
  const body = [el('p', {}, text), ...lines, el('p', { class: 'settings-actions' }, copyButton(() => all), file)];
  // Escape must not discard them.
  for (let isSaved = false; !isSaved; ) isSaved = await ask({ title, body, yes: t('security.saved'), isNotice: true });
}

/** @param {string[]} codes */
export const showCodes = (codes) =>
  showOnce(
    t('security.codes'),
    t('security.codesText'),
    codes.map((one) => ['', one]),
    'recovery-codes.txt',
  );

/**
 * Returns the usual name of a browser and its system.
 * @param {string} agent the user agent, which may be cut off
 */
export function deviceName(agent) {
  /** @param {[RegExp, string][]} names */
  const found = (names) => names.find(([part]) => part.test(agent))?.[1];
  const browser = found([
    [/Firefox|FxiOS/, 'Firefox'],
    [/Edg/, 'Edge'],
    [/Chrome|CriOS|HeadlessC|like Gecko\) C/, 'Chrome'],
    [/Safari|iPhone|iPad|Macintosh/, 'Safari'],
  ]);
  const system = found([
    [/iPhone/, 'iPhone'],
    [/iPad/, 'iPad'],
    [/Android/, 'Android'],
    [/Windows/, 'Windows'],
    [/Macintosh/, 'Mac'],
    [/Linux|X11/, 'Linux'],
  ]);
  if (!/^Mozilla\//.test(agent) || !browser) return agent || t('security.unknownDevice');
  return system ? t('security.browser', { browser, system }) : browser;
}
