// access: hides the buttons and panels that the operator's roles do not allow.
//
// The node enforces every permission itself, so everything is shown while the privileges are unknown.
// Not here: who holds a privilege (docs/reference/permissions.md).

import { store } from './state.js';

/**
 * Returns whether the operator holds one of the privileges.
 * @param {...string} privileges
 */
export const can = (...privileges) => store.state.privileges?.some((one) => privileges.includes(one)) ?? true;

/** @param {HTMLElement} element */
const check = (element) => element.classList.toggle('denied', !can(...(element.dataset.needs ?? '').split(' ')));

/**
 * Shows an element, or a part of a page, only to holders of one of the privileges.
 * @template {HTMLElement | { element: HTMLElement }} Shown
 * @param {Shown} shown @param {...string} privileges
 */
export function needs(shown, ...privileges) {
  const element = shown instanceof HTMLElement ? shown : shown.element;
  element.dataset.needs = privileges.join(' ');
  check(element);
  return shown;
}

/** Applies the current privileges to everything on the screen. */
export function applyPrivileges() {
  for (const element of document.querySelectorAll('[data-needs]')) check(/** @type {HTMLElement} */ (element));
}
store.watch('access', applyPrivileges);
