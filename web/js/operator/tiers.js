// tiers: shows and edits the fee tiers, and shows a customer's tier and volume.
// Not here: the fees of one market (markets).

import { plain, text, times, units } from '../core/decimal.js';
import { el } from '../core/dom.js';
import { tierDesk as w } from '../text/operator-tiers.js';
import { needs } from './access.js';
import { Refused, read, write } from './api.js';
import { confirm, prepare } from './forms.js';
import { card, list } from './list.js';
import { assetOptions } from './markets.js';
import { action, actions, facts, number } from './parts.js';
import { isListed, store, usualQuote } from './state.js';
import { percent, word } from './values.js';
import * as watch from './watch.js';

/** @typedef {import('./forms.js').Spec} Spec @typedef {import('./forms.js').Values} Values */

const TIERS_MAX = 16;
/** The number of empty tiers that the form offers. */
const SPARE = 3;
/** The size of the trade in the example of the effect. */
const EXAMPLE = units('10000');
const PARTS = /** @type {const} */ (['volume', 'taker', 'maker', 'rebate']);

/** @param {string} fraction negative for a rebate */
const rate = (fraction) => (fraction.startsWith('-') ? w.rebate(percent(fraction.slice(1))) : percent(fraction));

/** @param {Values | undefined} tier @param {number} at @returns {Spec[]} */
function tierFields(tier, at) {
  const isRebate = tier?.maker.startsWith('-');
  /** @type {Values} */
  const values = isRebate ? { ...tier, maker: undefined, rebate: tier?.maker.slice(1) } : { ...tier };
  return PARTS.map((part) => ({
    name: `${part}${at}`,
    label: `${w.name(at + 1)} ${w.fields[part]}`,
    kind: part === 'volume' ? 'amount' : 'percent',
    value: values[part],
    isOptional: true,
  }));
}

/**
 * Returns the request for the form's values. Throws `Refused` if they contradict each other.
 * @param {Values} values
 */
function request(values) {
  const tiers = [];
  for (let at = 0; at < TIERS_MAX; at += 1) {
    const [volume, taker, maker = '0', rebate = '0'] = PARTS.map((part) => values[`${part}${at}`]);
    if (PARTS.every((part) => values[`${part}${at}`] === undefined)) continue;
    if (volume === undefined || taker === undefined) throw new Refused(400, w.incomplete(at + 1));
    if (units(maker) && units(rebate)) throw new Refused(400, w.both(at + 1));
    tiers.push({ volume, maker: plain(units(maker) - units(rebate)), taker });
  }
  const names = String(values.listed ?? '')
    .split(/[\s,;]+/)
    .map((name) => word(name).toUpperCase().replace(/[/_-]/g, ''))
    .filter(Boolean);
  if (values.scope !== 'only' && (values.scope === 'all') === names.length > 0) throw new Refused(400, w.unlisted);
  const isOnly = values.scope === 'only';
  return { body: { asset: values.asset, tiers, [isOnly ? 'symbols' : 'exceptSymbols']: names }, names, isOnly };
}

/**
 * Describes the effect of the form's values, or the reason why they cannot be saved.
 * @param {Values} values @param {Values} current
 */
function effect(values, current) {
  try {
    const { body, names, isOnly } = request(values);
    const markets = store.state.markets.filter(isListed);
    const covered = markets.filter(({ name }) => names.includes(name) === isOnly);
    /** @param {'maker' | 'taker'} role */
    const lowest = (role) => body.tiers.map((tier) => units(tier[role])).reduce((a, b) => (a < b ? a : b), units('1'));
    const kept = times(EXAMPLE, lowest('maker') + lowest('taker'));
    const amount = (/** @type {bigint} */ value) => `${text(value)} ${body.asset}`;
    return [
      w.effect(covered.length, markets.length),
      body.tiers.length && kept >= 0n ? w.margin(amount(EXAMPLE), amount(kept)) : '',
      current.asset && current.asset !== body.asset ? w.reset(current.asset) : '',
    ].join(' ');
  } catch (error) {
    if (!(error instanceof Refused)) throw error;
    return error.message;
  }
}

async function edit() {
  const [options, current] = await Promise.all([assetOptions(), read('fee-tiers'), watch.markets()]);
  const isOnly = current.asset !== null && !current.allSymbols;
  const listed = (isOnly ? current.symbols : current.exceptSymbols).join(', ');
  const rows = Array.from({ length: Math.min(TIERS_MAX, current.tiers.length + SPARE) }, (_, at) => at);
  confirm({
    title: w.edit,
    text: w.text,
    fields: [
      { name: 'asset', label: w.asset, options, value: current.asset ?? usualQuote() },
      { name: 'scope', label: w.markets, options: w.scopes, value: isOnly ? 'only' : listed ? 'except' : 'all' },
      ...rows.flatMap((at) => tierFields(current.tiers[at], at)),
      { name: 'listed', label: w.listed, hint: w.listedHint, value: listed, isOptional: true },
    ],
    review: 'changes',
    effect: (values) => effect(values, current),
    yes: w.save,
    change: async (values) => write('fee-tiers', request(values).body),
  });
}

export function schedule() {
  const remove = action(
    w.remove,
    () =>
      confirm({
        title: w.remove,
        text: w.removeText,
        yes: w.remove,
        isBad: true,
        change: () => write('fee-tiers', { none: true }),
      }),
    true,
  );
  remove.hidden = true;
  return list({
    title: w.title,
    name: 'fee-tiers',
    columns: w.columns,
    none: w.none,
    tools: needs(
      actions(
        action(w.edit, () => prepare(edit)),
        remove,
      ),
      'setCommission',
    ),
    /** @returns {Promise<{ items: Values[], note: string }>} */
    async load() {
      const { asset, tiers, symbols } = await read('fee-tiers');
      remove.hidden = !asset;
      return {
        items: tiers.map((/** @type {Values} */ tier) => ({ ...tier, asset })),
        note: asset ? w.applies(symbols) : '',
      };
    },
    cells: (one) => [w.name(one.tier), `≥ ${number(one.volume)} ${one.asset}`, rate(one.maker), rate(one.taker)],
  });
}

/**
 * A customer's tier and volume.
 * @param {string} account
 */
export const standing = (account) =>
  card({
    title: w.standing,
    name: 'fee-tier',
    load: () => read(`accounts/${account}/fee-tier`),
    show: ({ asset, tier, volume, volumeToday, tierTomorrow, ownRates }) => [
      asset
        ? facts([
            [w.standing, w.name(tier)],
            [w.volume, `${number(volume)} ${asset}`],
            [w.today, `${number(volumeToday)} ${asset}`],
            [w.tomorrow, w.name(tierTomorrow)],
            ownRates.length > 0 && [w.ownRates, ownRates.join(', ')],
          ])
        : el('p', { class: 'soft' }, w.none),
    ],
  });
