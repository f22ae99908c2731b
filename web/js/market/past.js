// past: what an account held day by day, from its statement, and what that was worth at the prices of those days.
// Not here: today's balances (market/account), elements.

import { joinedPages, parsed } from '../core/csv.js';
import { times, units } from '../core/decimal.js';
import { now, read } from '../net/cluster.js';
import { valuePrice } from './quotes.js';
import { store } from './state.js';
import { fetchTickers } from './venue.js';
import { quote } from './worth.js';
import { holdings, priceIn } from './holdings.js';

const DAY = 86_400_000;

/**
 * Every change of every balance at or after `from` and before `to`, as the exchange's table.
 * @param {number} from milliseconds @param {number} to milliseconds @param {string} [format]
 * @returns {Promise<string>} rejected with `Refused` or `Unanswered`
 */
export const lines = (from, to, format = 'ledger') =>
  joinedPages(`from=${from * 1000}&to=${to * 1000}&format=${format}`, (query) =>
    read(`/castle/v1/statement?${query}`, { cache: 'no-store' }),
  );

/**
 * What a statement comes to at the end of each day.
 * @param {string[][]} rows with their head @param {number[]} ends milliseconds, ascending
 * @param {(asset: string, day: number) => bigint | undefined} priceOf at the end of the day with this place
 * @returns {bigint[]}
 */
export function course([head, ...rows], ends, priceOf) {
  const [time, kind, asset, into, out] = ['time', 'kind', 'asset', 'in', 'out'].map((name) => head.indexOf(name));
  /** @type {Map<string, bigint>} */
  const held = new Map();
  let at = 0;
  return ends.map((end, day) => {
    for (; at < rows.length && (rows[at][kind] === 'opening' || Date.parse(rows[at][time]) <= end); at += 1) {
      const row = rows[at];
      if (row[kind] === 'closing') continue;
      held.set(row[asset], (held.get(row[asset]) ?? 0n) + units(row[into]) - units(row[out]));
    }
    return [...held].reduce((sum, [name, amount]) => sum + times(amount, priceOf(name, day) ?? 0n), 0n);
  });
}

/**
 * The value at the last 30 midnights (UTC) and now, and today's price gain on the balances held at midnight.
 * @returns {Promise<{ values: bigint[], today: bigint | undefined }>}
 */
export async function lately() {
  // The prices date from before the wallet was opened, and a later price does not update this result.
  await fetchTickers();
  const midnight = Math.floor(now() / DAY) * DAY;
  const ends = Array.from({ length: 30 }, (_, i) => midnight - (29 - i) * DAY);
  const { balances, markets } = store.state;
  const names = [...markets.values()].filter((one) => one.isListed && balances.has(one.base)).slice(0, 20);
  const [table, ...charts] = await Promise.all([
    lines(ends[0] - DAY, now()),
    ...names.map(({ symbol }) => read(`/api/v3/klines?symbol=${symbol}&interval=1d&limit=31`)),
  ]);
  /** By market the price at the end of each day. A younger market has its first price, an untraded one its quote. */
  const closes = new Map(
    names.map(({ symbol }, i) => {
      const candles = /** @type {any[]} */ (charts[i].body);
      /** @param {number} end */
      const close = (end) => candles.filter(([start]) => start < end).pop()?.[4] ?? candles[0]?.[1];
      return [symbol, ends.map((end) => (candles.length ? units(close(end)) : valuePrice(symbol)))];
    }),
  );
  /** @param {string} asset @param {number} day */
  const priceOf = (asset, day) => priceIn(asset, quote(), (symbol) => closes.get(symbol)?.[day]);
  const rows = parsed(table);
  const values = course(rows, ends, priceOf);
  // Coins that arrived during the day took no part in the earlier price changes.
  const [repriced] = course(rows, [midnight], (asset) => priceIn(asset, quote()));
  const today = values[ends.length - 1] ? repriced - values[ends.length - 1] : undefined;
  values.push(holdings().reduce((sum, one) => sum + (one.value ?? 0n), 0n));
  return { values, today };
}
