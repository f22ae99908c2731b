// problems: explains why the exchange rejected a request, or why the page will not send an order.
// Not here: where an explanation is shown.

import { local, text } from '../core/decimal.js';
import { span } from '../core/time.js';
import messages from './messages.js';
import { t } from './text.js';

/**
 * The message for a part of the trading API's error text, or for its code.
 * @type {[RegExp | number, string][]}
 */
const REJECTIONS = [
  [/PRICE_FILTER/, 'rejected.priceStep'],
  [/MARKET_LOT_SIZE/, 'rejected.marketAmount'],
  [/LOT_SIZE/, 'rejected.amount'],
  [/NOTIONAL/, 'rejected.total'],
  [/PERCENT_PRICE/, 'rejected.price'],
  [/MAX_NUM_ORDERS/, 'rejected.orders'],
  [/MAX_NUM_ALGO/, 'rejected.stops'],
  [/MAX_NUM_ICEBERG/, 'rejected.icebergs'],
  [/ICEBERG_PARTS/, 'rejected.visible'],
  [/TRAILING_DELTA/, 'rejected.trail'],
  [/MAX_POSITION/, 'rejected.position'],
  [/insufficient balance/, 'rejected.balance'],
  [/immediately match/, 'rejected.postOnly'],
  [/trigger immediately/, 'rejected.trigger'],
  [/Duplicate order/, 'rejected.duplicate'],
  [/relationship of the prices/, 'rejected.pair'],
  [/Market is closed/, 'rejected.halted'],
  [/liquidity is less/, 'rejected.liquidity'],
  [/Unknown order/, 'rejected.closed'],
  [/quantity increase/, 'rejected.increase'],
  [-1003, 'rejected.requestRate'],
  [-1015, 'rejected.orderRate'],
  [-1008, 'rejected.busy'],
  [-1001, 'rejected.busy'],
  [-1021, 'rejected.expired'],
  [-1022, 'rejected.secret'],
  [-2013, 'rejected.lost'],
  [-2014, 'rejected.key'],
  [-2015, 'rejected.permission'],
];

/** @param {import('../net/cluster.js').Refused} error */
export function rejection({ message, code, retryAfter }) {
  const time = span(retryAfter || 60);
  const known = REJECTIONS.find(([part]) => (part instanceof RegExp ? part.test(message) : part === code));
  if (known) return t(known[1], { time });
  // The customer API's errors are recognised by their English text, which the node adds for each translated one.
  for (const [name, english] of Object.entries(messages)) {
    if (!/^english\./.test(name)) continue;
    const pattern = english.replace(/[.?()]/g, '\\$&').replace(/\{(\w+)\}/g, '(?<$1>.+)');
    const match = new RegExp(`^${pattern}$`).exec(message);
    if (!match) continue;
    const values = Object.entries(match.groups ?? {}).map(([key, one]) => [
      key,
      /^[\d.]+$/.test(one) ? local(one) : one,
    ]);
    return t(name.slice(8), { ...Object.fromEntries(values), duration: time });
  }
  return message;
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
