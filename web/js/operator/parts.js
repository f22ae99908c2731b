// parts: the elements that the console's panels are made of.
// Not here: dialogs (forms), paged tables (list).

import { text, units } from '../core/decimal.js';
import { el, rows, say } from '../core/dom.js';
import { castle } from '../core/shape.js';
import { recent } from '../core/time.js';
import { words } from '../text/operator.js';
import { offeredMarkets, store } from './state.js';

/** @typedef {import('../core/dom.js').Child} Child */

/**
 * An empty panel with a table. A column whose name ends with `>` is aligned right, and one that ends with `*` wraps.
 * @param {string} title @param {string} name @param {string[]} columns @param {Node} [tools]
 */
export function frame(title, name, columns, tools) {
  const body = el('tbody');
  const note = el('p', { class: 'panel-none soft' });
  const head = el('tr', {}, ...columns.map(headCell));
  const element = el(
    'section',
    { class: `panel list ${name}`, 'aria-label': title },
    el('header', {}, el('h2', {}, title), tools),
    el(
      'div',
      { class: 'list-scroll', tabindex: 0, role: 'group', 'aria-label': title },
      el('table', {}, el('thead', {}, head), body),
    ),
    note,
  );
  return { element, body, note };
}

/** @param {string} [column] */
const styleOf = (column = '') =>
  column === ' >' ? 'number last' : column.endsWith('>') ? 'number' : column.endsWith('*') ? 'wraps' : '';

/** @param {string} [column] */
const labelOf = (column = '') => column.replace(/[>*]$/, '').trim();

/** @param {string} name */
const headCell = (name) =>
  name === ' >'
    ? el('td', { class: 'last' })
    : el('th', { scope: 'col', class: name.endsWith('>') ? 'number' : '' }, labelOf(name));

/** @param {string[]} columns @param {Child[]} cells */
export const tableRow = (columns, cells) =>
  el(
    'tr',
    {},
    ...cells.map((cell, at) => el('td', { class: styleOf(columns[at]), 'data-label': labelOf(columns[at]) }, cell)),
  );

/**
 * A panel with a table whose rows do not change.
 * @param {string} title @param {string[]} columns @param {Child[][]} lines @param {string} [remark]
 */
export function fixedTable(title, columns, lines, remark = '') {
  const { element, body, note } = frame(title, 'fixed', columns);
  body.append(...lines.map((cells) => tableRow(columns, cells)));
  say(note, remark);
  note.hidden = !remark;
  return element;
}

/**
 * The width that each stacked table needs to show its columns side by side.
 * @type {WeakMap<Element, number>}
 */
const needed = new WeakMap();

/**
 * Pads the plain numbers of each column, so that their decimal points line up.
 * @param {Element} body
 */
export function alignDecimals(body) {
  /** @type {Map<number, { cell: HTMLElement, tail: number }[]>} */
  const columns = new Map();
  for (const cell of body.querySelectorAll('td')) {
    const [match, tail = ''] = /^−?[\d,]+(\.\d+)?$/.exec(cell.textContent ?? '') ?? [];
    if (!match || !cell.classList.contains('number')) continue;
    // A point is about half as wide as a digit.
    const entry = { cell, tail: Math.max(0, tail.length - 0.5) };
    columns.set(cell.cellIndex, [...(columns.get(cell.cellIndex) ?? []), entry]);
  }
  for (const cells of columns.values()) {
    const longest = Math.max(...cells.map(({ tail }) => tail));
    for (const { cell, tail } of cells) cell.style.setProperty('--pad', `${longest - tail}ch`);
  }
}

/** Stacks the cells of every table that is too wide, because a number cut off at the edge reads as another number. */
export function fitTables() {
  for (const box of document.querySelectorAll('.list-scroll')) {
    if (box.clientWidth >= (needed.get(box) ?? 0)) box.classList.remove('stacked');
    if (box.classList.contains('stacked') || box.scrollWidth <= box.clientWidth) continue;
    needed.set(box, box.scrollWidth);
    box.classList.add('stacked');
  }
}
addEventListener('resize', fitTables);

/**
 * A panel with a table that shows a list in the shared state.
 * @template Item
 * @param {{ title: string, name: string, columns: string[], topics: string[], none?: string,
 *   key: (item: Item) => string, items: () => Item[],
 *   make: (item: Item) => { cells: (Node | string)[], update?: (item: Item) => void }, tools?: Node }} table
 */
export function panel({ title, name, columns, topics, none = '', key, items, make, tools }) {
  const side = el('span', { class: 'soft' });
  const { element, body, note } = frame(title, name, columns, tools ?? side);
  store.on([...topics, 'reasons'], () => {
    const list = items();
    rows(body, list, key, (item) => {
      const row = make(item);
      return Object.assign(tableRow(columns, row.cells), { update: row.update });
    });
    const reason = store.state.reasons[name];
    say(note, reason ?? (store.state.loaded.has(name) ? none : words.loading));
    note.hidden = list.length > 0 && !reason;
    element.classList.toggle('empty', list.length === 0);
    fitTables();
  });
  return { element, side };
}

/**
 * Texts that a row changes.
 * @param {number} count
 */
export const texts = (count) => Array.from({ length: count }, () => el('span'));

