// operator-fields: the labels and units of the fields in audit records and proposals.
// Not here: the sentences around them (operator-trail).

import { text, units } from '../core/decimal.js';
import { isoMoment } from '../core/time.js';
import { desk } from './operator-desk.js';
import { many } from './operator.js';

/**
 * @typedef {Record<string, string | undefined>} Fields a record's fields, with the `base` and `quote` of its market
 * @typedef {(value: string, fields: Fields) => string} Format
 */

const isNumber = (/** @type {string} */ value) => /^-?\d+(\.\d+)?$/.test(value);
/** @param {string} value @param {string} [unit] */
const number = (value, unit) => [isNumber(value) ? text(units(value)) : value, unit].filter(Boolean).join(' ');
/** @param {string} value */
const rate = (value) => (isNumber(value) ? `${text(units(value) * 100n)} %` : value);
/** @param {string} name of the field that holds the unit @returns {Format} */
const amountIn = (name) => (value, fields) => number(value, fields[name]);
/** @param {Format} format @param {string} [zero] the meaning of 0 @returns {Format} */
const unlessZero =
  (format, zero = 'no limit') =>
  (value, fields) =>
    value === '0' ? zero : format(value, fields);
/** @param {string} unit @returns {Format} */
const counted = (unit) => (value) => many(Number(value), unit);
/**
 * In UTC, as the operator entered it. The audit log's CSV file contains these texts too.
 * @type {Format}
 */
const time = (value) => (/^\d{16}$/.test(value) ? isoMoment(Number(value) / 1000) : value === '0' ? 'none' : value);
/** @type {Format} */
const day = (value, fields) => time(value, fields).slice(0, 10);
/** @param {Record<string, string>} names @returns {Format} */
const oneOf = (names) => (value) => (Object.hasOwn(names, value) ? names[value] : value);

/** @type {Format} */
function tier(value, { asset }) {
  const { volume, maker, taker } = Object.fromEntries(value.split(',').map((part) => part.split(':')));
  const making = maker.startsWith('-') ? `maker rebate ${rate(maker.slice(1))}` : `maker ${rate(maker)}`;
  return `from ${number(volume, asset)}, ${making}, taker ${rate(taker)}`;
}

/**
 * Daily limits list one amount for each verification level.
 * @type {Format}
 */
function amount(value, { asset, level }) {
  const levels = level?.split(',') ?? [];
  return value
    .split(',')
    .map((one, at) => number(one, asset) + (levels[at] ? ` at level ${levels[at]}` : ''))
    .join(', ');
}

/**
 * The names are listed in the order of their bits.
 * @type {Format}
 */
const features = (value) =>
  Object.values(desk.settings.features.names)
    .filter((_, bit) => (Number(value) >> bit) & 1)
    .join(', ') || 'none';

const [asset, base, quote] = ['asset', 'base', 'quote'].map(amountIn);
const limit = unlessZero((value) => number(value));
const days = unlessZero(counted('day'), 'forever');
const STATUSES = {
  trading: 'trading',
  halt: 'halted',
  break: 'delisted',
  cancelOnly: 'cancel only',
  endOfDay: 'end of day',
};

/**
 * The label and format of each field that needs either. The other labels are derived from the names.
 * @type {Record<string, [string, Format?]>}
 */
