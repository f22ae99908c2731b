// operator: the words of the operator console's frame, overview and tables.
// Not here: the other pages (operator-desk), names and sentences that come from the exchange.

import { span } from '../core/time.js';

export const AFTER_APPROVAL = 'With two-person approval, nothing changes until another operator approves.';

/** @param {(number | string)[]} names @param {string} [word] */
const list = (names, word = 'and') =>
  names.length < 2 ? String(names[0] ?? '') : `${names.slice(0, -1).join(', ')} ${word} ${names.at(-1)}`;
/** @param {number} count @param {string} one */
export const many = (count, one) => `${count.toLocaleString('en')} ${one}${count === 1 ? '' : 's'}`;
const NUMBERS = ['no', 'one', 'two', 'three', 'four'];

/**
 * What each market state lets customers do.
 * @type {Record<string, string>}
 */
const MARKET_STATES = {
  TRADING: 'Trading',
  HALT: 'Halted',
  AUCTION: 'Auction',
  BREAK: 'Delisted',
  END_OF_DAY: 'End of day',
  CANCEL_ONLY: 'Cancel only',
};

/** @param {number} bytes */
export const size = (bytes) =>
  bytes >= 2 ** 30 ? `${Math.round(bytes / 2 ** 30).toLocaleString('en')} GiB` : `${Math.round(bytes / 2 ** 20)} MiB`;

/** @param {number} microseconds */
export const short = (microseconds) =>
  microseconds >= 1e6 ? `${(microseconds / 1e6).toFixed(1)} s` : `${(microseconds / 1000).toFixed(1)} ms`;

/**
 * The past tense of the verbs with which dialogs' titles start.
 * @type {Record<string, string | undefined>}
 */
const PAST = {
  Add: 'Added',
  Approve: 'Approved',
  Assign: 'Assigned',
  Book: 'Booked',
  Cancel: 'Cancelled',
  Clear: 'Cleared',
  Close: 'Closed',
  Decline: 'Declined',
  Dismiss: 'Dismissed',
  Edit: 'Changed',
  End: 'Ended',
  Halt: 'Halted',
  Hold: 'Held',
  Kill: 'Killed',
  Lift: 'Lifted',
  Lock: 'Locked',
  Open: 'Opened',
  Reject: 'Rejected',
  Release: 'Released',
  Remove: 'Removed',
  Resume: 'Resumed',
  Return: 'Returned',
  Revoke: 'Revoked',
  Set: 'Set',
  Unlock: 'Unlocked',
  Withdraw: 'Withdrew',
};

/**
 * Returns the result of a dialog, such as "Halted BTC/USDT." for the title "Halt BTC/USDT".
 * @param {string} title
 */
function resultOf(title) {
  const [, verb, rest] = /^(\w*)(.*?)\??$/s.exec(title) ?? [];
  return `${PAST[verb] ? PAST[verb] + rest : `Saved. ${verb}${rest}`}.`;
}

