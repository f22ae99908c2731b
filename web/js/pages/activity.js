// activity: turns a record of a customer's activity into a sentence.
// Not here: which records a customer sees, which the exchange decides.

import { text, units } from '../core/decimal.js';
import { networkName } from '../market/money.js';
import { has, t } from '../text/more.js';
import { marketName } from '../views/lists.js';
import { deviceName } from './panels.js';
import { brief } from './payees.js';

/** @typedef {{ action: string, details: string, program: string }} Activity */

/** @param {Activity} record */
const fieldsOf = ({ details }) => Object.fromEntries(details.split(' ').map((pair) => pair.split(/=(.*)/)));

/** @param {Activity} record @param {Activity[]} all the records of the list */
export function sentence(record, all) {
  const { action, program } = record;
  const isWithdrawal = action.startsWith('withdrawal.');
  const fields = fieldsOf(record);
  // Only a withdrawal's request has the amount that the customer entered. Later records omit it or deduct the fee.
  const request =
    isWithdrawal && all.find((one) => one.action === 'withdrawal.request' && fieldsOf(one).id === fields.id);
  if (request) Object.assign(fields, fieldsOf(request));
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
  if (!/\{\w+\}|undefined/.test(found)) return found;
  return isWithdrawal ? t('activity.withdrawal') : t('activity.unknown');
}
