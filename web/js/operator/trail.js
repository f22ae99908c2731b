// trail: the audit log, with its search, filters and exports.
// Not here: the wording of a record (text/operator-trail).

import { download } from '../core/csv.js';
import { el } from '../core/dom.js';
import { midnight } from '../core/time.js';
import { desk } from '../text/operator-desk.js';
import { actionsNamed, describe } from '../text/operator-trail.js';
import { words } from '../text/operator.js';
import { read, readAnswer } from './api.js';
import { prepare, tell } from './forms.js';
import { list } from './list.js';
import { button, choice, customer, field, filters, harmless, untrusted, when } from './parts.js';
import { store } from './state.js';

const w = desk.audit;

/**
 * @typedef {{ number: number, time: number, actor: string, who: string | null, action: string,
 *   subject: string | null, customer: string | null, details: string }} AuditRecord
 * @typedef {import('./api.js').Query} Query
 */

/** @param {AuditRecord} record */
function whoDid({ actor, who, action, subject }) {
  // A login is recorded by the node that checked it.
  const name = who ?? (actor === 'node' && action === 'session.open' ? subject : null);
  return name ?? words.audit.actors[actor] ?? actor;
}

/**
 * Shortens hashes, which would fill the row. The tooltip and the exports have them in full.
 * @param {AuditRecord} record
 */
function sentenceOf({ action, details }) {
  const { sentence, rest } = describe(action, details, { markets: store.state.markets });
  const title = rest.map(({ label, value }) => `${label}: ${value}`).join(' · ');
  const short = title.replace(/\b([\w-]{14})[\w-]{18,}/g, '$1…');
  return el('span', {}, untrusted(sentence), title && el('small', { title }, untrusted(short)));
}

/**
 * Reads up to `limit` matching records. The node examines a bounded number per request, so this may take several.
 * @param {Query} query @param {number | undefined} before @param {number} limit @param {() => boolean} goesOn
 */
async function search(query, before, limit, goesOn) {
  /** @type {AuditRecord[]} */
  const items = [];
  /** @type {number | null | undefined} */
  let next = before;
  do {
    /** @type {any} */
    const page = await read('audit/search', { ...query, before: next, limit: Math.min(500, limit - items.length) });
    items.push(...page.records);
    next = page.next;
  } while (next !== null && items.length < limit && goesOn());
  return { items, next };
}

/**
 * A table of audit records.
 * @param {string} title @param {() => Query} query @param {number} limit @param {Node} [tools]
 */
export function records(title, query, limit, tools) {
  return list({
    title,
    name: 'audit',
    columns: words.audit.columns,
    none: words.audit.none,
    tools,
    async load(before, isWanted) {
      // Without filter controls the table is refreshed often, so it must not search the whole log.
      const page = await search(query(), before, limit, () => tools !== undefined && isWanted());
      return { ...page, note: page.next && !page.items.length ? w.older : '' };
    },
    cells: (record) => [
      when(record.time),
      whoDid(record),
      sentenceOf(record),
      record.customer ? customer(record.customer) : (record.subject ?? words.none),
      record.number.toLocaleString('en'),
    ],
  });
}

export const recentActivity = () => records(words.audit.title, () => ({ operators: 'yes' }), 8);

/** @param {string} extension */
const fileName = (extension) => `audit-${new Date().toISOString().slice(0, 10)}.${extension}`;

/** @param {Query} query */
async function exportTable(query) {
  const { items, next } = await search(query, undefined, w.exportMax, () => true);
  if (next !== null) return tell(w.tooMany);
  const lines = items.reverse().map((one) => {
    const time = new Date(one.time / 1000).toISOString();
    const { sentence } = describe(one.action, one.details, { markets: store.state.markets });
    // Spreadsheets in many countries also split a line at semicolons, which customers can put in an address or tag.
    const texts = [one.details, harmless(sentence)].map((text) => text.replace(/;(?=["\s]*[=+\-@])/g, ";'"));
    return [String(one.number), time, whoDid(one), one.action, one.subject ?? '', ...texts];
  });
  download(fileName('csv'), [w.exportColumns, ...lines]);
  tell(w.exported(lines.length));
}

/** Saves the whole log in the format that `exctl audit verify` checks. */
async function exportChain() {
  const pages = [];
  let count = 0;
  for (let after = 0; ; ) {
    const { text: page } = await readAnswer('audit', { after, limit: 1000 });
    const lines = page.split('\n').filter(Boolean);
    if (!lines.length) break;
    pages.push(new Blob([page]));
    count += lines.length;
    after = JSON.parse(lines[lines.length - 1]).number;
  }
  const href = URL.createObjectURL(new Blob(pages, { type: 'application/jsonl' }));
  el('a', { href, download: fileName('jsonl') }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
  tell(w.exported(count));
}

/** @param {string} label @param {() => Promise<void>} run */
function exporter(label, run) {
  const element = button(label, async () => {
    element.disabled = true;
    tell(w.exporting);
    await prepare(run).finally(() => (element.disabled = false));
  });
  return element;
}

export function auditLog() {
  const text = field(w.search, { type: 'search' });
  const user = field(w.user, { placeholder: w.userHint });
  const kind = choice(w.kind, w.kinds);
  const [from, until] = [w.from, w.until].map((name) => field(name, { type: 'date' }));
  /** @type {Query} */
  let query = {};
  function apply() {
    const q = text.input.value.trim();
    query = {
      q,
      // The log holds "person.state" where the table shows "Locked the login".
      orAction: actionsNamed(q).join(','),
      user: user.input.value.trim(),
      action: kind.select.value,
      from: from.input.value ? midnight(from.input.value) * 1000 : undefined,
      until: until.input.value ? midnight(until.input.value, 1) * 1000 : undefined,
    };
    return table.restart();
  }
  for (const input of [kind.select, from.input, until.input]) input.addEventListener('change', apply);
  const controls = [text, user, kind, from, until].map((one) => one.element);
  const exports = el(
    'span',
    { class: 'actions' },
    exporter(desk.exportCSV, () => (void apply(), exportTable(query))),
    exporter(w.exportChain, exportChain),
  );
  const table = records(words.audit.all, () => query, 50, exports);
  table.element.firstChild?.after(filters(apply, ...controls, el('button', { class: 'button' }, desk.customers.go)));
  // A filter can make the node read the whole log, so only the unfiltered table follows new records.
  const isFiltered = () => Object.values(query).some(Boolean);
  return { element: table.element, refresh: async () => isFiltered() || table.refresh() };
}
