// markets: lists assets and markets, and changes their filters and fees.
// Not here: their status (schedule), networks and withdrawal limits (settings).

import { el } from '../core/dom.js';
import { desk } from '../text/operator-desk.js';
import { schedule } from '../text/operator-schedule.js';
import { words } from '../text/operator.js';
import { needs } from './access.js';
import { read, write } from './api.js';
import { confirm, prepare } from './forms.js';
import { PAGE, byOffset, list } from './list.js';
import { action, actions, button, field, filters, number } from './parts.js';
import { auctionAction, delistAction, haltAction, pair, statusCell } from './schedule.js';
import { usualQuote } from './state.js';
import { percent } from './values.js';
import * as watch from './watch.js';

const w = desk.markets;
/** The number of rows in the overview. A longer list gets a search field. */
const SHORT = 8;

/**
 * @typedef {import('./forms.js').Spec} Spec
 * @typedef {import('./state.js').Market & Record<string, any>} Market
 */

/** @returns {Promise<Record<string, string>>} the assets' names, as the options of a choice */
export async function assetOptions() {
  const { assets } = await read('assets');
  return Object.fromEntries(assets.map((/** @type {any} */ { name }) => [name, name]));
}

/** @param {Market} market */
function editFilters(market) {
  /** @param {keyof typeof w.filters} name @param {string} [unit] @returns {Spec} */
  const spec = (name, unit) => ({
    name,
    label: w.filters[name],
    kind: unit ? 'amount' : 'integer',
    unit,
    value: market[name],
    zero: /max/i.test(name) ? desk.noLimit : undefined,
  });
  const { base, quote } = market;
  confirm({
    title: `${w.editFilters}: ${pair(market)}`,
    text: w.filtersText,
    fields: [
      ...[spec('tickSize', quote), spec('stepSize', base), spec('minPrice', quote), spec('maxPrice', quote)],
      ...[spec('minQuantity', base), spec('maxQuantity', base), spec('minNotional', quote), spec('maxNotional', quote)],
      ...[spec('marketMaxQuantity', base), spec('maxOpenOrders')],
      { ...spec('slippageLimit'), kind: 'percent', hint: w.slippageHint },
    ],
    review: 'changes',
    async effect(_, changed) {
      const { outside, openOrders } = await write(`symbols/${market.name}/filters`, { ...changed, dryRun: true });
      return w.filtersEffect(outside, openOrders);
    },
    yes: desk.save,
    change: (_, changed) => write(`symbols/${market.name}/filters`, changed),
  });
}

/**
 * Returns the text of a market's fee in the table.
 * @param {Market} market @param {string} rate
 */
const feeText = ({ tiers }, rate) => (!tiers ? percent(rate) : tiers.isTotal ? w.byTier : w.belowTiers(percent(rate)));

/** @param {Market} market */
function editFees(market) {
  const { standard, tax, special } = market.commission;
  confirm({
    title: `${w.editFees}: ${pair(market)}`,
    text: market.tiers ? w.overridden(market.tiers.isTotal) : w.feesText,
    fields: [
      { name: 'standard.maker', label: w.maker, kind: 'percent', value: standard.maker },
      { name: 'standard.taker', label: w.taker, kind: 'percent', value: standard.taker },
    ],
    review: 'changes',
    yes: desk.save,
    // The request replaces every layer, so the others are sent back unchanged.
    change: (values) =>
      write(`symbols/${market.name}/commission`, {
        standard: { ...standard, maker: values['standard.maker'], taker: values['standard.taker'] },
        tax,
        special,
      }),
  });
}

/** @param {import('./forms.js').Values} values @returns {object} the request that lists a market */
const listing = ({ 'auction.seconds': seconds, 'auction.at': at, ...rest }) => ({
  ...rest,
  ...(seconds === undefined && !at ? { halted: true } : { auction: { seconds, at } }),
});

