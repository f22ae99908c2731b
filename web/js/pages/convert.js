// convert: exchanges one asset for another without showing an order book.
// Not here: the quote and its guarantee (market/convert).

import { text, units } from '../core/decimal.js';
import { el, say } from '../core/dom.js';
import { calmly } from '../core/time.js';
import { query } from '../market/account.js';
import { Book, Mark } from '../market/book.js';
import { quoteOf, routesFrom } from '../market/convert.js';
import { dealOf, orderOf } from '../market/orders.js';
import { followQuotes } from '../market/quotes.js';
import { feesOf, mostOpen } from '../market/rules.js';
import { feesOn, isLive, store } from '../market/state.js';
import { quote as usualQuote } from '../market/worth.js';
import { now, read } from '../net/cluster.js';
import { t } from '../text/more.js';
import { brokenRule } from '../text/problems.js';
import { ask } from '../views/confirm.js';
import { factList, spreadText } from '../views/facts.js';
import { amountField, choiceField } from '../views/field.js';
import { setOptions, tellFailure } from '../views/form.js';
import { note } from '../views/messages.js';
import { placeOrder, tellOutcome, whyText } from '../views/outcomes.js';
import { doubtsOf } from '../views/review.js';
import { signin } from '../views/signin.js';

const { state } = store;
/** Milliseconds between two reads of the order book. */
const PAUSE = 3000;

/** @typedef {import('../market/convert.js').Quote} Quote */
/** @typedef {import('../market/rules.js').Market} Market */

/**
 * The mark of each market, and its last trade. The mark lags behind the quotes, so it must outlast one read.
 * @type {Map<string, { mark: Mark, trade?: number }>}
 */
const marks = new Map();

/** @param {Market} market */
async function fetchBook({ symbol }) {
  const [{ body }, { body: trades }] = await Promise.all([
    read(`/api/v3/depth?${new URLSearchParams({ symbol, limit: '500' })}`),
    read(`/api/v3/aggTrades?${new URLSearchParams({ symbol, limit: '60' })}`),
  ]);
  /** @param {string[][]} side @returns {[bigint, bigint][]} */
  const levels = (side) => side.map(([price, amount]) => [units(price), units(amount)]);
  const book = new Book();
  book.load(body.lastUpdateId, levels(body.bids), levels(body.asks));
  const [before, trade] = [marks.get(symbol), trades.at(-1)?.l];
  book.mark = before && before.trade === trade ? before.mark : new Mark(trades.map(dealOf).reverse());
  marks.set(symbol, { mark: book.mark, trade });
  book.followQuotes(now());
  return book;
}

/** @param {Market} market @returns {Promise<bigint>} the account's commission as a taker */
const fetchRate = async ({ symbol }) =>
  [...feesOf((await query('/sapi/v1/asset/tradeFee', { symbol })).body).values()][0].taker;

/** @param {Quote} quote @param {Market} market @returns {string[]} the asset to pay, and the asset to get */
const assetsOf = ({ side }, { base, quote }) => (side === 'BUY' ? [quote, base] : [base, quote]);

/** @param {Quote} quote @param {Market} market @returns {[string, string][]} */
function factsOf(quote, market) {
  const [from, to] = assetsOf(quote, market);
  return [
    [t('convert.price'), `1 ${market.base} ≈ ${text(quote.average, market.priceDecimals)} ${market.quote}`],
    [t('ticket.worst'), `1 ${market.base} = ${text(quote.price, market.priceDecimals)} ${market.quote}`],
    [t('convert.fee'), `${text(quote.fee)} ${to}`],
    [t('convert.pays'), `${text(quote.pays)} ${from}`],
    [t('convert.gets'), `${text(quote.gets)} ${to}`],
  ];
}

/**
 * Asks for confirmation, and places the order.
 * @param {Quote} quote @param {Market} market @param {bigint} rate @param {string} warning about the spread
 * @returns {Promise<string | undefined>} the result, or `undefined` if it is certain that nothing was converted
 */
