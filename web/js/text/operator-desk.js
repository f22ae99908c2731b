// operator-desk: the words of the console's pages for customers, reviews, markets, finance, settings and audit.
// Not here: the console's frame and overview (operator).

import { AFTER_APPROVAL, many } from './operator.js';

/**
 * @typedef {{ name: string, label: string, hint?: string, isOptional?: boolean, options?: Record<string, string>,
 *   kind?: 'word' | 'amount' | 'integer' | 'flag', zero?: string }} Setting
 */

/** @type {Record<string, string>} */
const HOLD_REASONS = {
  cancelAfterRestore: 'A lock or an account recovery cancels it when its network is confirmed, unless it was paid',
  mayBePaid: 'A lock, a recovery or a reversal has revoked its approval. It may be paid already, or be an intruder’s',
  creditMax: 'Above the daily limit for automatic credit',
  bookedByHand: 'Already booked manually',
  capacity: 'Above the asset’s capacity',
  mayReplaceHeld: 'May replace a held deposit',
  discarded: 'Discarded before, and reported again',
  accountClosed: 'The account is closed',
  noTransaction: 'Sent by a contract, so there is no transaction to screen',
  notCreditable: 'Deposits were off, or a minimum or limit excluded it',
  restored: 'It may have been returned before the restore',
  'screening-unavailable': 'The screening service did not respond',
  'return-failed': 'The return failed',
  'return-cancelled': 'The return was cancelled',
  'return-rejected': 'The return was rejected',
};

/** @type {Record<string, string>} */
const LOCK_SOURCES = {
  customer: 'The customer',
  link: 'The link in an email',
  operator: 'The operator',
  service: 'The service',
  token: 'The admin token',
  exchange: 'The exchange',
  unknown: 'Earlier causes are in the audit log',
};

const customers = {
  title: 'Customers',
  columns: ['Customer', 'Email', 'Status', 'Level', 'Created', 'Found by'],
  none: 'No customers yet.',
  search: 'Find a customer',
  searchHint: 'Email, name, account, order or trade id, address or transaction',
  go: 'Search',
  invite: 'Invite customer',
  noAddress: 'name must be an address such as ada@example.com',
  inviteText: 'A new account is opened. The customer gets a link with which to choose a password.',
  notFound: 'No customer matches. Enter a whole email address, id or address, or a whole word of a name.',
  many: 'More customers may match. Enter the full name or the email address.',
  signUps: 'Sign-ups awaiting approval',
  signUpColumns: ['Customer', 'Email', 'Signed up'],
  noSignUps: 'No pending sign-ups.',
  unowned: 'API keys only',
  states: /** @type {Record<string, string>} */ ({
    invited: 'Invited',
    pending: 'Pending',
    active: 'Active',
    locked: 'Locked',
    closed: 'Closed',
    erased: 'Erased',
  }),
  orderOn: /** @param {string} symbol */ (symbol) => `Order on ${symbol}`,
  tradeOn: /** @param {string} symbol */ (symbol) => `Trade on ${symbol}`,
  matches: /** @type {Record<string, string>} */ ({
    email: 'Email',
    formerEmail: 'Former email',
    account: 'Account',
    name: 'Name',
    key: 'API key',
    tag: 'Deposit tag',
    withdrawal: 'Withdrawal id',
    deposit: 'Deposit id',
    reference: 'Reference of a correction',
    address: 'Address',
    transaction: 'Transaction',
  }),
  changes: {
    approve: {
      path: 'unlock',
      label: 'Approve',
      text: 'The customer can then deposit, trade and withdraw within the limits of their level.',
      isBad: false,
    },
    decline: {
      path: 'close',
      label: 'Decline',
      text: 'The account is closed permanently, and the customer can no longer log in.',
      isBad: true,
    },
    close: {
      path: 'close',
      label: 'Close account',
      text:
        'The account is closed permanently, and the customer can no longer log in or trade. ' +
        'Withdrawals that no wallet has claimed are cancelled. ' +
        'Remaining balances stay until an operator pays them out. Open orders stay until they are cancelled.',
      isBad: true,
    },
    lock: {
      path: 'lock',
      label: 'Lock',
      text:
        'The customer is logged out everywhere and cannot log in, place orders or move funds. ' +
        'Withdrawals that are not yet being sent are cancelled, recently added withdrawal addresses are removed, ' +
        'and API keys that can withdraw are revoked. Unlocking does not restore them. ' +
        'Open orders stay in the book until they are cancelled.',
      isBad: true,
    },
    unlock: {
      path: 'unlock',
      label: 'Unlock',
      text:
        'Whoever has the current email address and password can log in, trade and withdraw again. ' +
        'After a takeover, use Recover account instead.',
      isBad: false,
    },
    resetFactor: {
      path: 'end-factors',
      label: 'Reset 2FA',
      text:
        'The app and all passkeys are removed in 24 hours, unless the customer first logs in with one or changes ' +
        'them. Withdrawals are blocked for four days. Recently added withdrawal addresses are removed, unsent ' +
        'withdrawals to them are cancelled, and API keys that can withdraw are revoked.',
      isBad: true,
    },
    keepFactor: {
      path: 'keep-factors',
      label: 'Cancel 2FA reset',
      text: 'The second factor stays in place. The withdrawal hold is not lifted.',
      isBad: false,
    },
    liftHold: {
      path: 'lift-hold',
      label: 'Lift hold',
      text: 'The customer can withdraw again. The hold protects an account after its credentials change.',
      isBad: true,
    },
  },
};

