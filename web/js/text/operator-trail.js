// operator-trail: describes audit records and proposals in sentences.
// Not here: the labels and units of fields (operator-fields), the stored records, which never change.

import { labelOf, unescaped, valueOf } from './operator-fields.js';

/**
 * The sentence of each action, or of an action with one value. It starts with the verb for a proposal and for a record.
 * A part in brackets is left out if its field is missing, as it can be in records of older releases.
 * @type {Record<string, string>}
 */
export const SENTENCES = {
  'account.create': 'Create|Created the account {name}',
  'account.discount': 'Set|Set the fee discount of {account}',
  'account.group': 'Set|Set the trade group of {account}',
  'account.limits': 'Set|Set the order limits of {account}',
  'address.add': 'Add|Added deposit addresses on {network}',
  'address.retire': 'Retire|Retired deposit addresses on {network}',
  'allowance.set': 'Set|Set the daily withdrawal limits of {asset}',
  'asset.add': 'List|Listed the asset {asset}',
  'asset.limit': 'Set|Set the order limit of {asset}',
  'backup.verify': 'Test|Tested a restore of the backup',
  'booking.undo': 'Undo|Undid a booking in transit of {amount}',
  'cluster.restore': 'Restore|Resumed after a restore or forced recovery that kept the log up to entry {lastIndex}',
  'connector.bind': 'Set|Set the networks of the connector {person}',
  'correction.book': 'Correct|Corrected {corrects} by {amount}[ from {account}][ to {to}]',
  'correction.book/recall=true': 'Debit|Debited {amount} from {account}, because {corrects} was recalled',
  'correction.credit': 'Credit|Credited {amount} to {account} as a correction of {corrects}',
  'correction.debit': 'Debit|Debited {amount} from {account} as a correction of {corrects}',
  'debt.open': 'Record|Recorded a debt of {amount} for {account}',
  'debt.repay': 'Collect|Collected {amount} of the debt of {account}',
  'debt.settle': 'Settle|Settled the debt of {amount} of {account} for {paid}',
  'debt.writeOff': 'Write|Wrote off the debt of {amount} of {account}',
  'deposit.assign': 'Assign|Assigned a deposit of {amount} to {account}',
  'deposit.bank': 'Book|Booked a bank transfer of {amount} for {account}',
  'deposit.book': 'Credit|Credited {amount} to {account} manually',
  'deposit.clear': 'Clear|Cleared the reversal of a deposit[ of {amount}][ to {account}]',
  'deposit.credited': 'Credit|Credited a deposit of {amount} to {account}',
  'deposit.discard': 'Discard|Discarded a held deposit[ of {amount}][ to {account}]',
  'deposit.dismiss': 'Dismiss|Dismissed a deposit without a valid tag',
  'deposit.gone': 'Drop|Dropped a deposit of {amount} that the network did not confirm',
  'deposit.hold': 'Hold|Held a deposit[ of {amount}][ to {account}]',
  'deposit.merge': 'Merge|Merged a held deposit[ of {amount}] with an earlier booking',
  'deposit.reconfirmed': 'Report|Reported a reversed deposit[ of {amount}] as confirmed again',
  'deposit.release': 'Release|Released a held deposit[ of {amount}][ to {account}]',
  'deposit.return': 'Return|Returned a held deposit[ of {amount}][ to {address}]',
  'deposit.untagged': 'Report|Reported a deposit[ of {amount}] without a valid tag',
  'deposit.vanished': 'Report|Reported a credited deposit[ of {amount}][ to {account}] as reversed',
  'fee.address': 'Assign|Assigned the fee account a deposit address on {network}',
  'fee.book': 'Book|Booked a network fee[ of {amount}]',
  'finding.dismiss': 'Dismiss|Dismissed a connector’s finding on {network}',
  'holding.day': 'Record|Recorded holdings of {held} against {due} owed',
  'holding.remove': 'Remove|Removed the report of the wallet {wallet}',
  'identity.link': 'Link|Linked a sign-in provider',
  'identity.unlink': 'Unlink|Unlinked a sign-in provider',
  'key.create': 'Create|Created the API key {key}[ for {account}]',
  'key.expiring': 'Announce|Announced the expiry of the API key {key}',
  'key.revoke': 'Revoke|Revoked the API key {key}',
  'login.code': 'Reject|Rejected a login at the second factor',
  'login.wait': 'Delay|Delayed logins[ after {tries} failed attempts]',
  'mail.orders': 'Start|Started or continued the emails about expired and unfilled orders',
  'mail.orders/sent=true': 'Finish|Finished the emails about expired and unfilled orders',
  'mail.orders/sent=false': 'Find|Found no order that needs an email',
  'mail.postponed': 'Postpone|Postponed notifications that could not be sent yet',
  'mail.quota': 'Count|Counted emails against the daily quota',
  'mail.refused': 'Fail|Failed to deliver an email',
  'mail.settled': 'Finish|Finished postponed notifications',
  'mail.withheld': 'Withhold|Withheld notifications, which a summary replaces',
  'network.halt': 'Close|Closed withdrawals on {network} automatically',
  'network.set': 'Configure|Configured {asset} on the network {network}',
  'notice.end': 'Remove|Removed the announcement',
  'notice.set': 'Publish|Published an announcement',
  'order.cancel': 'Cancel|Cancelled orders of {account}[ on {symbol}]',
  'payee.add': 'Add|Added the withdrawal address {address} on {network}',
  'payee.remove': 'Delete|Deleted a withdrawal address',
  'payouts.approve': 'Approve|Approved payouts of {asset} on {network}',
  'payouts.export': 'Export|Exported payouts of {asset} on {network}',
  'person.add': 'Add|Added a user[ named {login}][ with the roles {roles}]',
  'person.add/state=invited': 'Invite|Invited a user[ named {login}][ with the roles {roles}]',
  'person.address': 'Request|Requested a change of email address',
  'person.codes': 'Replace|Replaced the recovery codes',
  'person.erase': 'Erase|Erased the personal data[ of {person}]',
  'person.factor/on=true': 'Set|Set up an authenticator app',
  'person.factor/on=false': 'Remove|Removed the authenticator app',
  'person.factorEnds/on=true': 'Schedule|Scheduled the removal of the second factors[ of {person}] in 24 hours',
  'person.factorEnds/on=false': 'Cancel|Cancelled the removal of the second factors[ of {person}]',
  'person.factorSetup': 'Start|Started to set up a second factor',
  'person.hold': 'Set|Set the withdrawal hold[ of {person}]',
  'person.hold/until=0': 'Lift|Lifted the withdrawal hold[ of {person}]',
  'person.level': 'Set|Set the verification level[ of {person}] to {level}',
  'link.revoke': 'Revoke|Revoked a link, because its issuer may no longer issue it',
  'person.link': 'Issue|Issued a link',
  'person.link/for=invitation': 'Issue|Issued an invitation link',
  'person.link/for=password': 'Issue|Issued a password link',
  'person.name': 'Change|Changed the username',
  'person.passkey/on=true': 'Add|Added a passkey',
  'person.passkey/on=false': 'Remove|Removed a passkey',
  'person.password': 'Set|Set the password',
  'person.profile': 'Change|Changed the profile',
  'person.recover': 'Return|Returned the account[ of {person}] to its owner[ at {newLogin}]',
  'person.roles': 'Set|Set the roles[ of {person}] to {roles}',
  'person.state/state=active': 'Activate|Activated the login[ of {person}]',
  'person.state/state=locked': 'Lock|Locked the login[ of {person}]',
  'person.state/state=closed': 'Close|Closed the account[ of {person}], leaving any balances and open orders',
  'person.watch/on=true': 'Start|Started to review every withdrawal[ of {person}]',
  'person.watch/on=false': 'Stop|Stopped reviewing every withdrawal[ of {person}]',
  'policy.set': 'Change|Changed the user policy',
  'profile.open': 'View|Viewed personal data',
  'proposal.agree': 'Approve|Approved proposal {proposal}',
  'proposal.drop': 'Drop|Dropped proposal {proposal}, because its proposer lost access',
  'proposal.refuse': 'Reject|Rejected proposal {proposal}',
  'report.customers': 'Export|Exported the customer list',
  'report.journal': 'Export|Exported the journal or the balances',
  'report.orders': 'Export|Exported the orders on {symbol}',
  'screening.pass': 'Clear|Cleared a transfer[ of {amount}] after screening',
  'restore.confirm': 'Confirm|Confirmed the restore’s step {step}[ for {network}]',
  'restore.open': 'Open|Opened the restored exchange to customers',
  'secret.change': 'Change|Changed the cluster secret',
  'session.end': 'Log|Logged out',
  'session.open': 'Log|Logged in',
  'session.ticket': 'Log|Logged the admin token out',
  'settings.discount': 'Set|Set the exchange’s fee discount',
  'settings.feeTiers': 'Set|Set the fee tiers',
  'settings.feeTiers/none=true': 'Remove|Removed the fee tiers',
  'settings.level': 'Raise|Raised the behaviour version to {level}',
  'settings.limits': 'Set|Set the limits on open orders',
  'settings.refuse': 'Set|Set the disabled features',
  'snapshot.copy': 'Download|Downloaded a snapshot',
  'statement.import': 'Import|Imported the statement of {asset} on {network} from {firstDay} to {lastDay}',
  'statement.preview': 'Preview|Previewed a statement on {network}',
  'symbol.add': 'List|Listed the market {symbol}',
  'symbol.auction': 'Set|Set an auction for {symbol}',
  'symbol.commission': 'Set|Set the fees on {symbol} for {account}',
  'symbol.commission/none=true': 'Reset|Reset the fees on {symbol} for {account} to the default rates',
  'symbol.delist': 'Delist|Delisted {symbol}',
  'symbol.discount': 'Set|Set the fee discount on {symbol}',
  'symbol.filters': 'Set|Set the filters of {symbol}',
  'symbol.keep': 'Cancel|Cancelled the delisting of {symbol}',
  'symbol.protect': 'Protect|Protected {symbol}[ around {anchorPrice}]',
  'symbol.schedule': 'Schedule|Scheduled the delisting of {symbol}',
  'symbol.selfTrade': 'Set|Set the self-trade prevention of {symbol}',
  'symbol.status': 'Set|Set {symbol} to {status}',
  'trail.cut': 'Delete|Deleted the audit records up to number {number}',
  transfer: 'Transfer|Transferred {amount} from {account} to {to}',
  'unassigned.assign': 'Assign|Assigned an item[ of {amount}][ to {account}]',
  'unassigned.dismiss': 'Dismiss|Dismissed an unassigned item[ of {amount}]',
  'unassigned.report': 'List|Listed {amount} on {network} as unassigned',
  'unassigned.report/gone=true': 'Remove|Removed an unassigned item of {amount} on {network}',
  'unassigned.return': 'Return|Returned an unassigned item[ of {amount}] to {address}',
  'withdrawal.agree': 'Add|Added approval {agreed} of {needed} to a withdrawal[ of {amount} (after the fee)]',
  'withdrawal.approved': 'Approve|Approved a withdrawal[ of {amount} (after the fee)][ from {account}]',
  'withdrawal.book': 'Debit|Debited {amount} from {account} manually',
  'withdrawal.cancelled': 'Cancel|Cancelled a withdrawal[ of {amount} (after the fee)][ from {account}]',
  'withdrawal.claim': 'Claim|Claimed a withdrawal[ of {amount} (after the fee)] for payment',
  'withdrawal.confirmed': 'Confirm|Confirmed a withdrawal[ of {amount} (after the fee)][ from {account}]',
  'withdrawal.failed': 'Mark|Marked a withdrawal[ of {amount} (after the fee)] as failed',
  'withdrawal.hold': 'Hold|Held a withdrawal[ of {amount} (after the fee)][ from {account}]',
  'withdrawal.rejected': 'Reject|Rejected a withdrawal[ of {amount} (after the fee)][ from {account}]',
  'withdrawal.release': 'Release|Released the claim on a withdrawal[ of {amount} (after the fee)]',
  'withdrawal.repeat': 'Repeat|Repeated a paid withdrawal of {amount} from {account} after a restore',
  'withdrawal.replace': 'Replace|Replaced the transaction of a withdrawal[ of {amount} (after the fee)]',
  'withdrawal.request': 'Request|Requested a withdrawal of {amount} from {account}[ to {address}]',
  'withdrawal.sent': 'Send|Sent a withdrawal[ of {amount} (after the fee)][ to {address}]',
};

