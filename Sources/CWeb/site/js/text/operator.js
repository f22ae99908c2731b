// operator: every word of the operators' console.
// Not here: names and sentences that come from the exchange.

import { span } from '../core/time.js';

/** @param {(number | string)[]} names @param {string} [word] */
const list = (names, word = 'and') =>
  names.length < 2 ? String(names[0] ?? '') : `${names.slice(0, -1).join(', ')} ${word} ${names.at(-1)}`;
/** @param {number} count @param {string} one */
const many = (count, one) => `${count.toLocaleString('en')} ${one}${count === 1 ? '' : 's'}`;
const NUMBERS = ['None', 'Any one', 'Any two', 'Any three', 'Any four'];

/**
 * What each market state lets customers do.
 * @type {Record<string, string>}
 */
const MARKET_STATES = {
  TRADING: 'Trading',
  HALT: 'Halted',
  BREAK: 'Break',
  END_OF_DAY: 'End of day',
  CANCEL_ONLY: 'Cancel only',
};

/** @param {number} bytes */
export const size = (bytes) =>
  bytes >= 2 ** 30 ? `${Math.round(bytes / 2 ** 30).toLocaleString('en')} GiB` : `${Math.round(bytes / 2 ** 20)} MiB`;

/** @param {number} microseconds */
export const short = (microseconds) =>
  microseconds >= 1e6 ? `${(microseconds / 1e6).toFixed(1)} s` : `${(microseconds / 1000).toFixed(1)} ms`;

