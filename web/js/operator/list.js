// list: a table that reads its rows from the admin API, one page at a time.
//
// Invariants: a row whose data is unchanged keeps its elements, so focus and selection survive a refresh; only the
// response to the latest request is shown.
// Not here: tables that show the shared state (parts).

import { el, rows, say } from '../core/dom.js';
import { words } from '../text/operator.js';
import { Refused, read, sentence } from './api.js';
import { alignDecimals, fitTables, frame, tableRow } from './parts.js';

/** The number of rows per page. */
export const PAGE = 25;

/**
 * @typedef {{ element: HTMLElement, refresh?: () => Promise<unknown> }} Part a piece of a page
 * @typedef {Required<Part> & { restart: () => Promise<void> }} Table `restart` returns to the first page
 * @typedef {import('../core/dom.js').Child} Child
 */

/** @param {Refused} error */
const isOutage = ({ status }) => status === 0 || status >= 500;

/**
 * Returns the `load` function of a list that the admin API pages by offset.
 * @param {string} path @param {string} name the list's key in the response @param {import('./api.js').Query} [query]
 * @param {string} [truncated] the note to show if the response says that it is incomplete
 * @returns {(offset: number | undefined) => Promise<{ items: any[], next: unknown, note?: string }>}
 */
export const byOffset = (path, name, query, truncated) => async (offset) => {
  const page = await read(path, { limit: PAGE, ...query, offset });
  return { items: page[name], next: page.next, note: page.truncated ? truncated : undefined };
};

/**
 * `load` receives the `next` of the previous page, and a function that says whether its result is still wanted.
 * @template Item
 * @param {{ title: string, name: string, columns: string[], none: string, tools?: Node,
 *   load: (cursor: any, isWanted: () => boolean) => Promise<{ items: Item[], next?: unknown, note?: string }>,
 *   cells: (item: Item) => Child[] }} table
 * @returns {Table}
 */
export function list({ title, name, columns, none, tools, load, cells }) {
  const { element, body, note } = frame(title, name, columns, tools);
  /**
   * The cursor of each page up to the current one.
   * @type {unknown[]}
   */
  let cursors = [undefined];
  /** @type {unknown} */
  let next;
  let [latest, running] = [0, 0];
  /** @param {unknown[]} pages */
  const turn = (pages) => ((cursors = pages), (next = undefined), fetchPage());
  const earlier = el('button', { class: 'link', onclick: () => turn(cursors.slice(0, -1)) }, words.pager.previous);
  const later = el('button', { class: 'link', onclick: () => turn([...cursors, next]) }, words.pager.next);
  const place = el('span', { class: 'soft' });
  const pager = el('div', { class: 'pager', hidden: true }, place, earlier, later);
  element.append(pager);
  say(note, words.loading);

  /** @param {Item[]} items @param {string} remark */
  function show(items, remark) {
    const seen = new Map();
    // Equal rows are numbered, because keys must differ.
    const keyed = items.map((item) => {
      const key = JSON.stringify(item);
      seen.set(key, (seen.get(key) ?? 0) + 1);
      return { item, key: `${seen.get(key)}${key}` };
    });
    rows(
      body,
      keyed,
      ({ key }) => key,
      ({ item }) => tableRow(columns, cells(item)),
    );
    say(note, remark || (items.length ? '' : none));
    note.hidden = !note.textContent;
    element.classList.toggle('empty', items.length === 0);
    alignDecimals(body);
    fitTables();
  }

  /** @returns {Promise<void>} */
  async function fetchPage() {
    const mine = (latest += 1);
    running += 1;
    earlier.disabled = cursors.length === 1;
    later.disabled = (next ?? null) === null;
    try {
      const page = await load(cursors.at(-1), () => mine === latest);
      if (mine !== latest) return;
      // The last row of a later page was just dealt with.
      if (!page.items.length && !page.next && cursors.length > 1) return void (await turn(cursors.slice(0, -1)));
      next = page.next;
      element.classList.remove('stale');
      show(page.items, page.note ?? '');
      later.disabled = (next ?? null) === null;
      pager.hidden = earlier.disabled && later.disabled;
      say(place, words.pager.page(cursors.length));
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
      if (mine !== latest || error.status === 401) return;
      // The rows stay while the cluster is unreachable.
      if (isOutage(error)) element.classList.add('stale');
      if (isOutage(error) && body.firstChild) return;
      show([], sentence(error.message));
      pager.hidden = true;
    } finally {
      running -= 1;
    }
  }

  let isDue = false;
  /** A refresh waits for the request under way, which may be a long search, instead of replacing it. */
  async function refresh() {
    if (running) return void (isDue = true);
    do {
      isDue = false;
      await fetchPage();
    } while (isDue && !running);
  }

  element.classList.add('empty');
  function restart() {
    // The previous result must not pass for the new one.
    show([], words.searching);
    pager.hidden = true;
    return turn([undefined]);
  }
  return { element, refresh, restart };
}

/**
 * A panel of facts that are read from the admin API.
 * @template Data
 * @param {{ title: string, name: string, load: () => Promise<Data>, show: (data: Data) => Node[],
 *   tools?: (data: Data) => Child[] }} card
 * @returns {Part}
 */
export function card({ title, name, load, show, tools }) {
  const body = el('div', { class: 'card-body' }, el('p', { class: 'soft' }, words.loading));
  const actions = el('span', { class: 'actions' });
  const header = el('header', {}, el('h2', {}, title), actions);
  let shown = '';
  const element = el('section', { class: `panel list ${name}`, 'aria-label': title }, header, body);
  return {
    element,
    async refresh() {
      try {
        const data = await load();
        element.classList.remove('stale');
        if (JSON.stringify(data) === shown) return;
        shown = JSON.stringify(data);
        body.replaceChildren(...show(data));
        actions.replaceChildren(...el('span', {}, ...(tools?.(data) ?? [])).childNodes);
      } catch (error) {
        if (!(error instanceof Refused)) throw error;
        element.classList.toggle('stale', isOutage(error));
        if (!shown) body.replaceChildren(el('p', { class: 'soft' }, sentence(error.message)));
      }
    },
  };
}

/**
 * Joins parts into one.
 * @param {string} name the class of the element @param {...(Part | HTMLElement)} parts
 * @returns {Required<Part>}
 */
export function group(name, ...parts) {
  /** @type {Part[]} */
  const all = parts.map((part) => (part instanceof HTMLElement ? { element: part } : part));
  return {
    element: el('div', { class: name }, ...all.map((part) => part.element)),
    refresh: () => Promise.all(all.map((part) => part.element.classList.contains('denied') || part.refresh?.())),
  };
}