const customer = {
  title: 'Account',
  status: 'Status',
  email: 'Email',
  name: 'Name',
  parent: 'Sub-account of',
  id: 'Account id',
  created: 'Created',
  level: 'Verification level',
  levels: { 0: '0', 1: '1', 2: '2', 3: '3' },
  until: /** @param {number} level @param {string} time */ (level, time) => `${level}, until ${time}`,
  factor: 'Second factor',
  on: /** @param {number} count */ (count) => (count ? `On, with ${many(count, 'passkey')}` : 'On'),
  off: 'Off',
  factorEnds: /** @param {string} time */ (time) => `Removed at ${time}`,
  withdrawals: 'Withdrawals',
  watched: 'Always reviewed',
  debt: 'Debt',
  owes: /** @param {string} amount */ (amount) => `Owes ${amount}, so cannot trade or withdraw`,
  hold: 'Withdrawal hold',
  heldUntil: /** @param {string} time */ (time) => `Until ${time}`,
  address: /** @param {string} network */ (network) => `${network} deposit address`,
  tag: /** @param {string} tag */ (tag) => `, tag ${tag}`,
  lockedBy: 'Locked by',
  /** @param {{ source: string, name: string | null, note: string }} lock @param {string} time */
  lock: ({ source, name, note }, time) =>
    `${[LOCK_SOURCES[source] ?? source, name].filter(Boolean).join(' ')}, ${time}${note && `: ${note}`}`,
  formerEmail: /** @param {string} time */ (time) => `Email until ${time}`,
  recover: 'Recover account',
  recoverText:
    'First verify the owner’s identity. The account is unlocked under their address. Its password, second factors, ' +
    'API keys and saved addresses are removed, and withdrawals are held for three days. Both addresses get a notice.',
  ownerEmail: 'Owner’s email address',
  ownerEmailHint: 'Show personal data lists the account’s former addresses.',
  reveal: 'Show personal data',
  revealText: 'This shows the email addresses, name and devices. The audit log records that you viewed them.',
  hidden: 'Hidden',
  setLevel: 'Set level',
  levelText: 'The level determines the customer’s daily withdrawal limits.',
  levelEffect: /** @param {number} old @param {number} level @param {string} [until] */ (old, level, until) =>
    `The level changes from ${old} to ${level}, ${until ? `until ${until}` : 'with no expiry'}.`,
  levelLimits: /** @param {string[]} limits */ (limits) =>
    limits.length ? `Daily withdrawal limits: ${limits.join(', ')}.` : 'This level allows no withdrawals.',
  levelUntil: 'Valid until',
  levelHint: 'Optional. After this day (UTC), the level drops by one.',
  watch: 'Watch',
  watchText: 'Every withdrawal of this customer will need a review, whatever its amount.',
  unwatch: 'Stop watching',
  unwatchText: 'Withdrawals within the auto-approval limit will no longer need a review.',
  endSessions: 'End sessions',
  endSessionsText: 'The customer is logged out on every device, and can log in again. API keys keep working.',
  revoke: 'Revoke',
  revoked: 'Revoked',
  revokeText: 'Requests with this key are rejected immediately. This cannot be undone. Open orders stay in the book.',
  anyAddress: 'Any',
  noExpiry: 'Never',
  audit: 'Audit records',
  book: 'Book funds',
  bookText: 'This changes the balance, for money that moved outside the exchange. It sends no coins.',
  direction: 'Booking',
  directions: { deposits: 'Credit a deposit', withdrawals: 'Debit a withdrawal' },
  asset: 'Asset',
  reference: 'Reference',
  referenceHint: 'Such as the bank’s transfer id, in ASCII without spaces. A reference is booked only once.',
  bookEffect: /** @param {boolean} isCredit @param {string} amount @param {string} account */ (
    isCredit,
    amount,
    account,
  ) => (isCredit ? `${amount} is credited to ${account}.` : `${amount} is debited from ${account}.`),
  booked: 'This reference was already booked. Nothing was booked again.',
  payeeList: {
    title: 'Saved addresses',
    columns: ['Added', 'Asset', 'Network', 'Address*', 'Tag', 'Usable from'],
    none: 'No saved addresses.',
  },
  tabs: { balances: 'Balances', trading: 'Trading', funding: 'Funding', access: 'Access', audit: 'Audit log' },
  balanceList: { title: 'Balances', columns: ['Asset', 'Available>', 'Locked>', 'Total>'], none: 'No balances.' },
  movementList: { title: 'Funds movements', columns: ['Time', 'Amount>', 'Cause*', 'Id', ' >'], none: 'No movements.' },
  statement: 'Download statement',
  /** @param {{ cause: string, amount: string, otherAccount?: string, txId?: string, corrects?: string }} movement */
  cause({ cause, amount, otherAccount, txId, corrects }) {
    const other = otherAccount ? ` ${amount.startsWith('-') ? 'to' : 'from'} ${otherAccount}` : '';
    if (corrects) return `Correction of ${corrects}${other && `,${other}`}`;
    if (cause === 'deposit') return `Deposit${txId && txId.length <= 40 ? ` ${txId}` : ''}`;
    return { transfer: `Transfer${other}`, withdrawal: 'Withdrawal' }[cause] ?? 'Booked by hand';
  },
  withdrawalList: {
    title: 'Withdrawals',
    columns: ['Requested', 'Amount>', 'Network', 'Address*', 'Transaction', 'Status'],
    none: 'No withdrawals.',
  },
  depositList: {
    title: 'Deposits by chain or bank',
    columns: ['Seen', 'Amount>', 'Network', 'Transaction*', 'Status'],
    none: 'No such deposits.',
  },
  keyList: {
    title: 'API keys',
    columns: ['Key', 'Label*', 'Permissions', 'IP addresses*', 'Created', 'Expires', ' >'],
    none: 'No API keys.',
  },
  sessionList: { title: 'Sessions', columns: ['Opened', 'Last used', 'IP address', 'Browser*'], none: 'No sessions.' },
};

