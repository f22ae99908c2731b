// trail: what the records of the trail say, for people.
// Not here: the records themselves, which name things as the exchange does.

import { text, units } from '../core/decimal.js';

/**
 * What was done, by the record's own name.
 * @type {Record<string, string>}
 */
const DONE = {
  'account.create': 'Account opened',
  'account.discount': 'Discount of an account',
  'account.group': 'Trade group of an account',
  'account.limits': 'Order limits of an account',
  'address.add': 'Deposit addresses entered',
  'allowance.set': 'Withdrawals a day',
  'asset.add': 'Asset added',
  'asset.limit': 'Largest order of an asset',
  'deposit.book': 'Deposit booked',
  'deposit.clear': 'Deposit reversal cleared',
  'deposit.credited': 'Deposit credited',
  'deposit.gone': 'Deposit gone from its chain',
  'deposit.reconfirmed': 'Reversed deposit confirmed again',
  'deposit.vanished': 'Credited deposit reversed',
  'key.create': 'API key made',
  'key.revoke': 'API key revoked',
  'login.wait': 'Logins have to wait: too many were wrong',
  'network.set': 'Network set',
  'notice.end': 'Announcement taken away',
  'notice.set': 'Announced',
  'order.cancel': 'Orders cancelled',
  'payee.add': 'Address entered for withdrawals',
  'payee.remove': 'Address deleted',
  'person.add': 'Person invited',
  'person.codes': 'New recovery codes',
  'person.erase': 'Person erased',
  'person.factor': 'Second factor',
  'person.factorSetup': 'Setup of a second factor started',
  'person.hold': 'Withdrawals have to wait',
  'person.level': 'Level of a person',
  'person.name': 'Another login name',
  'person.password': 'Password chosen',
  'person.profile': 'Profile changed',
  'person.roles': 'Roles of a person',
  'person.state': 'State of a person',
  'policy.set': 'Rules for people',
  'proposal.agree': 'Agreed to a proposal',
  'proposal.drop': 'Proposal dropped: its proposer lost access',
  'proposal.make': 'Proposed',
  'proposal.refuse': 'Proposal refused',
  'session.end': 'Logged out',
  'session.open': 'Logged in',
  'settings.discount': 'Discount of the exchange',
  'settings.level': 'Rules of a newer version',
  'settings.limits': 'Order limits of the exchange',
  'settings.refuse': 'Kinds of orders refused',
  'symbol.add': 'Market added',
  'symbol.commission': 'Commission',
  'symbol.discount': 'Discount of a market',
  'symbol.filters': 'Order sizes of a market',
  'symbol.status': 'Market set',
  transfer: 'Moved between accounts',
  'withdrawal.agree': 'Agreed to a withdrawal',
  'withdrawal.approved': 'Withdrawal approved',
  'withdrawal.book': 'Withdrawal booked',
  'withdrawal.cancelled': 'Withdrawal cancelled',
  'withdrawal.claim': 'Withdrawal taken by a wallet',
  'withdrawal.confirmed': 'Withdrawal arrived',
  'withdrawal.failed': 'Withdrawal failed',
  'withdrawal.rejected': 'Withdrawal rejected',
  'withdrawal.release': 'Withdrawal given back by a wallet',
  'withdrawal.request': 'Withdrawal asked for',
  'withdrawal.sent': 'Withdrawal sent',
};
/** What needs no name before it. */
const PLAIN = ['amount', 'id', 'name', 'roles', 'state', 'status', 'symbol', 'text', 'words'];

/**
 * Decodes percent-encoded free text, and returns it unchanged if it is not valid.
 * @param {string} value @returns {string}
 */
function unescaped(value) {
  try {
    return decodeURIComponent(value);
  } catch {
    return value;
  }
}

/**
 * "Deposit booked: 1,000 USDT, account 1001, first-deposit".
 * @param {string} action @param {string} details pairs such as `asset=BTC`
 */
export function told(action, details) {
  const pairs = new Map([...details.matchAll(/(\w+)=(.*?)(?= \w+=|$)/gs)].map(([, name, value]) => [name, value]));
  if (!pairs.size) return [DONE[action] ?? action, details].filter(Boolean).join(': ');
  // Withdrawal limits list one amount per level, which is not a number.
  const [amount, asset] = [pairs.get('amount')?.match(/^\d+(\.\d+)?$/)?.[0], pairs.get('asset')];
  if (amount && asset) {
    pairs.delete('asset');
    pairs.delete('amount');
  }
  const parts = [...pairs]
    .filter(([, value]) => value)
    .map(([name, value]) => {
      const isOn = value === 'true';
      if (isOn || value === 'false') return name === 'on' ? (isOn ? 'on' : 'off') : `${name} ${isOn ? 'on' : 'off'}`;
      // The trail holds no blanks in a reason.
      if (name === 'note') return value.replaceAll('-', ' ');
      if (name === 'action') return DONE[value] ?? value;
      if (name === 'text') return unescaped(value);
      return PLAIN.includes(name) ? value : `${name} ${value}`;
    });
  if (amount && asset) parts.unshift(`${text(units(amount))} ${asset}`);
  return `${DONE[action] ?? action}: ${parts.join(', ')}`;
}
