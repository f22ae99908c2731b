// qr: a QR code out of the rows that the exchange sends, and a button that copies what it says.
// Not here: making the rows.

import { drawing } from '../core/shape.js';
import { el, say } from '../core/dom.js';
import { account } from '../text/account.js';

/** What stands around a code, in squares. */
const BORDER = 4;

/** @param {string[]} dark rows of "1" and "0" @param {string} name for who does not see it */
export function qr(dark, name) {
  const size = dark.length + 2 * BORDER;
  const { element, paths } = drawing(`0 0 ${size} ${size}`, '');
  element.setAttribute('class', 'qr');
  element.removeAttribute('aria-hidden');
  element.setAttribute('role', 'img');
  element.setAttribute('aria-label', name);
  const moves = dark.flatMap((row, y) =>
    [...row].map((one, x) => (one === '1' ? `M${x + BORDER} ${y + BORDER}h1v1h-1z` : '')),
  );
  paths[0].setAttribute('d', moves.join(''));
  return element;
}

/** @param {() => string} text */
export function copyButton(text) {
  const w = account.security;
  const button = el(
    'button',
    {
      type: 'button',
      class: 'link',
      onclick: async () => {
        await navigator.clipboard.writeText(text());
        say(button, w.copied);
        setTimeout(() => say(button, w.copy), 2000);
      },
    },
    w.copy,
  );
  return button;
}
