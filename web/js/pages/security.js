// security: the settings page with the login, the second factors, the devices and the recent activity.
// Not here: changing the login (pages/credentials) and the factors (pages/factors).

import { el, rows } from '../core/dom.js';
import { moment } from '../core/time.js';
import { call } from '../net/person.js';
import { t } from '../text/more.js';
import { joined } from '../views/lists.js';
import { sentence } from './activity.js';
import { credentials } from './credentials.js';
import { factors } from './factors.js';
import { deviceName, line, panel, remove } from './panels.js';

/** @typedef {any} Entry of a list of the exchange; its times are microseconds */

/** @param {() => void} reload */
export function security(reload) {
  const [login, second] = [credentials(reload), factors(reload)];
  const [devices, activity] = [el('div', {}), el('div', {})];
  /** @param {string} label @param {string} path */
  const logOut = (label, path) => el('button', { class: 'link', onclick: () => remove(path).then(reload) }, label);
  const element = el(
    'div',
    {},
    second.element,
    login.element,
    panel(t('security.devices'), logOut(t('security.endOthers'), 'sessions'), devices),
    panel(t('security.activity'), undefined, activity),
  );

  /** @param {Entry} one */
  const deviceLine = (one) =>
    line(
      deviceName(one.program) + (one.isThis ? ` · ${t('security.thisDevice')}` : ''),
      `${one.address} · ${moment(one.used / 1000)}`,
      !one.isThis && logOut(t('header.logOut'), `sessions/${one.number}`),
    );
  /** @param {Entry} one @param {Entry[]} all */
  function activityLine(one, all) {
    // A record with a cause is an automatic safeguard, such as the removal of an address after a lock.
    const by = one.byOther || / cause=/.test(one.details) ? t('security.byExchange') : one.address;
    return line(sentence(one, all), joined(moment(one.time / 1000), by));
  }

  return {
    element,
    /** @param {any} me the response of `GET me` */
    async load(me) {
      const [{ sessions }, { records }, { passkeys }] = await Promise.all([
        call('GET', 'sessions'),
        call('GET', 'activity?limit=20'),
        me.passkeys ? call('GET', 'passkeys') : { passkeys: [] },
      ]);
      const key = (/** @type {Entry} */ one) => String(one.number);
      login.set(me);
      second.set(me, passkeys);
      rows(devices, sessions, key, deviceLine);
      rows(activity, records, key, (one) => activityLine(one, records));
    },
  };
}