const review = {
  open: 'Review',
  title: /** @param {string} amount */ (amount) => `Review withdrawal of ${amount}`,
  approveText: 'Approving releases it for payment. It cannot be recalled once a wallet has claimed it.',
  firstText: 'Your approval is recorded. The withdrawal is paid only after another operator also approves it.',
  recorded: /** @param {number} count @param {number} needed */ (count, needed) =>
    `Approval recorded: ${count} of ${needed}. Another operator must also approve.`,
  done: /** @param {string} amount */ (amount) => `Approved the withdrawal of ${amount}.`,
  customer: 'Customer',
  amount: 'Amount',
  fee: 'Fee',
  arrives: 'Recipient gets',
  approved: 'You have approved this withdrawal. Another operator must also approve it.',
  screening: 'This withdrawal cannot be approved yet.',
  denied: 'Approving it needs the risk or treasury role.',
  by: /** @param {string[]} names */ (names) => ` (${names.join(', ')})`,
  network: 'Network',
  address: 'Address',
  tag: 'Tag',
  requested: 'Requested',
  approvals: 'Approvals',
  standing: 'Customer',
  level: /** @param {number} level */ (level) => `, level ${level}`,
  left: 'Balance afterwards',
  paidBefore: 'Paid to this address',
  times: /** @param {number} count */ (count) => many(count, 'time'),
  never: /** @param {boolean} hasMore */ (hasMore) => (hasMore ? 'Not in the last 100 withdrawals' : 'Never'),
  movements: 'Latest movements',
  activity: 'Recent activity',
  flagged: 'Flagged',
  causes: /** @type {Record<string, string[]>} */ ({
    screening: ['Being screened', 'It cannot be approved until the screening service has responded.'],
    depositReversed: ['Deposit reversed', 'The balance may include funds that never arrived.'],
    manual: ['Manual request', 'It was not requested through the customer’s address book, so it needs an approval.'],
    watched: ['Watched customer', 'All of this customer’s withdrawals are reviewed.'],
    first: ['First withdrawal', 'The customer has not completed a withdrawal yet.'],
    aboveOneMax: ['Above the single-approver limit', 'The total of the last 24 hours needs two approvals.'],
    aboveAloneMax: ['Above the auto-approval limit', 'The amount exceeds the network’s limit.'],
    dailyTotal: ['Daily total', 'No other rule applies now. The 24-hour total was probably above the limit.'],
  }),
};

