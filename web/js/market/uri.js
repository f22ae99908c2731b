// uri: reads payment URIs, such as `bitcoin:ADDRESS?amount=0.5` (BIP 21) and `ethereum:ADDRESS?value=5e17` (EIP 681).
//
// Invariant: a URI is rejected unless every part that affects the payment is understood.
// Not here: validating the address, which the exchange does.

import { units } from '../core/decimal.js';

/**
 * The asset of each scheme.
 * @type {Map<string, string>}
 */
const ASSETS = new Map([
  ['bitcoin', 'BTC'],
  ['bitcoincash', 'BCH'],
  ['dogecoin', 'DOGE'],
  ['ethereum', 'ETH'],
  ['litecoin', 'LTC'],
  ['ripple', 'XRP'],
  ['solana', 'SOL'],
  ['xrpl', 'XRP'],
]);

/**
 * The parameters of the schemes that differ from BIP 21. Gas is the exchange's choice.
 * @type {Record<string, string[]>}
 */
const PARAMETERS = { ETH: ['value', 'gas', 'gaslimit', 'gasprice'], SOL: ['amount', 'memo'], XRP: ['amount', 'dt'] };

/** @typedef {{ asset: string, address: string, amount: bigint | undefined, tag: string, label: string }} Payment */

/**
 * Converts wei, which may be written as 2.5e18.
 * @param {string} text @returns {bigint | undefined} `undefined` unless it is a whole number of units
 */
function fromWei(text) {
  const [, whole, part = '', exponent = '0'] = /^(\d{1,40})(?:\.(\d{1,40}))?(?:e(\d{1,2}))?$/i.exec(text) ?? [];
  if (!whole) return undefined;
  const [scaled, divisor] = [BigInt(whole + part) * 10n ** BigInt(exponent), 10n ** BigInt(10 + part.length)];
  return scaled % divisor ? undefined : scaled / divisor;
}

/** @param {string} raw */
const compact = (raw) =>
  raw
    .normalize('NFKC')
    .replace(/\p{Cf}/gu, '')
    .trim();

/**
 * Removes the characters with which a label could reverse or hide the address beside it.
 * @param {string} label
 */
export const plainLabel = (label) => label.replace(/[\p{Cc}\p{Bidi_Control}]/gu, '');

/**
 * Returns whether the text starts with the scheme of a payment URI.
 * @param {string} raw
 */
export const isPaymentURI = (raw) => ASSETS.has(/^(\w+):/.exec(compact(raw))?.[1].toLowerCase() ?? '');

/** @param {string} raw @returns {Payment | undefined} */
export function payment(raw) {
  // A chain id other than Ethereum's, or a token transfer, does not match. A Bech32 prefix may have a hyphen.
  const [, scheme = '', target, query] =
    /^(\w+):(?:\/\/)?(?:pay-)?((?:[a-z]+-[a-z]+1)?[a-z\d]+)(?:@1)?\/?(?:\?(.*))?$/i.exec(compact(raw)) ?? [];
  const asset = ASSETS.get(scheme.toLowerCase());
  const pairs = [...new URLSearchParams(query)].map(([name, value]) => [name.toLowerCase(), value]);
  const values = Object.fromEntries(pairs);
  const known = ['label', 'message', ...(PARAMETERS[asset ?? ''] ?? ['amount', 'lightning'])];
  const isUnclear = pairs.length > Object.keys(values).length || pairs.some(([name]) => !known.includes(name));
  if (!asset || isUnclear) return undefined;
  const given = values[asset === 'ETH' ? 'value' : 'amount'];
  let amount;
  if (given && asset === 'ETH') amount = fromWei(given);
  else if (/^(\d{1,20}\.?|\d{0,20}\.\d{1,8}0*)$/.test(given ?? '')) amount = units(given);
  if (given && amount === undefined) return undefined;
  // QR codes write Bech32 addresses in capitals.
  const address = /^(BC|TB|BCRT|LTC|TLTC|RLTC)1[A-Z\d]+$/.test(target) ? target.toLowerCase() : target;
  return {
    asset,
    address: asset === 'BCH' ? `bitcoincash:${address.toLowerCase()}` : address,
    amount,
    tag: values.dt ?? values.memo ?? '',
    label: plainLabel(values.label ?? ''),
  };
}
