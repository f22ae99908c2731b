// facts: short lists of names and values beside the form: what can be spent, what the market asks, what an order would
// bring.
// Not here: the form (views/ticket).

import { ONE, over, text, times } from '../core/decimal.js';
import { el, mood, say } from '../core/dom.js';
import { FIELDS } from '../market/draft.js';
import { commission } from '../market/rules.js';
import { feesOn, store } from '../market/state.js';
import { usual } from '../market/worth.js';
import { t } from '../text/text.js';

const { state } = store;
/** A larger spread gets a warning, as a part of the best ask. */
const WIDE = ONE / 50n;

/** @typedef {import('../market/draft.js').Draft} Draft */
/** @typedef {import('../market/state.js').Market} Market */

/**
 * A list of so many lines.
 * @param {number} count
 */
export function factList(count) {
  const lines = Array.from({ length: count }, () => {
    const [name, value] = [el('dt'), el('dd')];
    return { name, value, row: el('div', {}, name, value) };
  });
  return {
    element: el('dl', { class: 'facts' }, ...lines.map(({ row }) => row)),
    /** @param {[string, string][]} facts one with an empty name is left out */
    set(facts) {
      lines.forEach(({ name, value, row }, i) => {
        row.hidden = !facts[i]?.[0];
        if (row.hidden) return;
        say(name, facts[i][0]);
        say(value, facts[i][1]);
      });
    },
  };
}

/**
 * Returns the label of a field of the order form. Those of an OCO name their leg.
 * @param {string} name @param {import('../market/draft.js').Kind} kind
 */
export const fieldName = (name, kind) =>
  kind === 'pair' && name === 'price'
    ? t('ticket.pairPrice')
    : kind === 'pair' && name === 'stop'
      ? t('ticket.pairStop')
      : t(`ticket.${name}`);

/**
 * Warns if the best prices say little about what the asset is worth.
 * @param {import('../market/book.js').Book} book @param {Market} market
 */
export function spreadText({ bids, asks }, { priceDecimals }) {
  const [bid, ask] = [bids.prices[0], asks.prices[0]];
  if (!bid || !ask) return bid || ask ? t('ticket.oneSided') : '';
  const prices = { bid: text(bid, priceDecimals), ask: text(ask, priceDecimals) };
  return over(ask - bid, ask) > WIDE ? t('ticket.wideSpread', prices) : '';
}

/** @param {Pick<Draft, 'worst' | 'trail'>} order @param {Market} market */
export const worstText = ({ worst, trail }, market) =>
  trail && market.limitsStops
    ? t('ticket.fromTrigger', { part: rateText(market.slippage) })
    : worst
      ? `${text(worst, market.priceDecimals)} ${market.quote}`
      : '–';

/**
 * Whether the order is a stop that stays open if it cannot trade at its limit.
 * @param {Draft} draft
 */
export const mayRest = ({ kind, force }) =>
  kind === 'trail' || (FIELDS[kind].includes('stop') && (force === 'GTC' || !kind.endsWith('Limit')));

/** What an order would cost and bring. */
export function estimate() {
  const { element, set } = factList(4);
  const pairText = el('p', { class: 'soft', hidden: true }, t('ticket.pairText'));
  const gap = el('p', { class: 'soft', hidden: true }, t('ticket.gap'));
  const spread = el('p', { class: 'doubt', role: 'status', hidden: true });
  return {
    elements: [pairText, element, gap, spread],
    /**
     * @param {Draft} draft as `bounded` returns it @param {Market} market
     * @param {bigint} price that it is reckoned with
     */
    update(draft, market, price) {
      const isBuying = draft.side === 'BUY';
      const size = { amount: draft.worst ? draft.amount : 0n, limit: draft.worst };
      const met = draft.kind === 'market' ? state.book.meet(draft.side, size, ONE) : undefined;
      say(spread, met ? spreadText(state.book, market) : '');
      [gap.hidden, spread.hidden] = [!mayRest(draft), !spread.textContent];
      // A phone has room only for the worst price.
      mood(element, { bounded: draft.worst !== undefined });
      pairText.hidden = draft.kind !== 'pair';
      const { amount, total } = met ?? { amount: draft.amount, total: times(draft.amount, price) };
      const [asset, decimals, all] = isBuying
        ? [market.base, market.baseDecimals, amount]
        : [market.quote, market.quoteDecimals, total];
      const rate = feesOn(market.symbol)?.[draft.isPostOnly ? 'maker' : 'taker'] ?? 0n;
      const feeOn = (/** @type {bigint} */ value) => commission(market, isBuying, value, rate, price);
      // Either leg of an OCO may fill, and the stop order brings less.
      const least = draft.kind === 'pair' && !isBuying ? times(amount, draft.below) : all;
      // Of a great many the smallest parts say nothing.
      const shown = all < 1000n * ONE ? decimals : Math.min(2, decimals);
      /** @param {string} value */
      const known = (value) => (amount > 0n ? value : '–');
      set([
        [met ? t('ticket.average') : '', known(`${text(over(total, amount), market.priceDecimals)} ${market.quote}`)],
        [draft.worst === undefined ? '' : t('ticket.worst'), worstText(draft, market)],
        [t('ticket.fee'), known(`${text(feeOn(all), shown)} ${asset}`)],
        [t('ticket.receive'), known(`${text(least - feeOn(least), shown)} ${asset}`)],
      ]);
    },
  };
}

/**
 * What can be spent of an asset; empty without a login.
 * @param {string} asset
 */
export const freeText = (asset) =>
  state.hasBalances ? `${text(state.balances.get(asset)?.free ?? 0n, usual(asset))} ${asset}` : '';

/** @param {bigint} rate a part of one */
export const rateText = (rate) => `${text(rate * 100n)} %`;

/** @param {string} symbol */
export function ratesText(symbol) {
  const fees = feesOn(symbol);
  return fees ? `${rateText(fees.maker)} / ${rateText(fees.taker)}` : '–';
}

/** What the account can spend here, and the rules of the market. */
export function marketFacts() {
  const balances = factList(2);
  const rules = factList(4);
  const element = el(
    'div',
    { class: 'ticket-facts' },
    el('div', {}, el('h2', {}, t('ticket.available')), balances.element),
    el('div', {}, el('h2', {}, t('ticket.rules')), rules.element),
  );

  store.on(['balances', 'market', 'account', 'fees'], () => {
    const { market } = state;
    if (!market) return;
    /** @param {string} asset @param {number} [decimals] */
    const free = (asset, decimals) => (state.hasBalances ? text(state.balances.get(asset)?.free ?? 0n, decimals) : '–');
    balances.set([
      [market.base, free(market.base)],
      [market.quote, free(market.quote, Math.min(usual(market.quote), market.quoteDecimals))],
    ]);
    mood(balances.element, { old: state.isAccountOld });
    const { worth, least, step, base, quote } = market;
    const minimum = worth ? `${text(worth)} ${quote}` : `${text(least || step)} ${base}`;
    rules.set([
      [t('ticket.rates'), ratesText(market.symbol)],
      [t('ticket.minimum'), minimum],
      [t('ticket.tick'), text(market.tick)],
      [t('ticket.step'), text(market.step)],
    ]);
  });
  return element;
}
