// notice: the announcement that all customers see.

import { el, say } from '../core/dom.js';
import { moment } from '../core/time.js';
import { words } from '../text/operator.js';
import { needs } from './access.js';
import { write } from './api.js';
import { confirm } from './forms.js';
import { action, actions } from './parts.js';
import { store } from './state.js';

const { state } = store;

/** Asks for an announcement. */
function announce() {
  const w = words.notice;
  const hour = 3_600_000;
  /**
   * As the field writes a moment, in UTC.
   * @param {number} time
   */
  const local = (time) => new Date(time).toISOString().slice(0, 16);
  confirm({
    title: w.set,
    text: w.setText,
    yes: w.set,
    fields: [
      { name: 'text', label: w.text },
      { name: 'from', label: w.from, kind: 'time', value: local(Date.now()) },
      { name: 'until', label: w.until, kind: 'time', value: local(Date.now() + hour) },
      { name: 'stops', label: w.stops, kind: 'flag' },
    ],
    change: (values) => write('notice', values),
  });
}

export function notice() {
  const w = words.notice;
  const [text, times] = [el('p', {}), el('p', { class: 'soft' })];
  const end = () =>
    confirm({
      title: w.end,
      text: w.endText,
      yes: w.end,
      isBad: true,
      change: () => write('notice', { text: null }),
    });
  const away = el('button', { class: 'link danger', onclick: end }, w.end);
  store.on(['notice', 'reasons'], () => {
    const { notice: one } = state;
    say(text, one?.text ?? state.reasons.notice ?? w.none);
    say(times, one ? w.holds(moment(one.begins / 1000), moment(one.ends / 1000)) : '');
    away.hidden = !one;
  });
  return el(
    'section',
    { class: 'panel list announcement' },
    el('header', {}, el('h2', {}, w.title), needs(actions(away, action(w.set, announce)), 'setNotice')),
    el('div', { class: 'announcement-text' }, text, times),
  );
}
