// consent: the sentence that points to the operator's terms and privacy policy in the sign-up forms.
// Not here: the forms (pages/door).

import { el } from '../core/dom.js';
import { store } from '../market/state.js';
import { t } from '../text/more.js';
import { pageLink } from '../views/header.js';

/** Returns the nodes that go below a form's button. They stay hidden if the operator has set neither link. */
export function consent() {
  const element = el('p', { class: 'soft consent', hidden: true });
  // A link can open the form before the settings have arrived.
  store.on(['markets'], () => {
    const { terms, privacy } = store.state.about.links;
    if (!element.hidden || !(terms || privacy)) return;
    const sentence = t(terms && privacy ? 'signup.acceptBoth' : terms ? 'signup.acceptTerms' : 'signup.acceptPrivacy');
    // Every second part is the name of a placeholder.
    const link = (/** @type {string} */ name) =>
      pageLink(name, t(name === 'terms' ? 'signup.terms' : 'signup.privacy'));
    element.append(...sentence.split(/\{(\w+)\}/).map((part, i) => (i % 2 ? link(part) : part)));
    element.hidden = false;
  });
  return [element];
}