async function addMarket() {
  const [options] = await Promise.all([assetOptions(), watch.markets()]);
  const quote = usualQuote();
  confirm({
    title: w.add,
    text: w.addText,
    fields: [
      { name: 'base', label: w.base, options, value: Object.keys(options).filter((one) => one !== quote).at(-1) },
      { name: 'quote', label: w.quote, options, value: quote },
      { name: 'tickSize', label: w.filters.tickSize, kind: 'amount', unitFrom: 'quote', hint: w.tickHint },
      { name: 'stepSize', label: w.filters.stepSize, kind: 'amount', unitFrom: 'base', hint: w.stepHint },
      { name: 'makerFee', label: w.maker, kind: 'percent', value: '0.001' },
      { name: 'takerFee', label: w.taker, kind: 'percent', value: '0.001' },
      {
        name: 'minNotional',
        label: w.filters.minNotional,
        kind: 'amount',
        unitFrom: 'quote',
        isOptional: true,
        hint: w.notionalHint,
      },
      {
        name: 'slippageLimit',
        label: w.filters.slippageLimit,
        kind: 'percent',
        isOptional: true,
        hint: w.defaultSlippageHint,
      },
      {
        name: 'auction.seconds',
        label: schedule.duration,
        kind: 'integer',
        isOptional: true,
        hint: schedule.durationHint,
      },
      { name: 'auction.at', label: schedule.start, kind: 'time', isOptional: true, hint: schedule.nowHint },
    ],
    review: 'all',
    effect: (values) => w.addEffect(values.base + values.quote, 'auction' in listing(values)),
    yes: w.add,
    change: (values) => write('symbols', listing(values)),
  });
}

/** @param {boolean} [isShort] whether it is the overview's narrow table */
export function markets(isShort = false) {
  const search = field(words.markets.search, { type: 'search', oninput: () => table.restart() });
  const add =
    !isShort &&
    needs(
      button(w.add, () => prepare(addMarket), ''),
      'configureMarkets',
    );
  /** @type {import('./list.js').Table} */
  const table = list({
    title: words.markets.title,
    name: 'markets',
    columns: [...words.markets.columns, ...(isShort ? [] : w.columns), ' >'],
    none: words.markets.none,
    tools: filters(() => table.restart(), search.element, add),
    async load(offset) {
      const q = search.input.value.trim();
      const page = await read('symbols', { q, sort: 'status', offset, limit: isShort ? SHORT : PAGE });
      if (page.total > SHORT) search.element.hidden = false;
      const { symbols, tiers } = isShort ? { symbols: [], tiers: [] } : await read('fee-tiers');
      for (const market of page.symbols) {
        market.tiers = symbols.includes(market.name) && { isTotal: Number(tiers[0].volume) === 0 };
      }
      return { items: /** @type {Market[]} */ (page.symbols), next: page.next };
    },
    cells(market) {
      const status = haltAction(market);
      const first = [el('strong', {}, pair(market)), statusCell(market)];
      if (isShort) return [...first, status];
      return [
        ...first,
        Number(market.slippageLimit) ? percent(market.slippageLimit) : words.none,
        ...[market.tickSize, market.stepSize, market.minNotional].map(number),
        ...[market.commission.standard.maker, market.commission.standard.taker].map((rate) => feeText(market, rate)),
        actions(
          needs(
            action(w.editFilters, () => editFilters(market)),
            'configureMarkets',
          ),
          needs(
            action(w.editFees, () => editFees(market)),
            'setCommission',
          ),
          status,
          auctionAction(market),
          delistAction(market),
        ),
      ];
    },
  });
  search.element.hidden = true;
  return table;
}

function addAsset() {
  confirm({
    title: w.addAsset,
    text: w.addAssetText,
    fields: [
      { name: 'name', label: w.ticker, kind: 'name' },
      { name: 'scale', label: w.scale, kind: 'integer', value: 8 },
    ],
    review: 'all',
    effect: ({ name, scale }) =>
      scale > 8 ? '' : w.capacityEffect(`${number(String(2n ** 61n / 10n ** BigInt(scale)))} ${name}`),
    yes: w.addAsset,
    change: (values) => write('assets', values),
  });
}

/** @param {{ name: string, orderMax: string }} asset */
function limitAsset({ name, orderMax }) {
  confirm({
    title: `${w.limit}: ${name}`,
    text: w.limitText,
    fields: [{ name: 'orderMax', label: w.orderMax, kind: 'amount', unit: name, value: orderMax, zero: desk.noLimit }],
    review: 'changes',
    yes: desk.save,
    change: (values) => write(`assets/${name}/limit`, values),
  });
}

export function assets() {
  return list({
    title: w.assets,
    name: 'assets',
    columns: [w.ticker, `${w.scale}>`, `${w.capacity}>`, `${w.orderMax}>`, ' >'],
    none: w.noAssets,
    tools: needs(button(w.addAsset, addAsset), 'configureMarkets'),
    load: byOffset('assets', 'assets'),
    cells: (asset) => [
      el('strong', {}, asset.name),
      String(asset.scale),
      number(asset.capacity.split('.')[0]),
      number(asset.orderMax) === '0' ? desk.noLimit : number(asset.orderMax),
      needs(
        action(w.limit, () => limitAsset(asset)),
        'configureMarkets',
      ),
    ],
  });
}
