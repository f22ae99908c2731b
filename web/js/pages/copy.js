// copy: a button that copies a text to the clipboard.

import { el, say } from '../core/dom.js';
import { t } from '../text/more.js';

/** @param {() => string} text */
export function copyButton(text) {
  const button = el(
    'button',
    {
      type: 'button',
      class: 'link',
      onclick: async () => {
        await navigator.clipboard.writeText(text());
        say(button, t('form.copied'));
        setTimeout(() => say(button, t('form.copy')), 2000);
      },
    },
    t('form.copy'),
  );
  return button;
}
