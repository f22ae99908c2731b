// header: the venue's name, the pages, whether the exchange answers, the colours, the way in and out; and the footer.
// Not here: markets (views/market), logging in (views/signin).

import { el, mood, say } from '../core/dom.js';
import { choose, store } from '../market/state.js';
import { t } from '../text/text.js';
import { statusName } from './status.js';

const { state } = store;
const LOGO = new URL('../../icon.svg', import.meta.url).href;
const SVG = 'http://www.w3.org/2000/svg';

/** @param {string} path @param {number} size */
export function icon(path, size = 20) {
  const image = document.createElementNS(SVG, 'svg');
  image.setAttribute('viewBox', '0 0 20 20');
  image.setAttribute('width', String(size));
  image.setAttribute('height', String(size));
  image.setAttribute('aria-hidden', 'true');
  const shape = document.createElementNS(SVG, 'path');
  shape.setAttribute('d', path);
  shape.setAttribute('fill', 'currentColor');
  image.append(shape);
  return image;
}

const TOWER = 'M2 3h3v3h3V3h4v3h3V3h3v6l-2 1v4l2 1v3h-6v-3a2 2 0 0 0-4 0v3H2v-3l2-1v-4L2 9z';
const KNOBS = 'M2 5h7v2H2zM13 5h5v2h-5zM10 3h2v6h-2zM2 13h3v2H2zM9 13h9v2H9zM6 11h2v6H6z';
const HALF = 'M10 2a8 8 0 1 0 0 16 8 8 0 0 0 0-16zm0 2v12a6 6 0 0 1 0-12z';

/**
 * @param {object} plan
 * @param {string[]} plan.pages
 * @param {() => void} plan.onaccount
 */
export function header({ pages, onaccount }) {
  const name = el('span', {}, state.about.name);
  const home = el('a', { class: 'header-home', href: '#trade' }, icon(TOWER), name);
  const links = pages.map((page) => el('a', { href: `#${page}`, 'data-page': page }, t(`page.${page}`)));
  const dot = el('i', { class: 'header-dot' });
  const link = el('span', {});
  const account = el('button', { class: 'button quiet header-account', onclick: onaccount });
  const signUp = el('a', { class: 'button header-signup', href: '#signup' }, t('header.signUp'));
  const theme = el(
    'button',
    {
      class: 'header-theme',
      'aria-label': t('header.theme'),
      title: t('header.theme'),
      onclick: () => choose({ theme: isDark() ? 'light' : 'dark' }),
    },
    icon(HALF, 18),
  );
  const settings = el(
    'a',
    { class: 'header-theme', href: '#settings', 'aria-label': t('page.settings'), title: t('page.settings') },
    icon(KNOBS, 18),
  );
  const element = el(
    'header',
    { class: 'header' },
    home,
    el('nav', {}, ...links),
    el('span', { class: 'header-link', role: 'status' }, dot, link),
    theme,
    settings,
    account,
    signUp,
  );

  let isTradePage = false;
  function paint() {
    signUp.hidden = !canSignUp();
    say(name, state.about.name);
    if (state.about.hasLogo && home.querySelector('svg')) {
      home.firstChild?.replaceWith(el('img', { src: LOGO, alt: '', height: 24 }));
    }
    const worst = state.link === 'live' ? state.accountLink : state.link;
    const status = isTradePage && worst === 'live' && state.market && statusName(state.market);
    mood(dot, { 'header-live': worst === 'live' && !status, 'header-gone': worst === 'lost' });
    say(link, status || t(`connection.${worst}`));
    say(account, state.session ? t('header.logOut') : t('header.logIn'));
  }
  store.on(['link', 'account', 'market', 'markets', 'venue'], paint);
  store.on(['choices'], () => {
    const { theme: wanted, colours } = state.choices;
    for (const [key, value] of Object.entries({ theme: wanted, colours })) {
      if (value) document.documentElement.dataset[key] = value;
      else delete document.documentElement.dataset[key];
    }
  });

  return {
    element,
    /** @param {string} page */
    show(page) {
      isTradePage = page === 'trade';
      paint();
      for (const one of links) {
        if (one.dataset.page === page) one.setAttribute('aria-current', 'page');
        else one.removeAttribute('aria-current');
      }
    },
  };
}

export const canSignUp = () => !state.session && state.venue.signUp !== 'off';

/** The links to the fees, the languages and to the operator's own pages. */
export function footer() {
  const element = el(
    'footer',
    { class: 'footer' },
    el('a', { href: '#fees' }, t('page.fees')),
    el('a', { href: '#settings/display' }, t('footer.language')),
  );
  store.on(['markets'], () => {
    const names = ['support', 'terms', 'privacy'].filter((name) => state.about.links[name]);
    if (element.childElementCount < 3) element.append(...names.map((name) => pageLink(name)));
  });
  return element;
}

/**
 * Links to one of the operator's pages. It opens in a new tab, which keeps the forms and an API key's session.
 * @param {string} name @param {string} [text]
 */
export const pageLink = (name, text = t(`footer.${name}`)) =>
  el('a', { href: state.about.links[name], target: '_blank', rel: 'noopener' }, text);

export function isDark() {
  return (state.choices.theme ?? (matchMedia('(prefers-color-scheme: light)').matches ? 'light' : 'dark')) === 'dark';
}