const deposits = {
  held: 'Held deposits',
  needsLevel: /** @param {number} level */ (level) => `Needs verification level ${level}`,
  noneHeld: 'No held deposits.',
  why: 'Held because',
  /** @param {string} id @param {string} amount @param {string} account */
  similar: (id, amount, account) =>
    `Its id resembles ${id} (${amount} for ${account}). Release it if it is another transfer, and otherwise merge it.`,
  differs: 'Its customer or amount differs, so it is probably another transfer.',
  merged: /** @param {string} id */ (id) => `Merged with ${id}`,
  transaction: 'Transaction',
  confirmations: 'Confirmations',
  states: /** @type {Record<string, string>} */ ({
    pending: 'Confirming',
    credited: 'Credited',
    gone: 'Dropped',
    small: 'Below the minimum',
    returned: 'Returned',
  }),
  reviews: /** @type {Record<string, string>} */ ({ screening: 'Screening', held: 'Held', returning: 'Returning' }),
  changes: {
    hold: { label: 'Hold', text: 'The deposit is not credited until an operator releases it.', isBad: true },
    release: { label: 'Release', text: 'The customer is credited as soon as the deposit is confirmed.', isBad: false },
    return: { label: 'Return', text: 'The funds are sent to the return address, not credited.', isBad: true },
    merge: { label: 'Merge', text: 'Nothing is credited, because the deposit is already booked.', isBad: false },
    discard: { label: 'Discard', text: 'The deposit is forgotten. Use this only if it never arrived.', isBad: true },
  },
  returnTo: 'Return address',
  returnHint: 'Ask the sender for it. The sending address may belong to another exchange.',
  assetAndNetwork: 'Asset and network',
};

