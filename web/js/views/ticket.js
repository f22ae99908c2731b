// ticket: the form that places orders. The price follows the market until somebody touches it; what they typed stays,
// whatever happens to the order or to the connection.
// Not here: what an order means to the exchange (market/draft), its outcome (market/trade).

import { ONE, floor, over, times } from '../core/decimal.js';
import { el, mood, say } from '../core/dom.js';
import { FIELDS, affordable, bounded, faultsOf, kindsOf } from '../market/draft.js';
import { store } from '../market/state.js';
import { usual } from '../market/worth.js';
import { t } from '../text/text.js';
import { brokenRule } from '../text/problems.js';
import { estimate, fieldName, freeText, marketFacts } from './facts.js';
import { amountField } from './field.js';
import { orderOptions } from './options.js';
import { slider } from './slider.js';
import { marketStatus } from './status.js';
import { lacksPrices, submitButton } from './submit.js';

const { state } = store;
const NAMES = /** @type {const} */ (['stop', 'price', 'below', 'trail', 'amount', 'shown', 'total']);

/** @typedef {import('../market/draft.js').Kind} Kind */

/** @param {{ onlogin: () => void }} plan */
export function ticket({ onlogin }) {
  /** @type {'BUY' | 'SELL'} */
  let side = 'BUY';
  /** @type {Kind} */
  let kind = 'limit';
  let followsMarket = true;
  /**
   * Which of the two was written last: the other one is reckoned from it.
   * @type {'amount' | 'total'}
   */
  let basis = 'amount';
  /**
   * The order with the worst price that the form shows. The book may have changed since.
   * @type {import('../market/draft.js').Draft | undefined}
   */
  let shown;

  const best = el('button', {
    class: 'link',
    type: 'button',
    onclick: () => {
      followsMarket = true;
      follow();
      reckon();
    },
  });
  const spendable = el('span', { class: 'ticket-free' });
  const fields = /** @type {Record<typeof NAMES[number], ReturnType<typeof amountField>>} */ (
    Object.fromEntries(
      NAMES.map((name) => [
        name,
        amountField({
          name: t(`ticket.${name}`),
          extra: name === 'price' ? best : name === 'amount' ? spendable : undefined,
          step: () =>
            name === 'trail'
              ? ONE / 10n
              : ((name === 'amount' || name === 'shown' ? state.market?.step : state.market?.tick) ?? 0n),
          onchange() {
            if (name === 'price') followsMarket = false;
            if (name === 'amount' || name === 'total') basis = name;
            reckon();
          },
        }),
      ]),
    )
  );

  const sides = /** @type {const} */ (['BUY', 'SELL']).map((way) =>
    el('button', { type: 'button', class: `ticket-side ${way}`, onclick: () => turn(way) }, t(`side.${way}`)),
  );
  const common = /** @type {const} */ (['limit', 'market']).map((one) =>
    el('button', { type: 'button', role: 'tab', onclick: () => pick(one) }, t(`kind.${one}`)),
  );
  const more = el('select', {
    class: 'ticket-more',
    'aria-label': t('ticket.more'),
    onchange: () => pick(/** @type {Kind} */ (more.value || 'limit')),
  });
  const portion = slider(part);
  const options = orderOptions(reckon);
  const outlook = estimate();
  const button = submitButton(draft, () => followsMarket, onlogin);
  const form = el(
    'form',
    { class: 'ticket-form', novalidate: true, onsubmit: submit },
    el('div', { class: 'ticket-sides', role: 'group', 'aria-label': t('column.side') }, ...sides),
    el('div', { class: 'ticket-kinds' }, el('div', { class: 'tabs', role: 'tablist' }, ...common), more),
    ...NAMES.slice(0, 6).map((name) => fields[name].element),
    portion.element,
    fields.total.element,
    ...options.elements,
    ...outlook.elements,
    ...marketStatus(),
    button.element,
  );
  // A held Enter key would place one order after another.
  form.addEventListener('keydown', (event) => event.key === 'Enter' && event.repeat && event.preventDefault());
  const element = el('section', { class: 'ticket', 'aria-label': t('ticket.name') }, form, marketFacts());

  // MARK: What people do

  /** @param {'BUY' | 'SELL'} way */
  function turn(way) {
    side = way;
    follow();
    reckon();
  }

  /** @param {Kind} one */
  function pick(one) {
    kind = one;
    for (const name of NAMES) say(fields[name].label, fieldName(name, kind));
    // An OCO shows its limit leg, then both fields of its stop leg.
    fields.below.element.before(fields[kind === 'pair' ? 'stop' : 'price'].element);
    follow();
    reckon();
  }

  /** @param {number} percent */
  function part(percent) {
    const { market } = state;
    const free = balance();
    if (!market || free === undefined) return;
    const most = side === 'SELL' ? floor(free, market.step) : affordable(market, free, shown?.worst || price());
    // The worst price of a purchase at market depends on its size.
    basis = side === 'BUY' && kind === 'market' ? 'total' : 'amount';
    if (basis === 'total') fields.total.set((free * BigInt(percent)) / 100n, usual(market.quote));
    else fields.amount.set(floor((most * BigInt(percent)) / 100n, market.step));
    reckon();
    portion.set(percent);
  }

  // MARK: What follows from it

  const balance = () => {
    const { market } = state;
    if (!state.hasBalances || !market) return undefined;
    return state.balances.get(side === 'BUY' ? market.quote : market.base)?.free ?? 0n;
  };
  const last = () =>
    state.tape[0]?.price ?? state.book.middle ?? state.tickers.get(state.market?.symbol ?? '')?.last ?? 0n;
  /** The price that the order is reckoned with. */
  function price() {
    const typed = FIELDS[kind].includes('price')
      ? fields.price.value()
      : FIELDS[kind].includes('stop')
        ? fields.stop.value()
        : 0n;
    const { bids, asks } = state.book;
    return typed || (side === 'BUY' ? asks.prices[0] : bids.prices[0]) || last();
  }

  function follow() {
    const { bids, asks } = state.book;
    const near = side === 'BUY' ? bids.prices[0] : asks.prices[0];
    if (followsMarket && FIELDS[kind].includes('price') && near && document.activeElement !== fields.price.input) {
      fields.price.set(near, state.market?.priceDecimals);
    }
  }

  /**
   * The order as it stands in the fields.
   * @returns {import('../market/draft.js').Draft}
   */
  function draft() {
    /** @param {typeof NAMES[number]} name */
    const value = (name) => (FIELDS[kind].includes(name) ? (fields[name].value() ?? 0n) : 0n);
    return {
      side,
      kind,
      price: value('price'),
      stop: value('stop'),
      below: value('below'),
      amount: value('amount'),
      total: kind === 'market' && basis === 'total' ? value('total') : 0n,
      trail: Number((value('trail') * 100n) / ONE),
      ...options.values(kind),
      shown: value('shown'),
    };
  }

  function reckon() {
    const { market } = state;
    if (!market) return;
    const amount = fields.amount.value();
    const total = fields.total.value();
    const at = price();
    if (basis === 'amount') fields.total.set(amount ? times(amount, at) : undefined, usual(market.quote));
    else if (!total) fields.amount.set(undefined);
    else if (kind === 'market') fields.amount.set(bounded(draft(), market, state.book, last()).amount);
    else fields.amount.set(floor((total * ONE) / (at || 1n), market.step));
    const free = balance();
    const spent = side === 'SELL' ? fields.amount.value() : fields.total.value();
    portion.set(free && spent ? Math.min(100, Number((over(spent, free) * 100n + ONE / 2n) / ONE)) : 0);
    paint();
  }

  function paint() {
    const { market } = state;
    sides.forEach((one, i) => one.setAttribute('aria-pressed', String((i === 0) === (side === 'BUY'))));
    common.forEach((one, i) => one.setAttribute('aria-selected', String(kind === (i ? 'market' : 'limit'))));
    for (const name of NAMES) fields[name].element.hidden = !FIELDS[kind].includes(name);
    button.paint();
    // The form has its shape before the markets are known.
    if (!market) return;
    const kinds = kindsOf(market);
    const others = kinds.filter((one) => one !== 'limit' && one !== 'market');
    if (more.childElementCount !== others.length + 1) {
      more.replaceChildren(
        el('option', { value: '' }, t('ticket.more')),
        ...others.map((one) => el('option', { value: one }, t(`kind.${one}`))),
      );
    }
    more.value = others.includes(kind) ? kind : '';
    mood(more, { chosen: more.value !== '' });
    for (const name of /** @type {const} */ (['price', 'stop', 'below', 'total'])) fields[name].setUnit(market.quote);
    for (const name of /** @type {const} */ (['amount', 'shown'])) fields[name].setUnit(market.base);
    fields.trail.setUnit('%');
    say(spendable, freeText(side === 'BUY' ? market.quote : market.base));
    say(best, side === 'BUY' ? t('ticket.bestBid') : t('ticket.bestAsk'));
    options.paint(kind, market, side);
    shown = bounded(draft(), market, state.book, last());
    outlook.update(shown, market, price());
  }

  // MARK: Placing

  /** @param {Event} event */
  async function submit(event) {
    event.preventDefault();
    const { market } = state;
    if (!state.session) return onlogin();
    if (!market?.isOpen || !shown || lacksPrices() || button.isRepeat(event)) return;
    const one = { ...shown };
    const faults = faultsOf(one, market, balance());
    const unread = NAMES.find((name) => FIELDS[kind].includes(name) && fields[name].value() === undefined);
    if (unread) return fields[unread].input.focus();
    if (faults.length) {
      for (const { field, fault, value } of faults) {
        const name = /** @type {typeof NAMES[number]} */ (FIELDS[kind].includes(field) ? field : 'amount');
        fields[name].fault(brokenRule(fault, value, field, market));
      }
      const first = /** @type {typeof NAMES[number]} */ (faults[0].field);
      return fields[FIELDS[kind].includes(first) ? first : 'amount'].input.focus();
    }
    if (options.attach(one, market)) await button.send(one, market, last());
  }

  /** @type {unknown} */
  let present;
  store.on(['market'], () => {
    if (present === state.market) return paint();
    present = state.market;
    followsMarket = true;
    basis = 'amount';
    for (const name of NAMES) fields[name].set(undefined);
    pick(state.market && !kindsOf(state.market).includes(kind) ? 'limit' : kind);
  });
  store.on(['book', 'link', 'account', 'balances', 'fees'], () => {
    const before = fields.price.input.value;
    follow();
    if (before !== fields.price.input.value || kind === 'market') reckon();
    else paint();
  });

  return {
    element,
    turn,
    /**
     * Takes a price of the book; with a sum the amount, too.
     * @param {bigint} at @param {bigint | undefined} sum
     */
    take(at, sum) {
      if (!FIELDS[kind].includes('price')) pick('limit');
      followsMarket = false;
      fields.price.set(at, state.market?.priceDecimals);
      if (sum !== undefined) {
        basis = 'amount';
        fields.amount.set(sum);
      }
      reckon();
    },
    /** @param {'price' | 'amount'} name */
    focus: (name) => fields[name].input.select(),
    leave: () => sides[side === 'BUY' ? 0 : 1].focus(),
  };
}