async function execute(quote, market, rate, warning) {
  const { session } = state;
  const { side, price, amount } = quote;
  const unused = { stop: 0n, below: 0n, total: 0n, trail: 0, shown: 0n, isPostOnly: false };
  /** @type {import('../market/draft.js').Draft} */
  const draft = { ...unused, kind: 'limit', force: 'FOK', side, price, amount };
  const [from, to] = assetsOf(quote, market);
  const list = factList(5);
  list.set(factsOf(quote, market));
  const doubts = [warning, ...doubtsOf(draft, market, state.tickers.get(market.symbol)?.last ?? 0n)].filter(Boolean);
  const body = [...doubts.map((doubt) => el('p', { class: 'doubt' }, doubt)), list.element];
  if (!(await ask({ title: t('convert.title', { from, to }), body, yes: t('page.convert') }))) return undefined;
  const failed = (why = t('convert.moved')) => void note('bad', t('convert.failed'), why, 10_000);
  if (session !== state.session || (await fetchRate(market)) > rate) return failed();
  const outcome = await placeOrder(draft, market);
  if (outcome.result !== 'done') {
    tellOutcome(draft, market, outcome);
    return outcome.result === 'unknown' ? t('order.checkHistory', { id: outcome.id }) : undefined;
  }
  const order = orderOf(outcome.body);
  if (!order.filled) return failed(order.reason === 'UNFILLED_FOK_ORDER_EXPIRED' ? undefined : whyText(order));
  const [paid, gross] = side === 'BUY' ? [order.paid, order.filled] : [order.filled, order.paid];
  /** @type {{ commission: string, commissionAsset: string }[]} */
  const fills = outcome.body.fills;
  const got = fills.reduce((sum, fill) => sum - (fill.commissionAsset === to ? units(fill.commission) : 0n), gross);
  return t('convert.done', { paid: `${text(paid)} ${from}`, got: `${text(got)} ${to}` });
}

/**
 * Rates the quotes of a market. It is 0 if nothing can be converted there now.
 * @param {Market} market
 */
function liquidity({ symbol, status }) {
  const { bid, ask } = state.quotes.get(symbol) ?? {};
  return status === 'TRADING' ? (ask ? 4 : 0) + (bid ? 2 : 0) : 0;
}

/**
 * Returns the open market with the most quoted sides. The usual quote asset breaks a tie.
 * @param {Iterable<Market>} markets @returns {Market | undefined}
 */
function mostQuoted(markets) {
  const usual = usualQuote();
  /** @param {Market} market */
  const rank = (market) => liquidity(market) + Number(market.quote === usual);
  return mostOpen(markets).sort((a, b) => rank(b) - rank(a) || a.base.localeCompare(b.base))[0];
}

