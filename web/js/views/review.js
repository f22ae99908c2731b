// review: asks once more before an order at market, and always before one that looks like a mistake. It is loaded at
// the login.
// Not here: placing it (views/submit).

import { ONE, over, text, times } from '../core/decimal.js';
import { el } from '../core/dom.js';
import { farPrices } from '../market/doubts.js';
import { FIELDS, sizeOf } from '../market/draft.js';
import { admitted } from '../market/range.js';
import { choose, store } from '../market/state.js';
import { usual } from '../market/worth.js';
import { t } from '../text/more.js';
import { ask } from './confirm.js';
import { factList, fieldName, mayRest, spreadText, worstText } from './facts.js';

const { state } = store;
/** The slippage that needs a warning, as a part of one. */
const WORST = ONE / 100n;
const FAR_TEXTS = {
  market: ['confirm.priceAbove', 'confirm.priceBelow'],
  trigger: ['confirm.limitAbove', 'confirm.limitBelow'],
  stop: ['confirm.stopAbove', 'confirm.stopBelow'],
};

/** @typedef {import('../market/draft.js').Draft} Draft */
/** @typedef {import('../market/state.js').Market} Market */

/** @param {bigint} part @returns {string} */
const percent = (part) => `${text((part < 0n ? -part : part) * 100n, 1)} %`;

/**
 * What may be a mistake, in sentences.
 * @param {Parameters<typeof farPrices>[0]} draft @param {Market} market @param {bigint} last
 * @returns {string[]}
 */
export function doubtsOf(draft, market, last) {
  const doubts = farPrices(draft, last).map(({ field, from, off }) => {
    const [above, below] = FAR_TEXTS[field === 'stop' ? field : from];
    const doubt = t(off > 0n ? above : below, { part: percent(off) });
    return draft.kind === 'pair' ? `${fieldName(field, 'pair')} – ${doubt}` : doubt;
  });
  if (draft.kind === 'market') {
    const met = state.book.meet(draft.side, { ...sizeOf(draft, market), limit: draft.worst }, ONE);
    const spread = spreadText(state.book, market);
    if (spread) doubts.push(spread);
    const off = last > 0n && met.worst > 0n ? over(met.worst - last, last) : 0n;
    if (off > WORST || off < -WORST) doubts.push(t('confirm.slippage', { part: percent(off) }));
    if (!met.isWhole) doubts.push(t('confirm.liquidity'));
  }
  return doubts;
}

/**
 * @param {Draft} draft @param {Market} market @param {string[]} doubts
 * @returns {Promise<boolean>}
 */
function confirmOrder(draft, market, doubts) {
  const never = el('input', { type: 'checkbox' });
  const met = state.book.meet(draft.side, { amount: draft.amount, limit: draft.worst }, ONE);
  const about = met.amount ? `${text(over(met.total, met.amount), market.priceDecimals)} ${market.quote}` : '';
  const priced = (/** @type {bigint} */ value) => `${text(value, market.priceDecimals)} ${market.quote}`;
  const has = FIELDS[draft.kind];
  const atMarket = draft.kind === 'market' && about ? t('confirm.about', { price: about }) : t('kind.market');
  const title = t(`submit.${draft.side}`, { asset: market.base });
  /** @type {[string, string][]} */
  const facts = [
    [t('column.side'), t(`side.${draft.side}`)],
    [t('column.amount'), `${text(draft.amount)} ${market.base}`],
  ];
  for (const name of has) {
    if (name === 'price' || name === 'stop' || name === 'below') {
      facts.push([fieldName(name, draft.kind), priced(draft[name])]);
    }
  }
  if (!has.includes('price')) facts.push([t('column.price'), atMarket], [t('ticket.worst'), worstText(draft, market)]);
  if (has.includes('price') && has.includes('total'))
    facts.push([t('column.total'), `${text(times(draft.price, draft.amount), usual(market.quote))} ${market.quote}`]);
  const list = factList(facts.length);
  list.set(facts);
  return ask({
    title,
    body: [
      ...doubts.map((doubt) => el('p', { class: 'doubt' }, doubt)),
      list.element,
      mayRest(draft) ? el('p', { class: 'soft' }, t('ticket.gap')) : undefined,
      doubts.length ? undefined : el('label', { class: 'confirm-never' }, never, t('confirm.neverAsk')),
    ],
    yes: title,
    tone: draft.side === 'BUY' ? 'buying' : 'selling',
  }).then((isSure) => {
    if (isSure && never.checked) choose({ confirm: false });
    return isSure;
  });
}

/**
 * Returns the order as it is to be sent, or `undefined` if the customer declines.
 * @param {Draft} draft @param {Market} market @param {bigint} last
 */
export async function reviewed(draft, market, last) {
  const order = await admitted(draft, market);
  const doubts = doubtsOf(order, market, last);
  const isAsked = doubts.length || (order.kind === 'market' && state.choices.confirm);
  return !isAsked || (await confirmOrder(order, market, doubts)) ? order : undefined;
}