export const words = {
  noAnswer: 'This node does not answer.',
  missing: 'Nodes of this version do not tell this.',
  operator: 'operator',
  live: 'Live',
  gone: 'No connection',
  logIn: 'Log in',
  logOut: 'Log out',
  back: 'Back',
  none: '–',
  pages: { overview: 'Overview', money: 'Money', orders: 'Orders', people: 'People', audit: 'Audit' },

  signIn: {
    title: 'Operate this exchange',
    token: 'Admin token',
    tokenHint: 'The first line of the file behind --admin-token-file; in the demo data/demo/admin.token.',
    byToken: 'With the token',
    byName: 'As a person',
    name: 'Name',
    password: 'Password',
    code: 'Code of your app',
    missing: 'Enter it first.',
    wrongToken: 'This is not the admin token of this node.',
  },
  code: { title: 'One more look', text: 'This needs a fresh code of your app.', name: 'Code', yes: 'Go on' },

  health: {
    asking: 'Asking the nodes',
    silent: /** @param {string} since */ (since) => `This node does not answer since ${since}`,
    silentText: 'What you see is as old. Open the console of another node.',
    still: 'The exchange stands still',
    stillText: /** @param {number} here @param {number} all @param {number} needed @param {number[]} gone */ (
      here,
      all,
      needed,
      gone,
    ) =>
      `${here} of ${all} nodes ${here === 1 ? 'answers' : 'answer'} and ${needed} are needed. ` +
      `Nothing that was acknowledged is lost. Start node ${list(gone, 'or')}.`,
    different: /** @param {number[]} ids */ (ids) =>
      `Node ${list(ids)} ${ids.length === 1 ? 'holds' : 'hold'} another state`,
    differentText: 'It serves nobody and is being rebuilt from the others.',
    gone: /** @param {number[]} ids @param {string} since */ (ids, since) =>
      `Node ${list(ids)} ${ids.length === 1 ? 'does' : 'do'} not answer${since ? ` since ${since}` : ''}`,
    goneText: /** @param {number} spare */ (spare) =>
      spare === 0
        ? 'Customers notice nothing. One more failure stops the exchange.'
        : `Customers notice nothing. ${NUMBERS[spare] ?? spare} of the others may fail, too.`,
    idle: /** @param {number} id @param {string} reason */ (id, reason) =>
      `Node ${id} serves nobody yet${reason ? `: ${reason}` : ''}`,
    full: /** @param {number} id @param {number} bytes */ (id, bytes) => `Node ${id} has ${size(bytes)} left`,
    fullText: 'Free some space: without it new orders are refused.',
    together: /** @param {string[]} names @param {string} zone */ (names, zone) =>
      `Nodes ${list(names)} stand in one zone: ${zone}`,
    togetherText: 'If it fails, the exchange stands still. Move one of them elsewhere.',
    well: 'All is well',
    wellText: /** @param {number} count @param {boolean} isEqual @param {number} spare */ (count, isEqual, spare) =>
      `${count} of ${count} nodes serve customers${isEqual ? ' and hold the same state' : ''}. ` +
      `${spare === 0 ? 'None of them may fail' : `${NUMBERS[spare] ?? spare} of them may fail`}.`,
  },

  figures: {
    title: 'The last 15 minutes',
    commands: 'Commands a second',
    commitTime: 'Committed within, p99',
    syncTime: 'Disk sync, p99',
    slowestLag: 'Slowest copy behind',
    connections: 'Connections',
    entries: /** @param {number} count */ (count) =>
      count === 1 ? '1 entry' : `${count.toLocaleString('en')} entries`,
  },

  nodes: {
    title: 'Nodes',
    columns: ['Node', 'Zone', 'Customers', 'Role', 'Applied', 'Behind', 'Sync p99', 'Clock off', 'Disk free', 'Memory'],
    version: 'Version',
    up: 'Up',
    checked: /** @param {number} index @param {number} equal @param {number} all */ (index, equal, all) =>
      `State checked at entry ${index.toLocaleString('en')}: ${equal} of ${all} equal`,
    leader: 'Leader',
    follower: 'Follower',
    learner: 'Learner',
    never: 'Not heard yet',
    silent: /** @param {number} seconds */ (seconds) => `No answer for ${span(seconds)}`,
  },

  demo: {
    title: 'Pull the plug',
    text: 'Ten orders a second are placed here, and each node is asked for every one that was acknowledged.',
    waiting: 'The first orders are on their way.',
    acknowledged: 'Orders acknowledged',
    found: /** @param {number} there */ (there) =>
      there === 1 ? 'Found on the node that runs' : `Found on ${there} nodes`,
    lost: 'Lost',
    gap: 'Longest wait for an answer',
    kill: 'Kill',
    killName: /** @param {number} id */ (id) => `Kill node ${id}`,
    ask: /** @param {number} id */ (id) => `Kill node ${id}?`,
    askText: /** @param {boolean} isLeader @param {number} spare */ (isLeader, spare) =>
      'Its process ends at once, as if its plug was pulled. ' +
      (isLeader ? 'It leads: another node takes over. ' : '') +
      (spare >= 0 ? 'The others go on' : 'Too few are left: the exchange stands still') +
      ', and it starts again after 10 seconds.',
    own: ' This page comes from it, and stands still until then: kill another node to watch the count go on.',
  },

  withdrawals: {
    title: 'Withdrawals that wait for you',
    columns: ['Since', 'Account', 'Amount', 'To'],
    none: 'Nobody waits.',
    approve: 'Approve',
    reject: 'Reject',
    agreed: /** @param {number} count @param {number} needed */ (count, needed) => `${count} of ${needed} agreed`,
    reversed: /** @param {string} account */ (account) => `${account} (deposit reversed)`,
    reversedText: 'A deposit of this account was reversed. Its balance may include funds that never arrived.',
    reason: 'Reason',
    /** What stands in the trail, and what it means. */
    reasons: {
      'not-by-the-customer': 'The customer did not ask for it',
      'origin-unclear': 'Where the money came from is unclear',
      'address-refused': 'This address is not served',
      'asked-by-customer': 'The customer has changed their mind',
    },
    approveText: /** @param {string} amount @param {string} account @param {string} to */ (amount, account, to) =>
      `${amount} of ${account} may be sent to ${to}. The amount stays held until it is confirmed or fails.`,
    rejectText: /** @param {string} amount @param {string} account */ (amount, account) =>
      `Nothing is sent. ${amount} and the fee are free again for ${account}.`,
  },

  money: {
    title: 'Money and backups',
    held: 'Reserves',
    enough: 'Fully covered',
    short: /** @param {string[]} missing */ (missing) => `${list(missing)} not covered`,
    untold: 'No wallet report',
    reversed: 'Reversed deposits',
    underway: 'Payments under way',
    coming: 'Deposits being confirmed',
    backup: 'Newest snapshot saved on this node',
    noBackup: 'None since it started',
    ago: /** @param {number} seconds */ (seconds) => `${span(seconds)} ago`,
  },
  holdings: {
    title: 'Reserves',
    columns: ['Asset', 'In wallets', 'In flight', 'Owed', 'Of which fees', 'Surplus', 'Reported'],
    none: 'No balances and no wallet reports.',
  },
  reversals: {
    title: 'Reversed deposits',
    columns: ['Since', 'Account', 'Credited', 'Transaction', 'Latest report'],
    none: 'No reversed deposits.',
    states: /** @type {Record<string, string>} */ ({
      gone: 'Dropped by the chain',
      unconfirmed: 'Lost confirmations',
      changed: 'Different amount or recipient',
      confirmed: 'Confirmed again',
    }),
    clear: 'Clear',
    clearText: /** @param {string} amount @param {string} account */ (amount, account) =>
      `Withdrawals of ${account} can be approved automatically again. This does not take back the ${amount}.`,
  },
  payments: {
    title: 'Payments under way',
    columns: ['Since', 'Account', 'Amount', 'To', 'State'],
    none: 'Nothing is under way.',
    states: /** @type {Record<string, string>} */ ({
      approved: 'Waits for a wallet',
      sending: 'A wallet sends it',
      sent: 'On the chain',
    }),
    release: 'Release',
    releaseText: /** @param {string} amount */ (amount) =>
      `Another wallet may send the ${amount} then. Look first that the one that claimed it has not: ` +
      'the customer would be paid twice.',
  },
  deposits: {
    title: 'Deposits being confirmed',
    columns: ['Since', 'Account', 'Amount', 'Transaction', 'Confirmations'],
    none: 'Nothing is on its way.',
  },
  networks: {
    title: 'Networks',
    columns: ['Asset', 'Network', 'Fee', 'Sent at once up to', 'One person decides up to', 'Confirmations'],
    ways: { deposits: 'Deposits', withdrawals: 'Withdrawals' },
    none: 'Money comes and goes by hand: no network is set up. exctl network set does it.',
    isOpen: 'Open',
    closed: 'Closed',
    open: 'Open',
    close: 'Close',
    ask: /** @param {boolean} isOpen @param {string} way @param {string} name */ (isOpen, way, name) =>
      `${isOpen ? 'Close' : 'Open'} ${way.toLowerCase()}: ${name}`,
    closeText: 'New ones are refused at once. What is under way goes on.',
    openText: 'Customers can use them again at once.',
  },
  proposals: {
    title: 'Waits for a second person',
    columns: ['Until', 'Asked by', 'What', 'Agreed'],
    none: 'Nothing waits.',
    agree: 'Agree',
    refuse: 'Refuse',
    agreeText: /** @param {string} what */ (what) => `With enough people it is done at once: ${what}.`,
    refuseText: /** @param {string} what */ (what) => `It is not done, for nobody: ${what}.`,
    current: /** @param {string} value */ (value) => ` (currently ${value})`,
  },
  notice: {
    title: 'Announcement',
    none: 'Nothing is announced.',
    holds: /** @param {string} from @param {string} to */ (from, to) => `${from} to ${to}`,
    set: 'Announce',
    end: 'Take away',
    endText: 'It goes from every customer’s page within a minute.',
    setText: 'Every customer sees it on top of the page, from now until it is over. Times are UTC.',
    text: 'Text',
    from: 'Begins',
    until: 'Ends',
    stops: 'The exchange stands still meanwhile',
  },

  markets: {
    title: 'Markets',
    columns: ['Market', 'State'],
    none: 'No market of this name.',
    search: 'Search',
    states: MARKET_STATES,
    halt: 'Halt',
    resume: 'Resume',
    haltText: 'New orders are refused at once. Open orders stay in the book, and customers can cancel them.',
    resumeText: 'Orders are taken again at once, and trade with those that stayed in the book.',
  },

  orders: {
    title: 'Open orders',
    columns: ['Time', 'Account', 'Market', 'Side', 'Type', 'Price', 'Amount', 'Filled'],
    market: 'Market',
    account: 'Account',
    show: 'Show',
    none: 'No open orders.',
    cancel: 'Cancel',
    ask: /** @param {string} account @param {string} market */ (account, market) =>
      `Cancel the orders of ${account} on ${market}?`,
    askText: /** @param {number} count */ (count) =>
      `${many(count, 'open order')} of this list and any that came since leave the book. What is filled stays filled.`,
  },

  people: {
    title: 'Operators and services',
    columns: ['Name', 'Roles', 'State', 'Second factor'],
    none: 'Nobody but the admin token.',
    yes: 'Yes',
    no: 'No',
    lock: 'Lock',
    unlock: 'Let in',
    lockText: 'All logins of this person end at once, and no new one is let in. Nothing is lost.',
    unlockText: 'This person can log in again.',
    roles: 'Roles',
    rolesText: 'From now on this person may do what is ticked, and nothing else.',
    assign: 'Set roles',
    duties: {
      support: 'Invites, locks and lets in customers; cancels orders',
      risk: 'As support; approves withdrawals, sets limits, halts markets',
      treasury: 'Approves withdrawals, moves money by hand',
      admin: 'Runs markets and nodes, makes operators and keys',
      auditor: 'Reads accounts, money and the trail',
    },
  },

  audit: {
    title: 'What operators did',
    all: 'What happened',
    actors: /** @type {Record<string, string>} */ ({ token: 'Admin token', node: 'Exchange' }),
    columns: ['Time', 'Who', 'What', 'Record'],
    none: 'Nothing yet.',
    person: /** @param {number} id */ (id) => `Person ${id}`,
  },
};
