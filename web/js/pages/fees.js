// fees: the public page with the trading and withdrawal fees. After a login it shows the account's own rates.
// Not here: the fee estimate of an order (views/facts).

import { text, units } from '../core/decimal.js';
import { el, say } from '../core/dom.js';
import { networkName } from '../market/money.js';
import { feesOn, store } from '../market/state.js';
import { fetchRates } from '../market/venue.js';
import { t } from '../text/more.js';
import { rateText } from '../views/facts.js';
import { marketName, marketURL } from '../views/lists.js';
import { feeTiers } from './tiers.js';

const { state } = store;

/**
 * A panel with a table whose last two columns are numbers.
 * @param {string} title @param {string[]} columns @param {string} explanation @param {Node} [remark]
 */
function panel(title, columns, explanation, remark) {
  /** @param {number} i */
  const kind = (i) => (i >= columns.length - 2 ? 'number' : undefined);
  const heads = columns.map((name, i) => el('th', { scope: 'col', class: kind(i) }, name));
  const body = el('tbody');
  return {
    element: el(
      'section',
      { class: 'panel' },
      el('div', { class: 'head' }, el('h2', {}, title), remark),
      el('table', { 'aria-label': title }, el('thead', {}, el('tr', {}, ...heads)), body),
      el('p', { class: 'fees-text soft' }, explanation),
    ),
    /** @param {(Node | string)[][]} lines */
    set: (lines) =>
      body.replaceChildren(
        ...lines.map((line) => el('tr', {}, ...line.map((cell, i) => el('td', { class: kind(i) }, cell)))),
      ),
  };
}

export function fees() {
  /** @type {{ asset: string, network: string, fee: string, min: string }[]} */
  let networks = [];
  const whose = el('span', { class: 'soft' });
  const trading = panel(
    t('fees.trading'),
    [t('column.market'), t('fees.maker'), t('fees.taker')],
    t('fees.tradingText'),
    whose,
  );
  const withdrawals = panel(
    t('fees.withdrawals'),
    [t('transfer.asset'), t('transfer.network'), t('column.fee'), t('fees.minimum')],
    t('fees.withdrawalText'),
  );
  const failure = el('p', { class: 'doubt', role: 'alert', hidden: true }, t('fees.unavailable'));
  const tiers = feeTiers();
  const element = el(
    'section',
    { class: 'page fees', hidden: true, 'aria-label': t('page.fees') },
    el('div', { class: 'page-title' }, el('h1', {}, t('page.fees'))),
    failure,
    trading.element,
    tiers.element,
    withdrawals.element,
  );

  function paint() {
    if (element.hidden) return;
    say(whose, state.ownFees.size ? t('fees.own') : t('fees.standard'));
    trading.set(
      [...state.markets.keys()]
        .filter((symbol) => state.markets.get(symbol)?.isListed)
        .sort()
        .map((symbol) => {
          const rates = feesOn(symbol);
          const link = el('a', { href: marketURL(symbol) }, marketName(symbol));
          return [link, ...(rates ? [rates.maker, rates.taker].map(rateText) : ['–', '–'])];
        }),
    );
    withdrawals.element.hidden = !networks.length;
    withdrawals.set(
      networks.map((one) => [one.asset, networkName(one.network), text(units(one.fee)), text(units(one.min))]),
    );
  }

  async function show() {
    if (element.hidden) return;
    paint();
    void tiers.show();
    const found = await fetchRates().catch(() => undefined);
    failure.hidden = !!found || state.ownFees.size > 0;
    networks = found?.withdrawals ?? networks;
    paint();
  }

  store.on(['markets', 'fees'], paint);
  store.on(['account'], () => void show());
  return { element, show: () => void show() };
}
