// transfer: the panel in which money comes and goes: withdraw, deposit, and the addresses.
// Not here: its three parts.

import { el, say } from '../core/dom.js';
import { money } from '../market/money.js';
import { store } from '../market/state.js';
import { t } from '../text/more.js';
import { deposit } from './deposit.js';
import { payees } from './payees.js';
import { withdraw } from './withdraw.js';

const NAMES = /** @type {const} */ (['withdraw', 'deposit', 'payees']);

/** @typedef {typeof NAMES[number]} Name */

export function transfer() {
  const form = withdraw();
  const book = payees((number, asset, amount) => {
    if (!amount) return;
    turn('withdraw');
    form.fill(number, asset, amount);
  });
  const parts = { withdraw: form, deposit: deposit(), payees: book };
  /** @type {Name} */
  let shown = 'withdraw';
  const tabs = NAMES.map((name) => el('button', { role: 'tab', onclick: () => turn(name) }, t(`transferTab.${name}`)));
  const closed = el('p', { class: 'transfer-form soft' });
  const head = el('div', { class: 'head tabs', role: 'tablist', 'aria-label': t('transfer.name') }, ...tabs);
  const element = el(
    'section',
    { class: 'panel transfer', 'aria-label': t('transfer.name') },
    head,
    closed,
    ...NAMES.map((name) => parts[name].element),
  );

  /** @param {Name} name @param {string} [asset] */
  function turn(name, asset = '') {
    shown = name;
    const isPerson = store.state.session?.kind === 'person';
    const { networks } = money.state;
    say(closed, !isPerson ? t('transfer.needsLogin') : networks ? t('transfer.manual') : t('common.loading'));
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
