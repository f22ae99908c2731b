// activity: turns a record of a customer's activity into a sentence.
// Not here: which records a customer sees, which the exchange decides.

import { text, units } from '../core/decimal.js';
import { networkName } from '../market/money.js';
import { has, t } from '../text/more.js';
import { marketName } from '../views/lists.js';
import { deviceName } from './panels.js';
import { brief } from './payees.js';

/** @param {{ action: string, details: string, program: string }} record */
export function sentence({ action, details, program }) {
  const fields = Object.fromEntries(details.split(' ').map((pair) => pair.split(/=(.*)/)));
  const key = `activity.${action}`;
  // A variant is named after the value that distinguishes it, such as `activity.person.state.locked`.
  const variant = ['on', 'state', 'proof', 'until'].map((name) => `${key}.${fields[name]}`).find(has);
  const found = t(variant ?? (has(key) ? key : 'activity.unknown'), {
    ...fields,
    device: deviceName(program),
    amount: `${text(units(fields.amount ?? '0'))} ${fields.asset}`,
    address: brief(fields.address ?? ''),
    network: networkName(fields.network),
    symbol: marketName(fields.symbol),
  });
  // The records of old releases lack some fields.
  return /\{\w+\}|undefined/.test(found) ? t('activity.unknown') : found;
}
