// trail: what the records of the trail say, for people.
// Not here: the records themselves, which name things as the exchange does.

import { text, units } from '../core/decimal.js';
import { moment } from '../core/time.js';

/**
 * What was done, by the record's own name.
 * @type {Record<string, string>}
 */
const DONE = {
  'account.create': 'Account created',
  'account.discount': 'Account fee discount set',
  'account.group': 'Account trade group set',
  'account.limits': 'Account order limits set',
  'address.add': 'Deposit addresses added',
  'address.retire': 'Deposit addresses retired',
  'allowance.set': 'Daily withdrawal limit set',
  'asset.add': 'Asset added',
  'asset.limit': 'Asset order limit set',
  'connector.bind': 'Connector’s networks set',
  'deposit.book': 'Manual deposit',
  'deposit.clear': 'Deposit reversal cleared',
  'deposit.credited': 'Deposit credited',
  'deposit.discard': 'Held deposit discarded',
  'deposit.dismiss': 'Untagged deposit dismissed',
  'deposit.gone': 'Deposit dropped by the network',
  'deposit.hold': 'Deposit held',
  'deposit.merge': 'Held deposit merged with a manual one',
  'deposit.release': 'Held deposit released',
  'deposit.return': 'Held deposit returned',
  'deposit.reconfirmed': 'Reversed deposit confirmed again',
  'deposit.untagged': 'Deposit without a valid tag reported',
  'deposit.vanished': 'Credited deposit reversed',
  'fee.address': 'Fee account’s deposit address assigned',
  'fee.book': 'Network fee booked',
  'finding.dismiss': 'Connector’s finding dismissed',
  'holding.remove': 'Wallet report removed',
  'identity.link': 'Sign-in provider linked',
  'identity.unlink': 'Sign-in provider unlinked',
  'key.create': 'API key created',
  'key.revoke': 'API key revoked',
  'login.code': 'Login failed at the second factor',
  'login.wait': 'Login delayed after too many failed attempts',
  'mail.refused': 'Email could not be delivered',
  'network.halt': 'Network’s withdrawals closed automatically',
  'network.set': 'Network configured',
  'notice.end': 'Announcement removed',
  'notice.set': 'Announcement published',
  'order.cancel': 'Orders cancelled',
  'payee.add': 'Withdrawal address added',
  'payee.remove': 'Withdrawal address deleted',
  'person.add': 'User added',
  'person.address': 'Email change requested',
  'person.codes': 'Recovery codes regenerated',
  'person.erase': 'User data erased',
  'person.factor': '2FA changed',
  'person.factorEnds': '2FA reset',
  'person.factorSetup': '2FA setup started',
  'person.hold': 'Withdrawal hold set',
  'person.level': 'Verification level set',
  'person.link': 'Login link issued',
  'person.name': 'Username changed',
  'person.password': 'Password set',
  'person.profile': 'Profile changed',
  'person.roles': 'User roles set',
  'person.state': 'User status changed',
  'person.watch': 'Customer watch set',
  'policy.set': 'User policy changed',
  'profile.open': 'Personal data viewed',
  'proposal.agree': 'Proposal approved',
  'proposal.drop': 'Proposal dropped: its proposer lost access',
  'proposal.make': 'Proposal created',
  'proposal.refuse': 'Proposal rejected',
  'secret.change': 'Cluster secret changed',
  'session.end': 'Logged out',
  'session.open': 'Logged in',
  'session.ticket': 'Admin token logged out',
  'settings.discount': 'Exchange fee discount set',
  'settings.feeTiers': 'Fee tiers set',
  'settings.level': 'Behaviour version raised',
  'settings.limits': 'Exchange order limits set',
  'settings.refuse': 'Disabled order types set',
  'snapshot.copy': 'Snapshot downloaded',
  'symbol.add': 'Market added',
  'symbol.commission': 'Market fees set',
  'symbol.discount': 'Market fee discount set',
  'symbol.filters': 'Market filters set',
  'symbol.selfTrade': 'Market self-trade prevention set',
  'symbol.status': 'Market status changed',
  transfer: 'Internal transfer',
  'withdrawal.agree': 'Withdrawal approval added',
  'withdrawal.approved': 'Withdrawal approved',
  'withdrawal.book': 'Manual withdrawal',
  'withdrawal.cancelled': 'Withdrawal cancelled',
  'withdrawal.claim': 'Withdrawal claimed by a wallet',
  'withdrawal.confirmed': 'Withdrawal confirmed',
  'withdrawal.failed': 'Withdrawal failed',
  'withdrawal.hold': 'Withdrawal held',
  'withdrawal.rejected': 'Withdrawal rejected',
  'withdrawal.release': 'Withdrawal claim released',
  'withdrawal.replace': 'Withdrawal transaction replaced',
  'withdrawal.request': 'Withdrawal requested',
  'withdrawal.sent': 'Withdrawal sent',
};

/**
 * Returns the actions whose description contains the text.
 * @param {string} typed
 */
export const actionsNamed = (typed) =>
  Object.keys(DONE).filter((action) => typed.length > 2 && DONE[action].toLowerCase().includes(typed.toLowerCase()));

/** What needs no name before it. */
const PLAIN = ['amount', 'id', 'name', 'roles', 'state', 'status', 'symbol', 'text', 'words'];
/** The fields that can hold a time in microseconds. */
const TIMES = ['begins', 'ends', 'from', 'until'];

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
      if (TIMES.includes(name) && /^\d{16}$/.test(value)) return `${name} ${moment(Number(value) / 1000)}`;
      return PLAIN.includes(name) ? value : `${name} ${value}`;
    });
  if (amount && asset) parts.unshift(`${text(units(amount))} ${asset}`);
  return `${DONE[action] ?? action}: ${parts.join(', ')}`;
}