/** @param {string} template @param {boolean} isDone */
const inflected = (template, isDone) => template.replace(/^(\w+)\|(\w+)/, isDone ? '$2' : '$1');

/**
 * Returns the actions whose sentence contains the text.
 * @param {string} typed
 */
export const actionsNamed = (typed) =>
  Object.keys(SENTENCES)
    .filter((key) => typed.length > 2 && inflected(SENTENCES[key], true).toLowerCase().includes(typed.toLowerCase()))
    .map((key) => key.split('/')[0]);

/**
 * @typedef {{ name: string, label: string, value: string, before?: string }} Line `before` is the replaced value
 * @typedef {object} Description
 * @property {string} sentence with the values that change, and the note
 * @property {Line[]} lines every field
 * @property {Line[]} rest the fields that the sentence does not cover
 */

/**
 * Describes an audit record or a proposal.
 * @param {string} action @param {string} details pairs such as `asset=BTC`; `old.NAME` is a replaced value
 * @param {{ isDone?: boolean, markets?: { name: string, base: string, quote: string }[] }} context
 * @returns {Description}
 */
export function describe(action, details, { isDone = true, markets = [] } = {}) {
  const pairs = [...details.matchAll(/([\w.]+)=(.*?)(?= [\w.]+=|$)/gs)].map(([, name, value]) => [
    name,
    unescaped(name, value),
  ]);
  /** @type {Record<string, string>} */
  const own = Object.fromEntries(pairs);
  if (action === 'proposal.make') {
    const inner = describe(own.action, details.replace(/^proposal=\d+ action=\S*/, ''), { isDone: false, markets });
    return { ...inner, sentence: `Made proposal ${own.proposal}: ${inner.sentence}` };
  }
  const market = markets.find((one) => one.name === own.symbol);
  const fields = { base: market?.base, quote: market?.quote, ...own };
  const names = [...new Set(pairs.map(([name]) => name.replace(/^old\./, '')))];
  // Omit the flag that no tiers existed before, and buyer and seller fees that stay zero.
  const isNoise = (/** @type {string} */ name) =>
    name === 'none' ? !own.none : /(Buyer|Seller)$/.test(name) && !Number(own[name]) && !Number(own[`old.${name}`]);
  const lines = names
    .filter((name) => !isNoise(name))
    .map((name) => lineOf(action, name, own[name] ?? '', own[`old.${name}`], fields));

  const variant = [...names].reverse().find((name) => `${action}/${name}=${own[name]}` in SENTENCES);
  const template = SENTENCES[variant ? `${action}/${variant}=${own[variant]}` : action] ?? action;
  const used = new Set([variant, 'note']);
  let sentence = inflected(template, isDone)
    .replace(/\[(.*?\{(\w+)\}.*?)\]/g, (_, part, name) => (own[name] ? part : ''))
    .replace(/\{(\w+)\}/g, (_, name) => (used.add(name), lines.find((one) => one.name === name)?.value ?? '?'));
  if (!own.roles?.includes(',')) sentence = sentence.replace('with the roles', 'with the role');
  if (own.amount || own.held) used.add('asset');
  if (action === 'allowance.set') used.add('level');
  const changes = lines.filter((one) => one.before !== undefined && !['none', variant].includes(one.name));
  const [named, others] = [true, false].map((isUsed) => changes.filter((one) => used.has(one.name) === isUsed));
  sentence += `${named.map((one) => ` (was ${one.before})`).join('')}.`;
  for (const { label, value, before } of others) sentence += ` ${label}: ${value} (was ${before}).`;
  if (own.note) sentence += ` Note: “${own.note}”`;
  // Beside the values that change, the unchanged ones would only distract. A shared address and its holder can be the
  // only replaced values of a new network.
  const isBrief = others.some((one) => !['sharedAddress', 'holder'].includes(one.name));
  const rest = isBrief ? [] : lines.filter((one) => !used.has(one.name) && !others.includes(one));
  // The sentence says what `on` means.
  return { sentence, lines: lines.filter((one) => one.name !== 'on' || variant !== 'on'), rest };
}

/**
 * @param {string} action @param {string} name @param {string} value @param {string | undefined} before
 * @param {import('./operator-fields.js').Fields} fields @returns {Line}
 */
function lineOf(action, name, value, before, fields) {
  let label = labelOf(name);
  // The policy has a `factor` too.
  if (action === 'settings.discount' && name === 'factor') label = 'Share of the fee paid';
  if (action.startsWith('deposit.') && name === 'reason') label = 'Held because';
  // A proposal writes `all`, and its audit record 0.
  const isEveryone = action === 'symbol.commission' && name === 'account' && ['all', '0'].includes(value);
  const shown = (/** @type {string} */ one) => (isEveryone ? 'all customers' : valueOf(name, one, fields));
  return { name, label, value: shown(value), before: before === undefined ? undefined : shown(before) };
}