/**
 * A field with its name.
 * @param {string} name @param {Record<string, unknown>} [properties]
 */
export function field(name, properties = {}) {
  const input = el('input', { autocomplete: 'off', spellcheck: 'false', ...properties });
  const box = el('span', { class: 'box' }, input);
  return { element: el('label', { class: 'field' }, el('span', { class: 'name' }, name), box), input };
}

/**
 * A choice of a few, with its name.
 * @param {string} name @param {Record<string, string>} options texts by their values
 */
export function choice(name, options) {
  const entries = Object.entries(options).map(([value, text]) => el('option', { value }, text));
  const select = el('select', { 'aria-label': name }, ...entries);
  const box = el('span', { class: 'box' }, select);
  return { element: el('label', { class: 'field' }, el('span', { class: 'name' }, name), box), select };
}

/**
 * A choice of the markets, which follows the list of markets.
 * @param {() => unknown} onchange @param {string} [all] the text of an entry that selects every market
 */
export function marketChoice(onchange, all) {
  const made = choice(words.orders.market, {});
  made.select.addEventListener('change', onchange);
  const fill = () => {
    const names = [...(all ? [''] : []), ...offeredMarkets().map((market) => market.name)];
    const chosen = made.select.value;
    rows(made.select, names, String, (value) => el('option', { value }, value ? marketName(value) : all));
    // A halt changes the order, and moving an option can change the selection.
    made.select.value = chosen || names[0];
  };
  return { ...made, fill };
}

/**
 * A form of filters above a table.
 * @param {() => unknown} apply @param {...Child} children
 */
export const filters = (apply, ...children) =>
  el(
    'form',
    { class: 'filter', onsubmit: (/** @type {Event} */ event) => (event.preventDefault(), void apply()) },
    ...children,
  );

/**
 * A button that looks like a link.
 * @param {string} label @param {() => unknown} onclick @param {boolean} [isBad]
 */
export const action = (label, onclick, isBad = false) =>
  el('button', { class: isBad ? 'link danger' : 'link', type: 'button', onclick }, label);

/** @param {string} label @param {() => unknown} onclick @param {string} [style] */
export const button = (label, onclick, style = 'quiet') =>
  el('button', { class: `button ${style}`, type: 'button', onclick }, label);

/** @param {...Child} children */
export const actions = (...children) => el('span', { class: 'actions' }, ...children);

/**
 * Names and their values.
 * @param {([string, Child] | false | '' | null | undefined)[]} lines
 */
export const facts = (lines) =>
  el(
    'dl',
    { class: 'facts' },
    ...lines.flatMap((line) => (line ? [el('dt', { class: 'soft' }, line[0]), el('dd', {}, line[1])] : [])),
  );

/** @param {string} label @param {boolean} [needsAttention] */
export const badge = (label, needsAttention = true) => el('span', { class: needsAttention ? 'badge' : '' }, label);

/**
 * A link to a customer's page. The fee and custody accounts have none.
 * @param {string} account @param {number} [id]
 */
export const customer = (account, id = Infinity) =>
  id < 1000 ? account || words.none : el('a', { href: `#customers/${encodeURIComponent(account)}` }, account);

/**
 * Returns a market's name as people write it, such as "BTC/USDT".
 * @param {string} symbol
 */
export function marketName(symbol) {
  const market = store.state.markets.find(({ name }) => name === symbol);
  return market ? `${market.base}/${market.quote}` : symbol;
}

/** @param {string} amount as the exchange writes it */
export const number = (amount) => text(units(amount));

/** @param {{ amount: string, asset: string }} one */
export const sum = ({ amount, asset }) => `${number(amount)} ${asset}`;

/** @param {number} microseconds */
export const when = (microseconds) => recent(microseconds / 1000);

/**
 * An address or id in full, which one click selects.
 * @param {string} value
 */
export const whole = (value) => el('code', {}, value);

/**
 * Text that a user wrote. Control characters and direction overrides are spelled out, so that it cannot pose as
 * other text.
 * @param {string} value
 */
export const untrusted = (value) => el('bdi', {}, harmless(value));

/**
 * Spells out the characters that could hide or reorder text.
 * @param {string} value
 */
export function harmless(value) {
  const spelled = (/** @type {string} */ one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return value.replace(/[\p{Cc}\p{Zl}\p{Zp}\u202a-\u202e\u2066-\u2069]/gu, spelled);
}

/**
 * A secret or a link in full, with a button that copies it.
 * @param {string} value
 */
export function copyable(value) {
  const copy = action(words.copy, () => navigator.clipboard.writeText(value).then(() => say(copy, words.copied)));
  // Browsers offer the clipboard only to secure pages.
  return el('p', { class: 'copyable' }, whole(value), navigator.clipboard && copy);
}

/** The exchange's logo. */
export function logo() {
  const place = el('span', { class: 'logo' });
  const own = new URL('../../icon.svg', import.meta.url);
  store.on(['about'], () =>
    place.replaceChildren(store.state.about.hasLogo ? el('img', { src: own, alt: '' }) : castle()),
  );
  return place;
}

/**
 * An address or id without its middle.
 * @param {string} value
 */
export const brief = (value) =>
  el('span', { title: value }, value.length > 24 ? `${value.slice(0, 10)}…${value.slice(-6)}` : value);
