// tiers: the text of the fee tiers, for customers and for operators.

/** @param {string} rate without its sign */
const rebate = (rate) => `${rate} rebate`;

export const tiers = {
  title: 'Fee tiers',
  /** @param {string} asset */
  columns: (asset) => ['Tier', `30-day volume (${asset})`, 'Maker', 'Taker'],
  rebate,
  /** @param {number | null} number */
  name: (number) => (number ? `Tier ${number}` : 'No tier'),
  yours: 'Your tier',
  volume: '30-day volume',
  today: 'Volume today',
  tomorrow: 'Tier tomorrow',
  next: 'Next tier',
  highest: 'You are in the highest tier.',
  /** @param {number} number @param {string} amount */
  missing: (number, amount) => `Trade ${amount} more today to reach tier ${number} tomorrow.`,
  /** @param {number} number */
  reached: (number) => `You have the volume for tier ${number} from tomorrow.`,
  /** @param {string[]} symbols */
  applies: (symbols) =>
    'The volume of the previous 30 complete days (UTC), including sub-accounts, decides the tier. ' +
    (symbols.length ? `Tiers apply to new orders on ${symbols.join(', ')}.` : 'No market uses the tiers yet.'),
  /** @param {string[]} symbols */
  own: (symbols) => `Your individual rates apply instead on ${symbols.join(', ')}.`,
  unreachable: 'The fee tiers could not be loaded. Open this page again to retry.',
};

export const tierDesk = {
  none: 'No fee tiers. Customers pay the fees of each market.',
  edit: 'Edit tiers',
  remove: 'Remove tiers',
  save: 'Save tiers',
  text:
    'A tier replaces the standard fees of customers who have no rates of their own. Give a tier either a maker fee ' +
    'or a maker rebate. Clear all fields of a tier to remove it.',
  removeText:
    'New orders will pay the fees of each market. Open orders keep their rates. Volumes are no longer counted.',
  asset: 'Count volume in',
  markets: 'Markets',
  scopes: { all: 'All markets', except: 'All except those listed', only: 'Only those listed' },
  listed: 'Listed markets',
  listedHint: 'Separated by commas, such as BTCUSDT, ETHUSDT',
  fields: { volume: 'minimum volume', taker: 'taker fee', maker: 'maker fee', rebate: 'maker rebate' },
  /** @param {number} number */
  incomplete: (number) => `Tier ${number} needs a minimum volume and a taker fee.`,
  /** @param {number} number */
  both: (number) => `Tier ${number} has both a maker fee and a maker rebate. Clear one of them.`,
  unlisted: 'List the markets, or choose all markets and clear the list.',
  /** @param {number} count @param {number} all */
  effect: (count, all) =>
    `New orders on ${count} of ${all} markets will pay tier rates at once. Open orders keep their rates.`,
  /** @param {string} trade @param {string} least */
  margin: (trade, least) => `At tier rates, the exchange keeps at least ${least} of a trade of ${trade}.`,
  /** @param {string} old */
  reset: (old) => `Replacing ${old} resets the volume of every customer to zero.`,
  standing: 'Fee tier',
  ownRates: 'Own rates on',
};
