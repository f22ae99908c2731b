// operator-tiers: the words of the console's fee tiers.

export const tierDesk = {
  title: 'Fee tiers',
  columns: ['Tier', '30-day volume>', 'Maker>', 'Taker>'],
  /** @param {string} rate without its sign */
  rebate: (rate) => `${rate} rebate`,
  /** @param {number | null} number */
  name: (number) => (number ? `Tier ${number}` : 'No tier'),
  volume: '30-day volume',
  today: 'Volume today',
  tomorrow: 'Tier tomorrow',
  /** @param {string[]} symbols */
  applies: (symbols) =>
    'The volume of the previous 30 complete days (UTC), including sub-accounts, decides the tier. ' +
    (symbols.length ? `Tiers apply to new orders on ${symbols.join(', ')}.` : 'No market uses the tiers yet.'),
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
