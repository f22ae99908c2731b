// transfer: the panel in which money comes and goes: withdraw, deposit, and the addresses.
// Not here: its three parts.

import { el, say } from '../core/dom.js';
import { money } from '../market/money.js';
import { store } from '../market/state.js';
import { account } from '../text/account.js';
import { words } from '../text/en.js';
import { deposit } from './deposit.js';
import { payees } from './payees.js';
import { withdraw } from './withdraw.js';

const w = account.transfer;
const NAMES = /** @type {const} */ (['withdraw', 'deposit', 'payees']);

/** @typedef {typeof NAMES[number]} Name */

export function transfer() {
  const parts = { withdraw: withdraw(), deposit: deposit(), payees: payees() };
  /** @type {Name} */
  let shown = 'withdraw';
  const tabs = NAMES.map((name) => el('button', { role: 'tab', onclick: () => turn(name) }, w.tabs[name]));
  const closed = el('p', { class: 'transfer-form soft' });
  const head = el('div', { class: 'head tabs', role: 'tablist', 'aria-label': w.name }, ...tabs);
  const element = el(
    'section',
    { class: 'panel transfer', 'aria-label': w.name },
    head,
    closed,
    ...NAMES.map((name) => parts[name].element),
  );

  /** @param {Name} name @param {string} [asset] */
  function turn(name, asset = '') {
    shown = name;
    const isPerson = store.state.session?.kind === 'person';
    const { networks } = money.state;
    say(closed, !isPerson ? w.byName : networks ? w.byHand : words.loading);
    const isOpen = isPerson && !!networks?.length;
    closed.hidden = isOpen;
    head.hidden = !isOpen;
    NAMES.forEach((one, i) => {
      parts[one].element.hidden = !isOpen || one !== name;
      tabs[i].setAttribute('aria-selected', String(one === name));
    });
    if (isOpen) parts[name].show(asset);
  }
  money.on(['terms'], () => turn(shown));

  return {
    element,
    /** @param {Name} name @param {string} asset */
    open(name, asset) {
      turn(name, asset);
      element.scrollIntoView({ block: 'nearest', behavior: 'smooth' });
    },
  };
}
