// reserves: the text of the proof of liabilities, on the public page and in the wallet.

/**
 * Times are in UTC, as in statements.
 * @param {string} time ISO 8601
 */
const when = (time) => `${time.slice(0, 10)} ${time.slice(11, 19)} UTC`;

export const reserves = {
  title: 'Proof of liabilities',
  when,
  /** @param {{ time: string, index: number }} summary */
  snapshot: ({ time, index }) => `The total owed to customers on ${when(time)} (snapshot ${index}).`,
  unpublished: 'The exchange has not published a proof.',
  unreachable: 'The proof could not be loaded. Try again later.',
  table: 'Liabilities and reported holdings',
  columns: [
    'Asset', 'Liabilities', 'Reported holdings', 'Payments in flight', 'Under review', 'Coverage', 'Reported on',
  ],
  unreported: 'Not reported',
  inFlight:
    'Liabilities include open withdrawals. Coverage compares the holdings and the payments in flight with the ' +
    'liabilities and the deposits under review.',
  roots: 'Merkle roots',
  summaryFile: 'Download the summary',
  wallets: 'Wallets',
  /** @param {string} network @param {number} [height] */
  network: (network, height) => (height === undefined ? network : `${network} at block ${height}`),
  limits: 'What this proof does not show',
  limitList: [
    'That the exchange holds these coins. It reports the holdings itself, and they may be borrowed or pledged.',
    'That every customer is included. A missing or reduced balance is found only if its owner checks.',
    'Other debts of the exchange, such as loans.',
    'Anything that happened after the snapshot.',
  ],
  how: 'Check your own balances',
  howText: 'Log in and verify them in your wallet, or download your proof there and check it on your own computer:',
  command: 'python3 verify_reserves.py reserves.json proof.json',
  toWallet: 'Open the wallet',
  script: 'Download the script',

  toPage: 'All assets',
  invitation: 'Check that your balances are counted in the total that the exchange owes its customers.',
  verify: 'Verify my balances',
  proofFile: 'Download my proof',
  account: 'Account',
  own: 'This account',
  included: 'Included balances',
  includedColumns: ['Asset', 'Included balance'],
  /** @param {number} account @param {string} time */
  verified: (account, time) =>
    `Verified in this browser for account ${account}. Compare these balances with your statement for ${when(time)}.`,
  /** @param {number} account @param {string} time */
  absent: (account, time) =>
    `The proof has no balance of account ${account}. If it held funds on ${when(time)}, contact the exchange.`,
  /** @param {string} reason */
  failed: (reason) => `Verification failed: ${reason}. Download your proof and contact the exchange.`,
  otherAccount: 'the proof belongs to another account',
  changing: 'A new proof is being published. Try again in a minute.',
  insecure: 'Browsers can verify a proof only over HTTPS. Download your proof and use the script.',
};
