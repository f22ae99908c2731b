// markets: lists assets and markets, and changes their status, filters and fees.
// Not here: networks and withdrawal limits (settings).

import { el } from '../core/dom.js';
import { desk } from '../text/operator-desk.js';
import { words } from '../text/operator.js';
import { needs } from './access.js';
import { Refused, read, write } from './api.js';
import { confirm, prepare } from './forms.js';
import { PAGE, byOffset, list } from './list.js';
import { readOrders } from './orders.js';
import { action, actions, badge, button, field, filters, number } from './parts.js';
import { percent } from './values.js';

const w = desk.markets;
/** The number of rows in the overview. A longer list gets a search field. */
const SHORT = 8;

/**
 * @typedef {import('./forms.js').Spec} Spec
 * @typedef {import('./state.js').Market & Record<string, any>} Market
 */

/** @param {Market} market */
const pair = (market) => `${market.base}/${market.quote}`;

/** @returns {Promise<Record<string, string>>} the assets' names, as the options of a choice */
export async function assetOptions() {
  const { assets } = await read('assets');
  return Object.fromEntries(assets.map((/** @type {any} */ { name }) => [name, name]));
}

/** @param {Market} market */
function turn(market) {
  const isOpen = market.status === 'TRADING';
  const verb = isOpen ? words.markets.halt : words.markets.resume;
  confirm({
    title: `${verb} ${pair(market)}`,
    text: isOpen ? words.markets.haltText : words.markets.resumeText,
    yes: verb,
    isBad: isOpen,
    change: () => write(`symbols/${market.name}/status`, { status: isOpen ? 'HALT' : 'TRADING' }),
  });
}

/** @param {Market} market */
async function delist(market) {
  const { items: orders, next } = await readOrders({ symbol: market.name }, undefined, 500);
  const accounts = new Set(orders.map((one) => one.account)).size;
  confirm({
    title: `${w.delist} ${pair(market)}`,
    text: w.delistText(orders.length, accounts, next !== null),
    yes: w.delist,
    isBad: true,
    async change() {
      let [after, cancelled] = [null, 0];
      do {
        /** @type {any} */
        const step = await write(`symbols/${market.name}/delist`, { after }).catch((error) => {
          throw after === null ? error : new Refused(0, w.partlyDelisted(pair(market), cancelled));
        });
        [after, cancelled] = [step.next, cancelled + step.cancelled];
      } while (after !== null);
      return { told: w.delisted(pair(market), cancelled) };
    },
  });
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
    ],
    review: 'changes',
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

async function addMarket() {
  const options = await assetOptions();
  confirm({
    title: w.add,
    text: w.addText,
    fields: [
      { name: 'base', label: w.base, options, value: Object.keys(options).at(-1) },
      { name: 'quote', label: w.quote, options, value: options.USDT },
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
    ],
    review: 'all',
    effect: ({ base, quote }) => w.addEffect(base + quote),
    yes: w.add,
    change: (values) => write('symbols', { ...values, halted: true }),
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
      const isOpen = market.status === 'TRADING';
      const status = needs(
        action(isOpen ? words.markets.halt : words.markets.resume, () => turn(market)),
        'haltMarkets',
      );
      const first = [el('strong', {}, pair(market)), badge(words.markets.states[market.status], !isOpen)];
      if (isShort) return [...first, status];
      return [
        ...first,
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
          needs(
            action(w.delist, () => prepare(() => delist(market)), true),
            'configureMarkets',
          ),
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
    columns: [w.ticker, `${w.scale}>`, `${w.orderMax}>`, ' >'],
    none: w.noAssets,
    tools: needs(button(w.addAsset, addAsset), 'configureMarkets'),
    load: byOffset('assets', 'assets'),
    cells: (asset) => [
      el('strong', {}, asset.name),
      String(asset.scale),
      number(asset.orderMax) === '0' ? desk.noLimit : number(asset.orderMax),
      needs(
        action(w.limit, () => limitAsset(asset)),
        'configureMarkets',
      ),
    ],
  });
}
