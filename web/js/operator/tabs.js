// tabs: shows one of several parts of a page, and reads only that one.

import { el } from '../core/dom.js';
import { can, needs } from './access.js';

/**
 * @param {string} address the page's address, to which the chosen tab's name is added
 * @param {string | undefined} wanted the name of the tab to show first
 * @param {{ name: string, label: string, part: import('./list.js').Part, privilege?: string }[]} all
 * @returns {Required<import('./list.js').Part>}
 */
export function tabs(address, wanted, all) {
  let shown = all.find(({ name, privilege }) => name === wanted && (!privilege || can(privilege))) ?? all[0];
  const refresh = async () => shown.part.refresh?.();
  const panel = el('div', { role: 'tabpanel' });
  const buttons = all.map((tab) => {
    const button = el('button', { role: 'tab', onclick: () => choose(tab) }, tab.label);
    return tab.privilege ? needs(button, tab.privilege) : button;
  });

  function paint() {
    buttons.forEach((button, at) => button.setAttribute('aria-selected', String(all[at] === shown)));
    panel.setAttribute('aria-label', shown.label);
    panel.replaceChildren(shown.part.element);
  }

  /** @param {typeof shown} tab */
  function choose(tab) {
    shown = tab;
    // A new address would build the page again, and hide personal data that the operator has revealed.
    history.replaceState(null, '', `${address}/${tab.name}`);
    paint();
    void refresh();
  }

  paint();
  const head = el('div', { class: 'tabs', role: 'tablist' }, ...buttons);
  return { element: el('div', { class: 'page' }, head, panel), refresh };
}
