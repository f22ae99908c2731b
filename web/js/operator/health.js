// health: one sentence that says how things are, and one that says what it means.
//
// Invariant: what is worst comes first.
// Not here: elements.

import { clock } from '../core/time.js';
import { words } from '../text/operator.js';

/** @typedef {import('./state.js').Member} Member */
/** @typedef {import('./state.js').Nodes} Nodes */

/** Microseconds of silence after which a node counts as gone. */
const SILENCE = 4_000_000;
const SPACE = 1 << 30;

/**
 * Whether a node is there.
 * @param {Member} node @param {number} time
 */
export const answers = (node, time) => node.connected && node.lastSeen !== null && time - node.lastSeen < SILENCE;

/**
 * The nodes whose zone takes the majority with it, though the exchange has one to spare.
 * @param {Member[]} voters @param {number} needed
 */
function tooClose(voters, needed) {
  /** @param {Member} node */
  const zone = (node) => node.zone?.toLowerCase();
  return voters
    .map((node) => voters.filter((other) => zone(node) && zone(other) === zone(node)))
    .find((one) => one.length > 1 && voters.length - one.length < needed);
}

/**
 * @param {Nodes} nodes
 * @returns {{ tone: 'good' | 'poor' | 'bad', title: string, text: string }}
 */
export function healthOf({ nodes, time, needed, agreement }) {
  const say = words.health;
  const voters = nodes.filter((node) => node.standing === 'voter');
  const here = voters.filter((node) => answers(node, time));
  const gone = voters.filter((node) => !here.includes(node));
  const spare = here.length - needed;
  if (spare < 0) {
    const names = gone.map((node) => node.id);
    return { tone: 'bad', title: say.still, text: say.stillText(here.length, voters.length, needed, names) };
  }
  const different = agreement?.different ?? [];
  if (different.length) return { tone: 'bad', title: say.different(different), text: say.differentText };
  if (gone.length) {
    const since = Math.max(...gone.map((node) => node.lastSeen ?? 0));
    const title = say.gone(
      gone.map((node) => node.id),
      since ? clock(since / 1000) : '',
    );
    return { tone: 'poor', title, text: say.goneText(spare) };
  }
  const idle = here.find((node) => !node.ready);
  if (idle) return { tone: 'poor', title: say.idle(idle.id, idle.reason ?? ''), text: say.goneText(spare) };
  const full = here.find((node) => (node.freeBytes ?? SPACE) < SPACE);
  if (full) return { tone: 'poor', title: say.full(full.id, full.freeBytes ?? 0), text: say.fullText };
  const close = spare > 0 ? tooClose(voters, needed) : undefined;
  if (close) {
    const title = say.together(
      close.map((node) => String(node.id)),
      close[0].zone ?? '',
    );
    return { tone: 'poor', title, text: say.togetherText };
  }
  const isEqual = voters.every((node) => agreement?.equal.includes(node.id));
  return { tone: 'good', title: say.well, text: say.wellText(here.length, isEqual, spare) };
}
