// problems: explains why the exchange rejected a request, or why the page will not send an order.
// Not here: where an explanation is shown.

import { local, text } from '../core/decimal.js';
import { span } from '../core/time.js';
import { has, t } from './text.js';

/**
 * Returns the message for an error's key. A newer node may send an unknown key, which gives the English text.
 * @param {import('../net/request.js').Refused} error
 */
export function rejection({ key, values, message, retryAfter }) {
  if (!has(key)) return message;
  const time = span(retryAfter || 60);
  const shown = Object.entries(values).map(([name, one]) => [name, /^\d+(\.\d+)?$/.test(one) ? local(one) : one]);
  return t(key, { time, ...Object.fromEntries(shown), duration: time });
}

/**
 * Explains which rule of a market a field breaks.
 * @param {string} fault @param {bigint | undefined} value the rule's limit @param {string} field
 * @param {{ base: string, quote: string }} market
 */
export function brokenRule(fault, value, field, { base, quote }) {
  const isAmount = field === 'amount' || field === 'shown';
  if (fault === 'missing') {
    return t(field === 'trail' ? 'invalid.noDistance' : isAmount ? 'invalid.noAmount' : 'invalid.noPrice');
  }
  return t(`invalid.${fault}`, { value: text(value ?? 0n), unit: isAmount && fault !== 'worth' ? base : quote });
}
