// text: looks up a message and fills in its values.
// Not here: the messages (web/messages), numbers and dates (core/decimal, core/time).

import { LOCALE } from '../core/decimal.js';
import messages from './messages.js';

const plurals = new Intl.PluralRules(LOCALE);

/** @param {string} key */
export const has = (key) => key in messages;

/**
 * Returns a message with `{name}` replaced by `values.name`. `values.count` selects a plural form. An unknown key gives
 * its last part, so that a state from a newer node is shown under its own name.
 * @param {string} key @param {Record<string, string | number>} [values]
 */
export function t(key, values = {}) {
  const found = messages[key] ?? messages[`${key}.${plurals.select(Number(values.count))}`] ?? messages[`${key}.other`];
  if (!found) console.warn('Missing message', key);
  return found?.replace(/\{(\w+)\}/g, (all, name) => String(values[name] ?? all)) ?? key.replace(/.*\./, '');
}
