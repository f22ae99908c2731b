// slider: a part of the balance, by hand or by one of five buttons, since a bare slider cannot hit a half.
// Not here: which amount that is (views/ticket).

import { el } from '../core/dom.js';
import { t } from '../text/text.js';

const PARTS = [0, 25, 50, 75, 100];

/** @param {(percent: number) => void} onpick */
export function slider(onpick) {
  const input = el('input', {
    type: 'range',
    min: 0,
    max: 100,
    value: 0,
    'aria-label': t('ticket.part'),
    oninput: () => onpick(Number(input.value)),
  });
  const buttons = PARTS.map((part) => el('button', { type: 'button', onclick: () => onpick(part) }, `${part} %`));
  return {
    element: el('div', { class: 'ticket-slider' }, input, el('div', {}, ...buttons)),
    /** @param {number} percent */
    set(percent) {
      input.value = String(percent);
      input.style.setProperty('--part', `${percent}%`);
    },
  };
}