const FIELDS = {
  account: ['Account', (value) => (isNumber(value) ? `account ${value}` : value)],
  amount: ['Amount', amount],
  to: ['To', (value) => (isNumber(value) ? `account ${value}` : value)],
  originalAmount: ['Amount of the original', asset],
  holder: ['Account holder'],
  newLogin: ['Owner’s address'],
  firstAddress: ['The owner’s address was the account’s first'],
  firstDay: ['First day', day],
  lastDay: ['Last day', day],
  opening: ['Opening balance', asset],
  closing: ['Closing balance', asset],
  layout: ['CSV layout'],
  party: ['Other party'],
  paid: ['Paid', amountIn('paidAsset')],
  left: ['Debt left', asset],
  due: ['Owed', asset],
  held: ['Held', asset],
  fee: ['Withdrawal fee', asset],
  min: ['Minimum withdrawal', asset],
  max: ['Maximum', unlessZero(asset)],
  step: ['Withdrawal step', asset],
  exactStep: ['Step applies to fees and operators'],
  aloneMax: ['Auto-approval limit', asset],
  oneMax: ['Single-approver limit', asset],
  depositMin: ['Minimum deposit', asset],
  creditMax: ['Automatic credit limit', asset],
  networkFeeMax: ['Network fee limit', asset],
  default: ['Default network'],
  makerFee: ['Maker fee', rate],
  takerFee: ['Taker fee', rate],
  tickSize: ['Tick size', quote],
  minPrice: ['Minimum price', quote],
  maxPrice: ['Maximum price', quote],
  minNotional: ['Minimum order value', quote],
  maxNotional: ['Maximum order value', quote],
  stepSize: ['Step size', base],
  minQuantity: ['Minimum amount', base],
  maxQuantity: ['Maximum amount', base],
  marketMinQuantity: ['Minimum market order', base],
  marketMaxQuantity: ['Maximum market order', base],
  marketStepSize: ['Step size of market orders', base],
  maxPosition: ['Maximum position', base],
  maxOrders: ['Open orders', limit],
  maxAlgoOrders: ['Stop orders', limit],
  maxIcebergOrders: ['Iceberg orders', limit],
  maxOrderLists: ['Order lists', limit],
  per10s: ['Orders in 10 seconds', limit],
  perDay: ['Orders per day', limit],
  features: ['Disabled features', features],
  status: ['Status', oneOf(STATUSES)],
  state: ['Status'],
  symbol: ['Market'],
  symbols: ['Markets'],
  exceptSymbols: ['Except'],
  none: ['Removed', oneOf({ true: 'yes' })],
  signUp: ['Sign-up', oneOf({ off: 'by invitation', approval: 'with approval' })],
  factor: ['Customers need a second factor'],
  people: ['Admin token restricted'],
  others: ['Approvals by other operators'],
  newAddressHours: ['Wait for a new address', counted('hour')],
  keepDays: ['Retention of closed customers', days],
  auditDays: ['Retention of audit records', days],
  depositLevel: ['Verification level for deposits'],
  tradeLevel: ['Verification level for trading'],
  verificationUrl: ['Verification page'],
  movementsMax: ['Maximum stored funds movements', limit],
  until: ['Until', time],
  from: ['From', time],
  begins: ['Start', time],
  auctionSeconds: ['Auction length', counted('second')],
  delistsAt: ['Delisting time', time],
  slippageLimit: ['Slippage limit', rate],
  ends: ['End', time],
  delayedUntil: ['Usable from', time],
  stops: ['Exchange unavailable'],
  person: ['User'],
  login: ['Username'],
  scale: ['Decimals'],
  agreed: ['Approvals'],
  needed: ['Approvals needed'],
  reason: ['Reason', (value) => desk.holdReason(value)],
  proof: ['Verified by', oneOf({ code: 'authenticator code', recovery: 'recovery code' })],
  cause: ['Cause', (value) => spaced(value)],
  payee: ['Saved address'],
  ranges: ['IP ranges', unlessZero(String, 'any address')],
};

/** @param {string} name such as "needsTag" */
const spaced = (name) => name.replace(/(?<=[a-z])(?=[A-Z\d])/g, ' ').toLowerCase();
const RATE = /^(standard|tax|special)(Maker|Taker|Buyer|Seller)$/;

/** @param {string} name */
export function labelOf(name) {
  const label = FIELDS[name]?.[0] ?? spaced(name).replace(/^standard (?=\w+$)/, '') + (RATE.test(name) ? ' fee' : '');
  return label[0].toUpperCase() + label.slice(1);
}

/**
 * Returns a field's value with its unit.
 * @param {string} name @param {string} value @param {Fields} fields
 */
export function valueOf(name, value, fields) {
  if (value === '') return 'none';
  if (RATE.test(name)) return rate(value);
  if (/^tier\d+$/.test(name)) return tier(value, fields);
  const format = FIELDS[name]?.[1] ?? (name === 'note' ? String : oneOf({ true: 'yes', false: 'no' }));
  return format(/^(roles|permissions|symbols|exceptSymbols)$/.test(name) ? value.replaceAll(',', ', ') : value, fields);
}

/**
 * Decodes the spaces and the non-ASCII text that the audit log percent-encodes. Users can type such sequences too, so
 * only free text may gain spaces, with which it could pose as more of the sentence.
 * @param {string} name @param {string} value
 */
export function unescaped(name, value) {
  const decoded = value.replace(/(%20|%[89a-f][\da-f])+/g, (run) =>
    new TextDecoder().decode(Uint8Array.from(run.slice(1).split('%'), (byte) => parseInt(byte, 16))),
  );
  const isText = /^(old\.)?(note|reason|text|label|holder|lockedBy|similarTo|leftToCorrect|party|layout)$/.test(name);
  return isText || (/^(login|newLogin)$/.test(name) && /^[\p{L}\p{N}!-~]+$/u.test(decoded)) ? decoded : value;
}
