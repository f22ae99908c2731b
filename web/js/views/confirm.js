// confirm: asks a question in a dialog.
// Not here: the questions about an order (views/review).

import { el } from '../core/dom.js';
import { t } from '../text/text.js';

/**
 * Asks a question that has to be answered first.
 * @param {{ title: string, body: (Node | string | undefined)[], yes?: string, tone?: string,
 *   isNotice?: boolean }} question a notice has only one button
 * @returns {Promise<boolean>}
 */
export function ask({ title, body, yes = t('common.close'), tone = '', isNotice = false }) {
  return new Promise((resolve) => {
    // The second click of the double click that opened the dialog must not answer it.
    const agree = (/** @type {MouseEvent} */ event) => void (event.detail < 2 && dialog.close('yes'));
    const dialog = el(
      'dialog',
      {
        class: 'confirm',
        'data-notice': isNotice,
        'aria-label': title,
        onclose: () => {
          resolve(dialog.returnValue === 'yes');
          dialog.remove();
          // Nor may the second click on its button reach the page behind it.
          const ignore = (/** @type {MouseEvent} */ event) => event.detail > 1 && event.stopPropagation();
          addEventListener('click', ignore, { capture: true, once: true });
        },
      },
      el('h2', {}, title),
      ...body,
      el(
        'div',
        { class: 'confirm-choice' },
        !isNotice && el('button', { class: 'button quiet', onclick: () => dialog.close('no') }, t('common.back')),
        el('button', { class: `button ${tone}`, autofocus: true, onclick: agree }, yes),
      ),
    );
    document.body.append(dialog);
    dialog.showModal();
  });
}
