// verify: the link with which a customer raises their verification level.

import { el } from '../core/dom.js';
import { store } from '../market/state.js';
import { t } from '../text/more.js';
import { pageLink } from './header.js';

/**
 * Returns a link to the operator's verification page, or else to its support.
 * @param {{ verification?: boolean }} me the response of `GET me`
 */
export const verifyLink = (me) =>
  me.verification
    ? el('a', { href: '/castle/v1/verification', target: '_blank', rel: 'noopener' }, t('banner.verify'))
    : !!store.state.about.links.support && pageLink('support', t('form.contact'));