const markets = {
  columns: ['Slippage limit>', 'Tick size>', 'Step size>', 'Minimum value>', 'Maker fee>', 'Taker fee>'],
  add: 'List market',
  addText: 'The market opens with an auction, or starts halted so that you can check it before the first order.',
  /** @param {string} name @param {boolean} hasAuction */
  addEffect: (name, hasAuction) =>
    `${name} ${hasAuction ? 'opens with an auction' : 'appears to customers as halted'}.`,
  base: 'Base asset',
  quote: 'Quote asset',
  tickHint: 'The price increment, in the quote asset.',
  stepHint: 'The amount increment, in the base asset.',
  notionalHint: 'Optional. In the quote asset.',
  maker: 'Maker fee',
  taker: 'Taker fee',
  editFilters: 'Filters',
  filtersText: 'New orders must meet these filters. Open orders are not affected. A limit of 0 means no limit.',
  filters: {
    tickSize: 'Tick size',
    stepSize: 'Step size',
    minPrice: 'Minimum price',
    maxPrice: 'Maximum price',
    minQuantity: 'Minimum amount',
    maxQuantity: 'Maximum amount',
    minNotional: 'Minimum order value',
    maxNotional: 'Maximum order value',
    marketMaxQuantity: 'Maximum market order',
    maxOpenOrders: 'Open orders per customer',
    slippageLimit: 'Slippage limit',
  },
  slippageHint: 'How far stop and market orders may trade from their trigger or the market price: 0.1 to 50 %.',
  defaultSlippageHint: 'Optional. For stop and market orders. The default is 10 %.',
  /** @param {number} outside @param {number} open */
  filtersEffect: (outside, open) =>
    `Outside the new filters: ${outside} of ${many(open, 'open order')}.${outside ? ' They stay open.' : ''}`,
  editFees: 'Fees',
  feesText: 'These rates apply to new orders of all customers who have no rates of their own.',
  /** @param {boolean} isTotal whether every customer has a tier */
  overridden: (isTotal) =>
    `Fee tiers override this market's fees${isTotal ? '' : ' for customers who reach the first tier'}. ` +
    'Edit the tiers to change those fees.',
  byTier: 'By tier',
  /** @param {string} rate */ belowTiers: (rate) => `${rate} or by tier`,
  assets: 'Assets',
  noAssets: 'No assets yet.',
  addAsset: 'List asset',
  addAssetText: 'An asset cannot be renamed or removed, and its number of decimals cannot change.',
  ticker: 'Ticker',
  scale: 'Decimals',
  capacity: 'Capacity',
  capacityEffect: /** @param {string} amount */ (amount) =>
    `All balances together can reach ${amount}, and deposits beyond that are held. ` +
    'Each decimal less allows ten times as much.',
  limit: 'Order limit',
  orderMax: 'Maximum per order',
  limitText: 'Larger orders are rejected on every market of this asset. 0 means no limit.',
};

const finance = {
  totals: 'Totals',
  currency: 'Currency',
  owed: 'Owed',
  held: 'In wallets and in flight',
  missing: 'Not covered',
  feeAccount: 'Fee account',
  volume: 'Trading volume',
  revenue: 'Fee revenue',
  coverage: 'Lowest coverage',
  noCoverage: 'No record',
  /** @param {string[]} unpriced */
  method: (unpriced) =>
    'All amounts are converted at the last prices, and days are in UTC. Coverage is that of the least covered ' +
    'asset at the day’s first wallet report; today’s is current.' +
    (unpriced.length ? ` Left out for lack of a price: ${unpriced.join(', ')}.` : ''),
  allWallets: 'All wallets',
  countedOnce: /** @param {string} wallet */ (wallet) => `${wallet} (counted under another network)`,
  period: 'Period',
  periods: { 7: 'Last 7 days', 31: 'Last 31 days', 92: 'Last 92 days' },
  findings: {
    title: 'Findings of connectors',
    columns: ['Found', 'Network', 'Problem*', ' >'],
    none: 'No connector reports a problem.',
  },
  dismiss: 'Dismiss',
  dismissTitle: 'Dismiss this finding?',
  dismissText:
    'Dismiss it only when you have settled it, because the connector will not report it again. ' +
    'If it names an unpaid withdrawal, the connector also stops paying that withdrawal.',
  wallets: {
    title: 'Wallets',
    columns: ['Asset', 'Network', 'Wallet', 'Balance>', 'Reported>'],
    none: 'No connector has reported a wallet.',
  },
  byDay: {
    title: 'Fee revenue by day',
    columns: ['Day (UTC)', 'Asset', 'Trades>', 'Withdrawals>', 'Total>'],
    none: 'No fees in this period.',
  },
  byMarket: {
    title: 'Trading fees by day and market',
    columns: ['Day (UTC)', 'Market', 'Asset', 'Fees>'],
    none: 'No trading fees in this period.',
  },
};

