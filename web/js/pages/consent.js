// consent: the sentence that points to the operator's terms and privacy policy in the sign-up forms.
// Not here: the forms (pages/door).

import { el } from '../core/dom.js';
import { store } from '../market/state.js';
import { account } from '../text/account.js';
import { pageLink } from '../views/header.js';

/** Returns the nodes that go below a form's button. They stay hidden if the operator has set neither link. */
export function consent() {
  const element = el('p', { class: 'soft consent', hidden: true });
  // A link can open the form before the settings have arrived.
  store.on(['markets'], () => {
    const names = /** @type {const} */ (['terms', 'privacy']).filter((name) => store.state.about.links[name]);
    if (!element.hidden || !names.length) return;
    const links = names.flatMap((name, i) => [i ? account.consent.and : ' ', pageLink(name, account.consent[name])]);
    element.append(account.consent.text, ...links, '.');
    element.hidden = false;
  });
  return [element];
}
