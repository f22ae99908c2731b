// files: past orders and trades as tables for spreadsheets.
// Not here: which ones (pages/history).

import { ONE, plain } from '../core/decimal.js';
import { download } from '../core/csv.js';
import { moment } from '../core/time.js';
import { average } from '../market/orders.js';
import { account } from '../text/account.js';
import { words } from '../text/en.js';
import { marketName } from '../views/lists.js';

const { columns, states, types, ways } = words;

/** @param {import('../market/orders.js').Order[]} orders */
export const saveOrders = (orders) =>
  download('orders.csv', [
    [
      ...['time', 'market', 'side', 'type', 'price', 'amount', 'filled'].map((name) => columns[name]),
      account.history.average,
      columns.state,
    ],
    ...orders.map((one) => [
      moment(one.time),
      marketName(one.symbol),
      ways[one.side],
      types[one.type] ?? one.type,
      plain(one.price),
      plain(one.amount),
      plain(one.filled),
      plain(average(one, ONE)),
      states[one.status] ?? one.status,
    ]),
  ]);

/** @param {import('../market/orders.js').Fill[]} fills */
export const saveFills = (fills) =>
  download('trades.csv', [
    ['time', 'market', 'side', 'price', 'amount', 'total', 'fee'].map((name) => columns[name]),
    ...fills.map((one) => [
      moment(one.time),
      marketName(one.symbol),
      ways[one.side],
      plain(one.price),
      plain(one.amount),
      plain(one.total),
      `${plain(one.fee)} ${one.feeAsset}`,
    ]),
  ]);