const LEVELS = { 0: 'None', 1: '1', 2: '2', 3: '3' };
const KEEPS = '0 keeps them.';

const settings = {
  addNetwork: 'Add network',
  addNetworkText: 'The network starts closed. To open, it needs its limits and an address format or pattern.',
  replaces: 'This network already exists. Its terms will be replaced, and it will be closed.',
  networkText: 'The new terms apply to deposits and withdrawals from now on.',
  network: /** @type {Setting[]} */ ([
    { name: 'fee', label: 'Withdrawal fee', kind: 'amount' },
    { name: 'step', label: 'Withdrawal step', kind: 'amount' },
    { name: 'min', label: 'Minimum withdrawal', kind: 'amount' },
    { name: 'max', label: 'Maximum withdrawal', kind: 'amount', zero: 'No limit', hint: '0 means no limit.' },
    { name: 'aloneMax', label: 'Auto-approval limit', kind: 'amount', hint: 'Per customer in 24 hours.' },
    { name: 'oneMax', label: 'Single-approver limit', kind: 'amount', hint: 'Above it, two operators approve.' },
    { name: 'depositMin', label: 'Minimum deposit', kind: 'amount' },
    { name: 'confirmations', label: 'Confirmations', kind: 'integer', hint: 'For a bank, enter 1.' },
    { name: 'creditMax', label: 'Automatic credit limit', kind: 'amount', hint: 'In 24 hours. The rest is held.' },
    { name: 'networkFeeMax', label: 'Network fee limit', kind: 'amount', hint: 'In 24 hours. A bank needs none.' },
    { name: 'addressFormat', label: 'Address format', kind: 'word', isOptional: true, hint: 'segwit:bc, iban, …' },
    { name: 'addressPattern', label: 'Address pattern', isOptional: true, hint: 'A regular expression.' },
    { name: 'tagPattern', label: 'Tag pattern', isOptional: true, hint: 'A regular expression.' },
    { name: 'sharedAddress', label: 'Shared deposit address', kind: 'word', isOptional: true },
    { name: 'holder', label: 'Holder of the bank account', isOptional: true },
    { name: 'exactStep', label: 'The step also applies to fees and operators', kind: 'flag' },
    { name: 'needsTag', label: 'Withdrawals need a tag', kind: 'flag' },
    { name: 'screening', label: 'Screen deposits and withdrawals', kind: 'flag' },
    { name: 'default', label: 'Default network of the asset', kind: 'flag' },
  ]),
  allowances: 'Daily withdrawal limits',
  allowanceText: 'A customer at each verification level can withdraw this much in 24 hours. 0 allows no withdrawals.',
  level: /** @param {number} level */ (level) => `Level ${level}`,
  policy: {
    title: 'Policy',
    text: `Data past a retention period is deleted permanently. ${AFTER_APPROVAL}`,
    fields: /** @type {Setting[]} */ ([
      { name: 'signUp', label: 'Sign-up', options: { off: 'By invitation', approval: 'With approval', open: 'Open' } },
      { name: 'others', label: 'Approvals by other operators', kind: 'integer', options: { 0: '0', 1: '1', 2: '2' } },
      { name: 'newAddressHours', label: 'Hours until a new address is usable', kind: 'integer' },
      { name: 'movementsMax', label: 'Maximum stored funds movements', kind: 'integer' },
      { name: 'keepDays', label: 'Days to keep closed customers', kind: 'integer', hint: KEEPS, zero: 'Forever' },
      { name: 'auditDays', label: 'Days to keep audit records', kind: 'integer', hint: KEEPS, zero: 'Forever' },
      { name: 'depositLevel', label: 'Verification level for deposits', kind: 'integer', options: LEVELS },
      { name: 'tradeLevel', label: 'Verification level for trading', kind: 'integer', options: LEVELS },
      { name: 'verificationUrl', label: 'Verification page', kind: 'word', isOptional: true, hint: 'An https URL.' },
      { name: 'requiresFactor', label: 'Customers need a second factor', kind: 'flag' },
      { name: 'requiresPeople', label: 'Restrict the admin token', kind: 'flag' },
    ]),
    bypass:
      'The admin token can still move funds without approval. To prevent that, select “Restrict the admin token”.',
  },
  limits: {
    title: 'Open orders per customer',
    text: 'These limits count across all markets, and apply to new orders. 0 means no limit.',
    fields: /** @type {Setting[]} */ ([
      { name: 'maxOrders', label: 'All orders', kind: 'integer', zero: 'No limit' },
      { name: 'maxAlgoOrders', label: 'Stop orders', kind: 'integer', zero: 'No limit' },
      { name: 'maxIcebergOrders', label: 'Iceberg orders', kind: 'integer', zero: 'No limit' },
      { name: 'maxOrderLists', label: 'Order lists', kind: 'integer', zero: 'No limit' },
    ]),
  },
  features: {
    title: 'Enabled features',
    text: 'A disabled feature is rejected on all markets immediately. Open orders stay, and can always be cancelled.',
    names: /** @type {Record<string, string>} */ ({
      limitOrders: 'Limit orders',
      marketOrders: 'Market orders',
      stopOrders: 'Stop orders',
      trailingStops: 'Trailing stops',
      icebergs: 'Iceberg orders',
      peggedOrders: 'Pegged orders',
      orderLists: 'Order lists',
      cancelReplace: 'Cancel and replace',
      amendments: 'Amendments',
      deposits: 'Deposits',
      withdrawals: 'Withdrawals',
      transfers: 'Transfers',
    }),
  },
};

