// stale: the warning on every page that the node does not respond, with links to the other nodes.
// Not here: a single panel whose request failed (list).

import { el, mood, say } from '../core/dom.js';
import { clock } from '../core/time.js';
import { words } from '../text/operator.js';
import { store } from './state.js';

const { state } = store;
const w = words.stale;

/** @param {string} address such as "[::1]:7081" */
const split = (address) => /^(.*):(\d+)$/.exec(address)?.slice(1) ?? ['', ''];

/**
 * Returns a link to this page on another node, or else the way to reach it.
 * @param {import('./state.js').Member} node
 */
function wayTo({ id, address, adminAddress = '' }) {
  const [[peer], [host, port]] = [split(address), split(adminAddress)];
  const isLoopback = (/** @type {string} */ name) => /^(127\.|\[::1\]$|localhost$)/.test(name);
  if (!port) return w.node(id);
  // A loopback port can be reached directly only if all nodes run on one machine.
  if (isLoopback(host) && !isLoopback(peer)) return w.tunnel(id, adminAddress, peer);
  const name = isLoopback(peer) ? location.hostname : ['0.0.0.0', '[::]'].includes(host) ? peer : host;
  return el('a', { href: `${location.protocol}//${name}:${port}/${location.hash}` }, w.node(id));
}

/** @param {HTMLElement} main is marked while the warning is shown */
export function staleWarning(main) {
  const [text, ways] = [el('strong'), el('span')];
  const element = el('aside', { class: 'stale-warning', hidden: true }, el('span', { role: 'alert' }, text), ' ', ways);
  let shown = '';
  function paint() {
    element.hidden = !state.silentSince;
    mood(main, { stale: !element.hidden });
    // Unchanged links are kept, so that they keep the focus.
    if (shown === state.silentSince + location.hash) return;
    shown = state.silentSince + location.hash;
    say(text, element.hidden ? '' : w.text(clock(state.silentSince)));
    const others = state.nodes?.nodes.filter((node) => node.id !== state.nodes?.self) ?? [];
    ways.replaceChildren(
      ...others.flatMap((node, at) => [at ? ' or ' : `${w.others} `, wayTo(node)]),
      others.length ? '.' : '',
    );
  }
  store.on(['nodes'], paint);
  addEventListener('hashchange', paint);
  return element;
}
