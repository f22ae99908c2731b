// settings: networks, withdrawal limits, order limits, features and the user policy.
// Not here: the settings of one market (markets).

import { el } from '../core/dom.js';
import { desk } from '../text/operator-desk.js';
import { words } from '../text/operator.js';
import { needs } from './access.js';
import { read, write } from './api.js';
import { confirm, prepare, shown } from './forms.js';
import { PAGE, byOffset, card, group, list } from './list.js';
import { assetOptions } from './markets.js';
import { action, actions, badge, button, facts, number } from './parts.js';

const w = desk.settings;
const n = words.networks;

/** @typedef {import('./forms.js').Spec} Spec @typedef {import('./forms.js').Values} Values */

/** @param {Values} one @param {'deposits' | 'withdrawals'} way */
function toggle(one, way) {
  const isOpen = one[way];
  const title = n.ask(isOpen, n.ways[way], `${one.asset}, ${one.network}`);
  // The API wants a single confirmation stated when a network opens. The row shows it, and the form has required it.
  const stated = !one.deposits && !one.withdrawals && one.confirmations === 1 ? { confirmations: 1 } : {};
  const link = action(isOpen ? n.close : n.open, () =>
    confirm({
      title,
      text: isOpen ? n.closeText : n.openText,
      yes: isOpen ? n.close : n.open,
      isBad: isOpen,
      change: () => write('networks', { asset: one.asset, network: one.network, [way]: !isOpen, ...stated }),
    }),
  );
  link.setAttribute('aria-label', title);
  return actions(isOpen ? el('span', { class: 'buy' }, n.isOpen) : badge(n.closed), needs(link, 'configureNetworks'));
}

/**
 * Returns the fields of a table of labels, with their current values.
 * @param {Omit<Spec, 'value'>[]} specs @param {Values} values @returns {Spec[]}
 */
const filled = (specs, values) => specs.map((spec) => ({ ...spec, value: values[spec.name] }));

/** @param {Values} one @returns {Spec[]} */
const terms = (one) =>
  filled(w.network, one).map((spec) => (spec.kind === 'amount' ? { ...spec, unit: one.asset } : spec));

/** @param {Values} one */
function editNetwork(one) {
  confirm({
    title: `${desk.edit}: ${one.asset}, ${one.network}`,
    text: w.networkText,
    fields: terms(one),
    review: 'changes',
    yes: desk.save,
    change: (_, changed) => write('networks', { asset: one.asset, network: one.network, ...changed }),
  });
}

async function addNetwork() {
  const [options, { networks }] = await Promise.all([assetOptions(), read('networks')]);
  confirm({
    title: w.addNetwork,
    text: w.addNetworkText,
    fields: [
      { name: 'asset', label: n.columns[0], options },
      { name: 'network', label: n.columns[1], kind: 'name' },
      ...terms({}).map((spec) => ({ ...spec, unitFrom: 'asset', isOptional: spec.name !== 'confirmations' })),
    ],
    review: 'all',
    effect: ({ asset, network }) =>
      networks.some((/** @type {Values} */ one) => one.asset === asset && one.network === network) ? w.replaces : '',
    yes: w.addNetwork,
    change: (values) => write('networks', { ...values, deposits: false, withdrawals: false }),
  });
}

export function networks() {
  return list({
    title: n.title,
    name: 'networks',
    columns: [...n.columns, `${n.ways.deposits}>`, `${n.ways.withdrawals}>`, ' >'],
    none: n.none,
    tools: needs(
      button(w.addNetwork, () => prepare(addNetwork)),
      'configureNetworks',
    ),
    load: byOffset('networks', 'networks'),
    cells: (one) => [
      el('strong', {}, one.asset),
      one.network,
      ...[one.fee, one.aloneMax, one.oneMax].map(number),
      String(one.confirmations),
      toggle(one, 'deposits'),
      toggle(one, 'withdrawals'),
      needs(
        action(desk.edit, () => editNetwork(one)),
        'configureNetworks',
      ),
    ],
  });
}

const LEVELS = [0, 1, 2, 3];

/** @param {string} asset @param {string[]} amounts by verification level */
function editAllowances(asset, amounts) {
  const name = (/** @type {number} */ level) => `levels[${level}].amount`;
  confirm({
    title: `${w.allowances}: ${asset}`,
    text: w.allowanceText,
    fields: amounts.map((value, at) => ({ name: name(at), label: w.level(at), kind: 'amount', unit: asset, value })),
    review: 'changes',
    yes: desk.save,
    change: (values) =>
      write('allowances', { asset, levels: LEVELS.map((level) => ({ level, amount: values[name(level)] })) }),
  });
}

export function allowances() {
  return list({
    title: w.allowances,
    name: 'allowances',
    columns: [n.columns[0], ...LEVELS.map((level) => `${w.level(level)}>`), ' >'],
    none: desk.markets.noAssets,
    async load(offset) {
      const pages = ['assets', 'allowances'].map((path) => read(path, { offset, limit: PAGE }));
      const [{ assets, next }, { allowances }] = await Promise.all(pages);
      /** @param {string} asset @param {number} level @returns {string} */
      const amount = (asset, level) =>
        allowances.find((/** @type {Values} */ one) => one.asset === asset && one.level === level)?.amount ?? '0';
      /** @type {string[]} */
      const names = assets.map((/** @type {Values} */ one) => one.name);
      return { items: names.map((asset) => ({ asset, amounts: LEVELS.map((at) => amount(asset, at)) })), next };
    },
    cells: ({ asset, amounts }) => [
      el('strong', {}, asset),
      ...amounts.map(number),
      needs(
        action(desk.edit, () => editAllowances(asset, amounts)),
        'configureNetworks',
      ),
    ],
  });
}

/**
 * A panel that shows a group of settings and edits them.
 * @param {{ title: string, text: string, effect?: (values: Values) => string }} texts
 * @param {string} name @param {string} privilege
 * @param {() => Promise<Spec[]>} load
 * @param {(values: Values, changed: Values) => Promise<unknown>} change
 */
function editable({ title, text, effect }, name, privilege, load, change) {
  return card({
    title,
    name,
    load,
    show: (fields) => [facts(fields.map((one) => [one.label, shown(one, one.value)]))],
    tools: (fields) => [
      needs(
        action(desk.edit, () => confirm({ title, text, fields, review: 'changes', effect, yes: desk.save, change })),
        privilege,
      ),
    ],
  });
}

export function rules() {
  const policy = editable(
    { ...w.policy, effect: ({ others, requiresPeople }) => (others && !requiresPeople ? w.policy.bypass : '') },
    'policy',
    'setPolicy',
    async () => filled(w.policy.fields, await read('policy')),
    (_, changed) => write('policy', changed),
  );
  const limits = editable(
    w.limits,
    'limits',
    'configureMarkets',
    async () => filled(w.limits.fields, (await read('settings')).limits),
    (values) => write('limits', values),
  );
  const features = editable(
    w.features,
    'features',
    'haltMarkets',
    async () => {
      const { served, refused } = await read('settings');
      const known = Object.keys(w.features.names);
      return [...served, ...refused]
        .sort((a, b) => known.indexOf(a) - known.indexOf(b))
        .map((name) => ({ name, label: w.features.names[name] ?? name, kind: 'flag', value: served.includes(name) }));
    },
    (values) => write('features', { refused: Object.keys(values).filter((name) => !values[name]) }),
  );
  return group('pair', group('page', policy, limits), features);
}