const audit = {
  search: 'Contains',
  user: 'User',
  userHint: 'Customer or operator',
  kind: 'Kind',
  kinds: {
    '': 'All',
    'person.,profile.,account.,key.': 'Users and keys',
    'session.,login.': 'Logins',
    'deposit.': 'Deposits',
    'withdrawal.,payee.': 'Withdrawals',
    'symbol.,asset.,order.': 'Markets and orders',
    'settings.,policy.,network.,allowance.,notice.': 'Settings',
    'proposal.': 'Proposals',
  },
  from: 'From',
  until: 'Until',
  older: 'None among the latest records. Choose Next for older ones.',
  exportChain: 'Export verifiable log',
  exportColumns: ['Record', 'Time (UTC)', 'By', 'Action', 'Concerns', 'Details', 'Description'],
  exportMax: 200_000,
  tooMany: 'More than 200,000 records match. Narrow the dates, or export the verifiable log.',
  exporting: 'Exporting…',
  exported: /** @param {number} count */ (count) => `Exported ${many(count, 'record')}.`,
};

export const desk = {
  ...{ customers, customer, review, deposits, markets, finance, settings, audit },
  save: 'Save',
  edit: 'Edit',
  noLimit: 'No limit',
  exportCSV: 'Export CSV',
  holdReason: /** @param {string} reason a keyword, a screening result or an operator's note */ (reason) =>
    (reason.startsWith('similarTo:') ? `Its id resembles that of deposit ${reason.slice(10)}` : HOLD_REASONS[reason]) ??
    (reason.replace(/^screening:(.*)/, (_, rest) => `Screening: ${rest.replaceAll('-', ' ')}`) || 'Held manually'),
  withdrawalStates: /** @type {Record<string, string>} */ ({
    requested: 'In review',
    approved: 'Waiting for a wallet',
    sending: 'Sending',
    sent: 'Sent',
    confirmed: 'Confirmed',
    cancelled: 'Cancelled',
    rejected: 'Rejected',
    failed: 'Failed',
  }),
};