export function convert() {
  const from = choiceField(t('convert.from'), [], turn);
  const swap = el('button', { type: 'button', class: 'link', onclick: reverse }, t('convert.swap'));
  const to = choiceField(t('convert.to'), [], turn, swap);
  const all = el('button', { type: 'button', class: 'link', onclick: () => (amount.set(free()), turn()) });
  const amount = amountField({ name: t('transfer.amount'), onchange: turn, extra: all });
  const facts = factList(5);
  const doubt = el('p', { class: 'doubt', role: 'status', hidden: true });
  const result = el('p', { class: 'convert-result', role: 'status' });
  const go = el('button', { class: 'button' });
  const form = el(
    'form',
    { class: 'transfer-form', novalidate: true, onsubmit: submit },
    from.element,
    amount.element,
    to.element,
    facts.element,
    doubt,
    go,
    result,
    el('p', { class: 'soft' }, t('convert.text')),
  );
  const element = el(
    'section',
    { class: 'page convert', hidden: true, 'aria-label': t('page.convert') },
    el('h1', {}, t('page.convert')),
    el('div', { class: 'panel' }, form),
  );
  /** @type {{ symbol: string, book: Book } | undefined} */
  let known;
  let isBusy = false;
  /** The page chooses a pair with quotes only once, and not after the customer has touched the form. */
  let isSettled = false;
  for (const name of ['input', 'change', 'click']) form.addEventListener(name, () => (isSettled = true), true);

  const free = () => state.balances.get(from.select.value)?.free ?? 0n;
  const routes = (asset = from.select.value) => routesFrom(state.markets.values(), asset);
  const chosen = () => routes().get(to.select.value);

  /** @param {Market} market @param {bigint} rate @returns {Quote | string} the quote, or why there is none */
  function offer(market, rate) {
    const [spend, unit] = [amount.value(), from.select.value];
    if (!spend || known?.symbol !== market.symbol) return '';
    if (state.hasBalances && spend > free()) return t('invalid.funds', { value: text(free()), unit });
    const found = quoteOf(market, known.book, unit, spend, rate);
    if (!('fault' in found)) return found;
    if (found.fault === 'liquidity') return t('convert.liquidity');
    if (found.fault === 'rounding') return t('convert.rounding');
    return brokenRule(found.fault, found.value, 'amount', market);
  }

  function paint() {
    if (element.hidden) return;
    const listed = [...state.markets.values()].filter((one) => one.isListed);
    /** @param {Iterable<string>} assets @returns {[string, string][]} */
    const options = (assets) => [...new Set(assets)].sort().map((one) => [one, one]);
    const paid = isSettled ? from.select.value : mostQuoted(listed)?.quote;
    setOptions(from.select, options(listed.flatMap((one) => [one.base, one.quote])), paid);
    const best = isSettled && chosen() ? undefined : mostQuoted(routes().values());
    setOptions(to.select, options(routes().keys()), best && (best.base === paid ? best.quote : best.base));
    if (best && liquidity(best)) isSettled = true;
    amount.setUnit(from.select.value);
    all.hidden = !state.hasBalances;
    say(all, t('withdraw.max', { amount: text(free()) }));
    const market = chosen();
    const isOpen = market?.status === 'TRADING' && !market.auction?.running;
    const found = isOpen ? offer(market, feesOn(market.symbol)?.taker ?? 0n) : market ? t('convert.closed') : '';
    facts.set(market && typeof found !== 'string' ? factsOf(found, market) : []);
    facts.element.hidden = typeof found === 'string';
    say(doubt, typeof found === 'string' ? found : market && known ? spreadText(known.book, market) : '');
    doubt.hidden = !doubt.textContent;
    say(go, !state.session ? t('ticket.logIn') : isLive() ? t('convert.review') : t('ticket.waiting'));
    go.disabled = !!state.session && (isBusy || !isOpen || !isLive());
  }

  const refresh = calmly(async () => {
    const market = chosen();
    if (element.hidden || document.hidden || !market || !amount.value()) return;
    const book = isLive() ? await fetchBook(market).catch(() => undefined) : undefined;
    known = book && { symbol: market.symbol, book };
    paint();
  }, 500);

  function turn() {
    say(result, '');
    paint();
    refresh();
  }

  function reverse() {
    const paid = from.select.value;
    from.select.value = to.select.value;
    amount.set(undefined);
    paint();
    to.select.value = paid;
    turn();
  }

  /** @param {Event} event */
  async function submit(event) {
    event.preventDefault();
    const market = chosen();
    if (!state.session) return signin();
    if (isBusy || !market) return;
    if (amount.value() === 0n) amount.fault(t('invalid.noAmount'));
    if (!amount.value()) return amount.input.focus();
    isBusy = true;
    paint();
    try {
      const [book, rate] = await Promise.all([fetchBook(market), fetchRate(market)]);
      known = { symbol: market.symbol, book };
      const found = chosen()?.symbol === market.symbol ? offer(market, rate) : '';
      const done = typeof found === 'string' ? undefined : await execute(found, market, rate, spreadText(book, market));
      if (done) amount.set(undefined);
      say(result, done ?? '');
    } catch (error) {
      tellFailure(error);
    } finally {
      isBusy = false;
      paint();
    }
  }

  setInterval(refresh, PAUSE);
  store.on(['markets', 'balances', 'account', 'fees', 'link', 'tickers'], paint);
  // The next customer on this page must not see the result.
  store.on(['account'], () => state.session || say(result, ''));
  return { element, show: () => (followQuotes(), turn()) };
}