export const words = {
  noAnswer: 'This node is not responding.',
  missing: 'Not available in this node’s version.',
  operator: 'operator',
  live: 'Live',
  gone: 'No connection',
  leaderless: 'No leader',
  logIn: 'Log in',
  logOut: 'Log out',
  back: 'Back',
  none: '–',
  loading: 'Loading…',
  title: /** @param {string} page @param {string} name */ (page, name) => `${page} · ${name} operator console`,
  searching: 'Searching…',
  close: 'Close',
  copy: 'Copy',
  copied: 'Copied',
  pages: {
    overview: 'Overview',
    customers: 'Customers',
    reviews: 'Reviews',
    bank: 'Bank',
    markets: 'Markets',
    orders: 'Orders',
    money: 'Finance',
    settings: 'Settings',
    people: 'Operators',
    audit: 'Audit',
  },
  pager: { previous: 'Previous', next: 'Next', page: /** @param {number} count */ (count) => `Page ${count}` },
  form: {
    review: 'Review',
    missing: 'Enter a value.',
    number: 'Enter a number, such as 1500.25.',
    unit: /** @param {string} unit */ (unit) => `Enter the value in ${unit}, without another unit.`,
    integer: 'Enter a whole number.',
    twofold: /** @param {string} one @param {string} other */ (one, other) => `Write either ${one} or ${other}.`,
    decimals: /** @param {number} most */ (most) => `Use at most ${most} decimals.`,
    same: 'Nothing has changed.',
    note: 'Optional. Saved in the audit log, so leave out personal data.',
    unknown: 'The change may or may not have been made. Check before you repeat it.',
    waiting: 'Waiting for the exchange…',
    done: resultOf,
    proposed: /** @param {number} number */ (number) =>
      `Proposal ${number} was created. It takes effect once other operators approve it under Reviews.`,
  },

  loggingOut: {
    waiting: 'Logging out…',
    failed: 'The logout was not confirmed',
    failedText:
      'Logging out on every node needs a quorum. You can log out of this browser without one, ' +
      'but a copy of this login would stay valid for up to 12 hours.',
    retry: 'Try again',
    here: 'Log out here only',
    unrevoked: 'You are logged out of this browser only. A copy of that login would stay valid for up to 12 hours.',
  },

  signIn: {
    title: 'operator console',
    token: 'Admin token',
    tokenHint: 'The first line of the node’s --admin-token-file file.',
    byToken: 'Token',
    byName: 'Personal login',
    name: 'Username',
    password: 'Password',
    code: 'Authenticator code',
    missing: 'Enter your credentials.',
    expired: 'Your session has ended. Log in again to continue where you left off.',
    wrongToken: 'Invalid admin token for this node.',
    orPasskey: 'Leave empty to use your passkey',
    invited: 'I have an invitation or a password link',
  },
  accept: {
    title: 'Set up your login',
    link: 'Invitation or password link',
    password: 'New password',
    rule: 'Use several unrelated words. Operators also need an authenticator app, and can add passkeys afterwards.',
    go: 'Continue',
    scan: 'Scan this code with your authenticator app, then enter the code that it shows.',
    qr: 'QR code of the setup key',
    codes: 'Save these recovery codes now. Each replaces your second factor once, and they are not shown again.',
    done: /** @param {string} name */ (name) =>
      `The login of ${name} is ready. Log in with the next code from your app.`,
  },
  passkeys: {
    title: 'Your passkeys',
    columns: ['Name', 'Site', 'Added', 'Last used', ' >'],
    none: 'No passkeys. With one, you can approve without waiting for a new code.',
    add: 'Add passkey',
    name: 'Name of the passkey',
    password: 'Your password',
    text: 'Your other sessions are logged out. Codes from your authenticator app keep working.',
    remove: 'Remove',
    problems: {
      cancelled: 'No passkey was created, because the request was cancelled.',
      timeout: 'The passkey request timed out. Try again.',
      site: 'The browser does not allow passkeys at this address.',
      known: 'This device already has a passkey for you.',
      unsupported: 'This browser or device does not support the passkeys that the exchange accepts.',
    },
    otherSite: /** @param {string} site */ (site) =>
      `Passkeys work only if the console is opened at ${site}. The node’s admin-passkey-rp-id sets this name.`,
  },
  stale: {
    text: /** @param {string} since */ (since) =>
      `No response from this node since ${since}. Everything below may be out of date.`,
    others: 'Open this page on',
    node: /** @param {number} id */ (id) => `node ${id}`,
    tunnel: /** @param {number} id @param {string} address @param {string} host */ (id, address, host) =>
      `node ${id} (through a tunnel to ${address} on ${host})`,
  },
  code: { title: 'Verification', text: 'Enter a new authenticator code to continue.', name: 'Code', yes: 'Continue' },

  health: {
    asking: 'Checking the nodes',
    silent: /** @param {string} since */ (since) => `No response from this node since ${since}`,
    silentText: 'Data may be out of date. Open the console on another node.',
    still: 'The exchange is down',
    stillText: /** @param {number} here @param {number} all @param {number} needed @param {number[]} gone */ (
      here,
      all,
      needed,
      gone,
    ) =>
      `${here} of ${all} nodes ${here === 1 ? 'is' : 'are'} responding, but a quorum needs ${needed}. ` +
      `No acknowledged data is lost. Start node ${list(gone, 'or')}.`,
    different: /** @param {number[]} ids */ (ids) =>
      `State mismatch on ${ids.length === 1 ? 'node' : 'nodes'} ${list(ids)}`,
    differentText: 'A mismatched node stops serving clients and is rebuilt from the others.',
    gone: /** @param {number[]} ids @param {string} since */ (ids, since) =>
      `No response from ${ids.length === 1 ? 'node' : 'nodes'} ${list(ids)}${since ? ` since ${since}` : ''}`,
    goneText: /** @param {number} spare */ (spare) =>
      spare === 0
        ? 'Trading continues. One more node failure will stop the exchange.'
        : `Trading continues. The cluster can tolerate ${many(spare, 'more node failure')}.`,
    idle: /** @param {number} id @param {string} reason */ (id, reason) =>
      `Node ${id} is not ready${reason ? `: ${reason}` : ''}`,
    full: /** @param {number} id @param {number} bytes */ (id, bytes) => `Node ${id} has ${size(bytes)} of disk left`,
    fullText: 'Free up disk space. New orders are rejected when it runs out.',
    together: /** @param {string[]} names @param {string} zone */ (names, zone) =>
      `Nodes ${list(names)} are in the same zone: ${zone}`,
    togetherText: 'An outage of this zone would stop the exchange. Move a node to another zone.',
    well: 'All nodes healthy',
    wellText: /** @param {number} count @param {boolean} isEqual @param {number} spare */ (count, isEqual, spare) =>
      `${count} of ${count} nodes are serving clients${isEqual ? ' and have the same state' : ''}. ` +
      `The cluster can tolerate ${NUMBERS[spare] ?? spare} node failure${spare === 1 ? '' : 's'}.`,
  },

  figures: {
    title: 'Last 15 minutes',
    commands: 'Commands per second',
    commitTime: 'Commit latency (p99)',
    syncTime: 'Disk sync (p99)',
    slowestLag: 'Replication lag',
    connections: 'Connections',
    entries: /** @param {number} count */ (count) =>
      count === 1 ? '1 entry' : `${count.toLocaleString('en')} entries`,
  },

  nodes: {
    title: 'Nodes',
    columns: ['Node', 'Zone', 'Address', 'Role', 'Applied', 'Lag', 'Sync p99', 'Clock skew', 'Disk free', 'Memory'],
    version: 'Version',
    up: 'Uptime',
    checked: /** @param {number} index @param {number} equal @param {number} all */ (index, equal, all) =>
      `State checked at entry ${index.toLocaleString('en')}: ${equal} of ${all} match`,
    leader: 'Leader',
    follower: 'Follower',
    learner: 'Learner',
    never: 'Never seen',
    silent: /** @param {number} seconds */ (seconds) => `Offline for ${span(seconds)}`,
  },

  demo: {
    title: 'Failover test',
    text: 'The demo places ten orders per second and checks that every node has each acknowledged order.',
    waiting: 'Waiting for the first orders.',
    acknowledged: 'Orders acknowledged',
    found: /** @param {number} there */ (there) => (there === 1 ? 'Found on 1 node' : `Found on ${there} nodes`),
    lost: 'Lost',
    gap: 'Longest wait for a response',
    kill: 'Kill',
    killName: /** @param {number} id */ (id) => `Kill node ${id}`,
    ask: /** @param {number} id */ (id) => `Kill node ${id}?`,
    askText: /** @param {boolean} isLeader @param {number} spare */ (isLeader, spare) =>
      'The process is killed immediately, as in a crash. ' +
      (isLeader ? 'This node is the leader, so the others must elect a new one. ' : '') +
      (spare >= 0 ? 'Trading continues' : 'Trading stops without a quorum') +
      ', and the node restarts after 10 seconds.',
    own: ' It also serves this page, which freezes until then. Kill another node to watch the counters live.',
  },

  withdrawals: {
    title: 'Withdrawals awaiting approval',
    columns: ['Requested', 'Customer', 'Amount>'],
    to: 'To*',
    why: 'Held because*',
    none: 'No pending withdrawals.',
    approve: 'Approve',
    reject: 'Reject',
    agreed: /** @param {number} count @param {number} needed */ (count, needed) => `${count} of ${needed} approvals`,
    reason: 'Reason',
    /** What stands in the trail, and what it means. */
    reasons: {
      'not-by-the-customer': 'Not requested by the customer',
      'origin-unclear': 'Source of funds unclear',
      'address-refused': 'Address not allowed',
      'asked-by-customer': 'Cancelled at the customer’s request',
    },
    rejectText: /** @param {string} amount @param {string} account */ (amount, account) =>
      `${amount} will return to the available balance of ${account}.`,
  },

  money: {
    title: 'Funds and backups',
    held: 'Reserves',
    enough: 'Fully covered',
    short: /** @param {string[]} missing */ (missing) => `${list(missing)} not covered`,
    differs: 'The books differ from the bank’s',
    untold: 'No wallet report',
    findings: 'Findings of connectors',
    reversed: 'Reversed deposits',
    underway: 'Withdrawals in progress',
    coming: 'Pending deposits',
    backup: 'Latest snapshot on this node',
    noBackup: 'None since startup',
    ago: /** @param {string} time */ (time) => `${time} ago`,
  },
  holdings: {
    title: 'Liabilities and holdings',
    columns: ['Asset', 'Owed>', 'Of which fees>', 'Not credited>', 'In wallets>', 'In flight>', 'Surplus>', 'As of>'],
    none: 'No balances and no wallet reports.',
  },
  reversals: {
    title: 'Reversed deposits',
    columns: ['Reported', 'Customer', 'Credited>', 'Transaction', 'Chain status'],
    none: 'No reversed deposits.',
    states: /** @type {Record<string, string>} */ ({
      gone: 'Dropped by the network',
      unconfirmed: 'Lost confirmations',
      changed: 'Different amount or recipient',
      confirmed: 'Confirmed again',
    }),
    clear: 'Clear',
    clearText: /** @param {string} amount @param {string} account */ (amount, account) =>
      `Withdrawals from ${account} can be approved automatically again. This does not debit the ${amount}.`,
  },
  checklist: {
    title: 'Go-live checklist',
    columns: ['Severity', 'Open item*', 'How to settle it*'],
    none: 'Nothing is open.',
    again: 'Check again',
    danger: 'Danger',
    warning: 'Warning',
  },
  restore: {
    title: 'Steps after the restore',
    problem: 'Open step',
    remedy: 'What to do',
    confirm: 'Confirm',
    open: 'Open the exchange',
    held: 'Held after a restore',
    kept: /** @param {number} index @param {string} time */ (index, time) =>
      `The last kept log entry is ${index}, from ${time} UTC.`,
    warnings: /** @type {Record<string, string>} */ ({
      access: 'Any key or login whose revocation you have not repeated works again.',
      network: 'A paid withdrawal that is not recorded as sent can then be paid again or refunded.',
      manual: 'A paid withdrawal that is not recorded as sent can then be paid again or refunded.',
      open: 'Customers can log in and trade again. Networks that are not confirmed stay held.',
    }),
  },
  payments: {
    title: 'Withdrawals in progress',
    columns: ['Requested', 'Customer', 'Amount>', 'To', 'Status'],
    none: 'No withdrawals in progress.',
    release: 'Release',
    releaseText: /** @param {string} amount */ (amount) =>
      `Another wallet can then send the ${amount}. First check that the wallet that claimed it has not sent it, ` +
      'or the customer will be paid twice.',
  },
  deposits: {
    title: 'Pending deposits',
    columns: ['Seen', 'Customer', 'Amount>', 'Transaction'],
    none: 'No pending deposits.',
  },
  networks: {
    title: 'Networks',
    columns: ['Asset', 'Network', 'Fee>', 'Auto-approval limit>', 'Single-approver limit>', 'Confirmations>'],
    ways: { deposits: 'Deposits', withdrawals: 'Withdrawals' },
    none: 'No networks are configured, so deposits and withdrawals are manual.',
    isOpen: 'Active',
    closed: 'Closed',
    open: 'Open',
    close: 'Close',
    ask: /** @param {boolean} isOpen @param {string} way @param {string} name */ (isOpen, way, name) =>
      `${isOpen ? 'Close' : 'Open'} ${way.toLowerCase()}: ${name}`,
    closeText: `New requests are rejected. Those in progress continue. ${AFTER_APPROVAL}`,
    openText: `Customers can then make new requests. ${AFTER_APPROVAL}`,
  },
  proposals: {
    title: 'Proposals awaiting approval',
    columns: ['Proposal', 'Expires', 'Proposed by', 'Action*', 'Approved by'],
    none: 'No pending proposals.',
    agree: 'Approve',
    refuse: 'Reject',
    ask: /** @param {string} verb @param {number} number */ (verb, number) => `${verb} proposal ${number}`,
    agreeText: /** @param {string} what */ (what) => `${what} This takes effect once it has all required approvals.`,
    refuseText: /** @param {string} what */ (what) => `${what} This proposal will be discarded.`,
    current: /** @param {string} value */ (value) => ` (currently ${value})`,
    own: 'Waiting for another operator',
    withdraw: 'Withdraw',
    mark: /** @param {number} number */ (number) => `Proposal ${number} open`,
  },
  links: {
    invitation: 'Invitation link',
    password: 'Password link',
    text: 'The link lets its holder choose a password, and revokes earlier links. The audit log records it.',
    mail: 'Email the link instead of showing it',
    issue: 'Issue link',
    mailed: 'The link was sent by email.',
    /** @param {string} name @param {string} from empty if the link works at once @param {string} until */
    pass: (name, from, until) =>
      `Pass this link to ${name} through a channel that you trust. ` +
      `It works once, ${from && `from ${from} `}until ${until}.`,
  },
  notice: {
    title: 'Announcement',
    none: 'No announcement.',
    holds: /** @param {string} from @param {string} to */ (from, to) => `${from} to ${to}`,
    set: 'Publish',
    end: 'Remove',
    endText: 'The announcement will disappear for all customers within a minute.',
    setText: 'All customers will see it at the top of the page from now until the end time. Times are in UTC.',
    text: 'Message',
    from: 'Start',
    until: 'End',
    stops: 'The exchange is unavailable during this period',
  },

  markets: {
    title: 'Markets',
    columns: ['Market', 'Status'],
    none: 'No markets found.',
    search: 'Search',
    states: MARKET_STATES,
    halt: 'Halt',
    resume: 'Resume',
    haltText: 'New orders are rejected immediately. Open orders stay in the book, and customers can cancel them.',
    resumeText: 'New orders are accepted immediately and can match the orders still in the book.',
  },

  orders: {
    title: 'Open orders',
    history: 'Order history',
    columns: ['Order', 'Market', 'Side', 'Type', 'Trigger>', 'Price>', 'Amount>', 'Filled>', 'Average fill>'],
    trades: 'Trades',
    tradeColumns: [
      ...['Time', 'Trade', 'Order', 'Market', 'Side', 'Role', 'Price>', 'Amount>', 'Total>', 'Fee>'],
      ...['Other party', ' >'],
    ],
    noTrades: 'No trades on this market.',
    time: 'Time',
    status: 'Status',
    states: /** @type {Record<string, string>} */ ({ NEW: 'Open', CANCELED: 'Cancelled', EXPIRED_IN_MATCH: 'Expired' }),
    reasons: /** @type {Record<string, string>} */ ({
      REJECTED: 'Failed the market’s checks when it was due to start',
      EXCHANGE_CANCELED: 'The market was delisted',
      OCO_TRIGGER: 'Its linked order traded or triggered',
      OTO_PHASE_ONE_EXPIRED: 'Its entry ended without a complete fill',
      UNFILLED_IOC_QUANTITY_EXPIRED: 'Could not trade at once at its price',
      UNFILLED_FOK_ORDER_EXPIRED: 'Could not fill completely at its price',
      INSUFFICIENT_LIQUIDITY: 'The book had no more orders',
      EXECUTION_RULE_PRICE_RANGE_EXCEEDED: 'The next price was outside the slippage limit or the execution range',
      MATCH_LIMIT_REACHED: 'Reached the limit of matches',
      INSUFFICIENT_FUNDS: 'The balance did not cover it',
      WOULD_TAKE_LIQUIDITY: 'The market had already passed this take profit',
      OPERATOR_CANCELED: 'By an operator',
      COUNTDOWN_CANCELED: 'By the dead man’s switch',
    }),
    selfTrade: 'Self-trade prevention',
    triggered: 'Triggered',
    rests: 'Triggered, waits for its price',
    market: 'Market',
    allMarkets: 'All markets',
    account: 'Customer',
    show: 'Show',
    none: 'No open orders.',
    noHistory: 'No orders on this market.',
    cancel: 'Cancel',
    cancelOne: 'Cancel order',
    cancelAll: 'Cancel all orders',
    ask: /** @param {number} id @param {string} account */ (id, account) => `Cancel order ${id} of ${account}`,
    askText: 'Only this order is cancelled. Its fills stay, and its remaining funds are unlocked.',
    listText: 'This order belongs to a linked list, so the other orders of that list are cancelled too.',
    allText: 'Every open order of this customer is cancelled, on all markets. Existing fills are not affected.',
  },

  people: {
    title: 'Operators and services',
    columns: ['Name', 'Roles', 'Status', '2FA'],
    none: 'No operators or services yet. Only the admin token has access.',
    yes: 'Yes',
    no: 'No',
    factor: /** @param {number} count */ (count) => (count ? `App, ${many(count, 'passkey')}` : 'App'),
    invite: 'Invite operator',
    inviteText: 'You get a link to pass on. With it, the operator chooses a password and sets up a second factor.',
    name: 'Username or email',
    noRole: 'select at least one role',
    afterApproval: /** @param {number} number */ (number) =>
      `Proposal ${number} was created. Once it is approved, select “Invitation link” beside the new user.`,
    close: 'Remove',
    closeText: 'This login is closed permanently, and its unused links are revoked. Its audit records stay.',
    created: 'Credentials that still work',
    createdText: 'This operator created them and has seen their secrets. Replace each one, then revoke it.',
    createdUnknown: 'The audit log could not be read. Search it for the services and keys that this operator created.',
    createdService: /** @param {{ name: string, roles: string[] }} service */ ({ name, roles }) =>
      `The token of the service ${name} (${roles.join(', ')})`,
    createdKey: /** @param {{ apiKey: string, account: string, label: string }} key */ ({ apiKey, account, label }) =>
      `The API key ${apiKey.slice(0, 8)}… of ${account}${label && ` (${label})`}`,
    resetFactor: 'Reset 2FA',
    resetText:
      'The app and all passkeys are removed in 24 hours, unless the operator logs in first. ' +
      'Then issue a password link, with which the operator sets up a new app.',
    lock: 'Lock',
    unlock: 'Unlock',
    lockText: 'This user is logged out everywhere and cannot log in until unlocked. Their unused links are revoked.',
    unlockText: 'This user will be able to log in again.',
    roles: 'Roles',
    rolesText: 'This user will have only the selected roles.',
    assign: 'Set roles',
    duties: {
      support: 'Invites, locks and unlocks customers; cancels orders',
      risk: 'Same as support; also approves withdrawals, sets limits and halts markets',
      treasury: 'Approves withdrawals and moves funds manually',
      admin: 'Manages markets, nodes, operators and API keys',
      auditor: 'Views accounts, funds and the audit log',
    },
  },

  audit: {
    title: 'Recent operator activity',
    all: 'Audit log',
    actors: /** @type {Record<string, string>} */ ({ token: 'Admin token', node: 'Exchange' }),
    columns: ['Time', 'By', 'Action*', 'Concerns', 'Record>'],
    none: 'No records found.',
    person: /** @param {number} id */ (id) => `User ${id}`,
  },
};
