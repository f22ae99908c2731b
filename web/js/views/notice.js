// notice: what the operators announce, as a line on top of every page.
//
// A line that comes while somebody is about to press something would push it away: then a message over the chart says
// it first, and the line follows when another page is opened.
// Not here: fetching it (market/venue).

import { el, say } from '../core/dom.js';
import { recent } from '../core/time.js';
import { choose, store } from '../market/state.js';
import { t } from '../text/text.js';
import { note } from './messages.js';

const { state } = store;
const LIFE = 60_000;

export function notice() {
  const text = el('p', {});
  const element = el(
    'aside',
    { class: 'notice', hidden: true },
    text,
    el('button', { 'aria-label': t('common.dismiss'), onclick: close }, '×'),
  );
  let told = 0;

  function close() {
    choose({ noticed: state.venue.notice?.ends ?? 0 });
    show();
  }

  /** @returns {string} empty for nothing new */
  function sentence() {
    const one = state.venue.notice;
    if (!one || one.ends === state.choices.noticed) return '';
    const [from, to] = [one.begins, one.ends].map((time) => recent(time / 1000).slice(0, -3));
    return one.stops ? `${t('connection.downtime', { from, to })} ${one.text}` : one.text;
  }

  /** Puts the line into its place, or takes it away. */
  function show() {
    say(text, sentence());
    element.hidden = !text.textContent;
    document.documentElement.style.setProperty('--notice', `${element.offsetHeight}px`);
  }

  store.on(['venue'], () => {
    const { notice: one } = state.venue;
    if (!element.hidden) return show();
    if (one && one.ends !== told && sentence()) note('plain', sentence(), '', LIFE);
    told = one?.ends ?? 0;
  });
  return { element, show };
}
