// overview: how things are: one sentence, the figures, the nodes, and in a demo what a pulled plug costs.
// Not here: the sentence itself (health), the other panels of the overview (main).

import { el, mood, say } from '../core/dom.js';
import { clock, span } from '../core/time.js';
import { short, size, words } from '../text/operator.js';
import { needs } from './access.js';
import { write } from './api.js';
import { confirm } from './forms.js';
import { answers, healthOf } from './health.js';
import { panel, texts } from './parts.js';
import { line } from '../core/shape.js';
import { store } from './state.js';

const { state } = store;
/** The lines of a young node fill their width from so many figures on. */
const POINTS = 12;

export function health() {
  const [title, text] = [el('h1'), el('p', { class: 'soft' })];
  const element = el('section', { class: 'panel health', role: 'status' }, title, text);
  store.on(['nodes'], () => {
    const wording = words.health;
    const { tone, ...said } = state.silentSince
      ? { tone: 'bad', title: wording.silent(clock(state.silentSince)), text: wording.silentText }
      : state.nodes
        ? healthOf(state.nodes)
        : { tone: 'poor', title: wording.asking, text: '' };
    say(title, said.title);
    say(text, said.text);
    mood(element, { good: tone === 'good', poor: tone === 'poor', bad: tone === 'bad' });
  });
  return element;
}

/** @type {[keyof typeof words.figures & keyof import('./state.js').Figures, (value: number) => string][]} */
const FIGURES = [
  ['commands', (value) => value.toLocaleString('en')],
  ['commitTime', short],
  ['syncTime', short],
  ['slowestLag', words.figures.entries],
  ['connections', (value) => value.toLocaleString('en')],
];

export function figures() {
  const element = el('section', { class: 'panel figures', 'aria-label': words.figures.title });
  for (const [name, text] of FIGURES) {
    const [value, curve] = [el('strong', {}, words.none), line()];
    element.append(el('div', {}, el('span', { class: 'soft' }, String(words.figures[name])), value, curve.element));
    store.on(['figures'], () => {
      const values = state.figures.map((one) => one[name]);
      say(value, values.length ? text(values[values.length - 1]) : words.none);
      curve.set(values, Math.max(POINTS, values.length));
    });
  }
  return element;
}

/** @param {import('./state.js').Member} node */
function kill(node) {
  if (!state.nodes) return;
  const { nodes, needed, time, self } = state.nodes;
  // Without this one.
  const spare = nodes.filter((one) => one.standing === 'voter' && answers(one, time)).length - 1 - needed;
  confirm({
    title: words.demo.ask(node.id),
    text: words.demo.askText(Boolean(node.leader), spare) + (node.id === self ? words.demo.own : ''),
    yes: words.demo.kill,
    isBad: true,
    change: () => write('demo/kill', { id: node.id }),
  });
}

export function nodes() {
  const [first, zone, customers, role, ...numbers] = words.nodes.columns;
  const right = numbers.map((name) => `${name}>`);
  const columns = [first, zone, customers, role, ...right, words.nodes.version, `${words.nodes.up}>`];
  const { element, side } = panel({
    title: words.nodes.title,
    name: 'nodes',
    columns: [...columns, ' >'],
    topics: ['nodes'],
    key: (/** @type {import('./state.js').Member} */ node) => String(node.id),
    items: () => state.nodes?.nodes ?? [],
    make() {
      const dot = el('i', { class: 'dot' });
      const cells = texts(columns.length);
      /** @type {import('./state.js').Member | undefined} */
      let shown;
      const button = el('button', { class: 'link danger', onclick: () => shown && kill(shown) }, words.demo.kill);
      return {
        cells: [el('span', { class: 'nodes-name' }, dot, cells[0]), ...cells.slice(1), needs(button, 'operateCluster')],
        update(/** @type {import('./state.js').Member} */ node) {
          shown = node;
          const time = state.nodes?.time ?? 0;
          const isHere = answers(node, time);
          mood(dot, { good: isHere && Boolean(node.ready), bad: !isHere, poor: isHere && !node.ready });
          const present = isHere
            ? [
                (node.behind ?? 0).toLocaleString('en'),
                short(node.syncTime ?? 0),
                short(Math.abs(node.clockOffset ?? 0)),
                size(node.freeBytes ?? 0),
                size(node.residentBytes ?? 0),
              ]
            : numbers.slice(1).map(() => words.none);
          const values = [
            String(node.id),
            node.zone || words.none,
            node.clientAddress ?? node.address,
            roleOf(node, isHere, time),
            node.appliedIndex?.toLocaleString('en') ?? words.none,
            ...present,
            node.version ?? words.none,
            isHere ? span(node.uptimeSeconds ?? 0) : words.none,
          ];
          values.forEach((value, at) => say(cells[at], value));
          mood(cells[3], { sell: !isHere });
          button.hidden = !state.nodes?.demo;
          button.disabled = !isHere;
          button.setAttribute('aria-label', words.demo.killName(node.id));
        },
      };
    },
  });
  store.on(['nodes'], () => {
    const agreement = state.nodes?.agreement;
    const all = (agreement?.equal.length ?? 0) + (agreement?.different.length ?? 0);
    say(side, agreement ? words.nodes.checked(agreement.index, agreement.equal.length, all) : '');
    const isZoned = state.nodes?.nodes.some((node) => node.zone) ?? false;
    mood(element, { old: state.silentSince > 0, zoned: isZoned });
  });
  return element;
}

/** @param {import('./state.js').Member} node @param {boolean} isHere @param {number} time */
function roleOf(node, isHere, time) {
  if (!isHere) return node.lastSeen ? words.nodes.silent((time - node.lastSeen) / 1e6) : words.nodes.never;
  if (node.standing !== 'voter') return words.nodes.learner;
  return node.leader ? words.nodes.leader : words.nodes.follower;
}

/** Orders that a witness placed, and where they are found again; hidden where nobody may kill a node. */
export function demo() {
  const figure = () => ({ name: el('span', { class: 'soft' }), value: el('strong') });
  const [acknowledged, found, lost, gap] = [figure(), figure(), figure(), figure()];
  const text = el('p', { class: 'soft' });
  const counts = el('div', { class: 'demo-counts' });
  for (const one of [acknowledged, found, lost, gap]) counts.append(el('div', {}, one.name, one.value));
  const element = el('section', { class: 'panel demo', hidden: true }, el('h2', {}, words.demo.title), text, counts);
  store.on(['nodes'], () => {
    element.hidden = !state.nodes?.demo;
    mood(counts, { old: state.silentSince > 0 });
    const { acknowledged: all, lost: missing = 0, longestGap = 0, nodes: seen = [] } = state.count;
    say(text, all ? words.demo.text : words.demo.waiting);
    const there = seen.filter((one) => one.there);
    const least = Math.min(all ?? 0, ...there.map((one) => one.found));
    /** @type {[{ name: Element, value: Element }, string, string][]} */
    const shown = [
      [acknowledged, words.demo.acknowledged, (all ?? 0).toLocaleString('en')],
      [found, words.demo.found(there.length), least.toLocaleString('en')],
      [lost, words.demo.lost, missing.toLocaleString('en')],
      [gap, words.demo.gap, longestGap < 1000 ? `${longestGap} ms` : `${(longestGap / 1000).toFixed(1)} s`],
    ];
    for (const [{ name, value }, title, number] of shown) {
      say(name, title);
      say(value, number);
    }
    mood(lost.value, { buy: missing === 0, sell: missing > 0 });
  });
  return element;
}
