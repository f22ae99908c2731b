// tiers: the panel with the fee tiers and, after login, the customer's tier, volume and next tier.
// Not here: the rates of one market (views/facts).

import { text, units } from '../core/decimal.js';
import { el, say } from '../core/dom.js';
import { query } from '../market/account.js';
import { store } from '../market/state.js';
import { read } from '../net/cluster.js';
import { t } from '../text/more.js';

const { state } = store;

document.head.append(el('link', { rel: 'stylesheet', href: new URL('../../css/tiers.css', import.meta.url) }));

/** @param {string} fraction negative for a rebate */
function rate(fraction) {
  const value = units(fraction) * 100n;
  return value < 0n ? t('tiers.rebate', { rate: `${text(-value)} %` }) : `${text(value)} %`;
}

/** @param {number | null} number */
const tierName = (number) => (number ? t('tiers.name', { number }) : t('tiers.none'));

/** @param {any} standing the response of `GET /castle/v1/account/feeTier` */
function summary({ asset, tier, volume, volumeToday, tierTomorrow, nextTier, volumeToNextTier }) {
  const amount = (/** @type {string} */ value) => `${text(units(value))} ${asset}`;
  let next = t('tiers.highest');
  if (nextTier) {
    next =
      tierTomorrow >= nextTier
        ? t('tiers.reached', { number: tierTomorrow })
        : t('tiers.missing', { number: nextTier, amount: amount(volumeToNextTier) });
  }
  const lines = [
    [t('tiers.yours'), tierName(tier)],
    [t('tiers.volume'), amount(volume)],
    [t('tiers.today'), amount(volumeToday)],
    ...(tierTomorrow < tier ? [[t('tiers.tomorrow'), tierName(tierTomorrow)]] : []),
    [t('tiers.next'), next],
  ];
  return el('dl', {}, ...lines.flatMap(([name, value]) => [el('dt', { class: 'soft' }, name), el('dd', {}, value)]));
}

/** @param {any} schedule with the customer's `tier`, if logged in */
function table({ asset, tiers, tier }) {
  /** @param {number} column */
  const kind = (column) => (column ? 'number' : undefined);
  const head = [t('tiers.tier'), t('tiers.volumeIn', { asset }), t('tiers.maker'), t('tiers.taker')].map((name, i) =>
    el('th', { scope: 'col', class: kind(i) }, name),
  );
  const body = tiers.map((/** @type {any} */ one) => {
    const cells = [String(one.tier), `≥ ${text(units(one.volume))}`, rate(one.maker), rate(one.taker)];
    const row = el('tr', {}, ...cells.map((cell, i) => el('td', { class: kind(i) }, cell)));
    if (one.tier === tier) row.setAttribute('aria-current', 'true');
    return row;
  });
  return el(
    'table',
    { 'aria-label': t('tiers.title') },
    el('thead', {}, el('tr', {}, ...head)),
    el('tbody', {}, ...body),
  );
}

/** Returns the panel, which stays hidden while the exchange has no tiers. */
export function feeTiers() {
  const body = el('div', {});
  const head = el('div', { class: 'head' }, el('h2', {}, t('tiers.title')));
  const element = el('section', { class: 'panel fee-tiers', hidden: true }, head, body);
  /** Counts requests, so that a late response is ignored. */
  let round = 0;
  let owner = state.session;
  const note = el('p', { class: 'soft' });
  /** @type {{ symbols: string[], ownRates?: string[] }} */
  let scope = { symbols: [] };

  function paintNote() {
    const [covered, own] = [scope.symbols, scope.ownRates ?? []].map((symbols) =>
      symbols.filter((symbol) => state.markets.get(symbol)?.isListed !== false).join(', '),
    );
    const applies = covered ? t('tiers.applies', { markets: covered }) : t('tiers.unused');
    say(note, [t('tiers.rule'), applies, own && t('tiers.own', { markets: own })].join(' '));
  }

  async function show() {
    const own = (round += 1);
    try {
      const { body: found } = await (state.session ? query('/castle/v1/account/feeTier') : read('/castle/v1/feeTiers'));
      if (own !== round) return;
      element.hidden = !found.asset;
      if (!found.asset) return;
      scope = found;
      paintNote();
      const standing = 'volume' in found ? [summary(found)] : [];
      body.replaceChildren(...standing, table(found), note);
    } catch {
      if (own === round) body.replaceChildren(el('p', { class: 'soft' }, t('tiers.unreachable')));
    }
  }

  store.on(['markets'], paintNote);
  store.on(['account'], () => {
    if (owner === state.session) return;
    owner = state.session;
    // The next user of this page must not see the previous one's volume.
    body.replaceChildren();
    void show();
  });
  return { element, show };
}
