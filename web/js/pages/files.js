// files: past orders and trades as tables for spreadsheets.
// Not here: which ones (pages/history).

import { ONE, plain } from '../core/decimal.js';
import { download } from '../core/csv.js';
import { isoMoment } from '../core/time.js';
import { average, isTakeProfit } from '../market/orders.js';
import { t } from '../text/more.js';
import { marketName } from '../views/lists.js';
import { whyText } from '../views/outcomes.js';

/** @param {import('../market/orders.js').Order[]} orders */
export const saveOrders = (orders) =>
  download('orders.csv', [
    [
      ...['time', 'market', 'side', 'type', 'price', 'amount', 'filled'].map((name) => t(`column.${name}`)),
      t('ticket.average'),
      t('column.state'),
      t('history.reason'),
    ],
    ...orders.map((one) => [
      isoMoment(one.time),
      marketName(one.symbol),
      t(`side.${one.side}`),
      t(`type.${isTakeProfit(one, orders) ? 'TAKE_PROFIT' : one.type}`),
      plain(one.price),
      plain(one.amount),
      plain(one.filled),
      plain(average(one, ONE)),
      t(`status.${one.status}`),
      whyText(one),
    ]),
  ]);

/** @param {import('../market/orders.js').Fill[]} fills */
export const saveFills = (fills) =>
  download('trades.csv', [
    ['time', 'market', 'side', 'price', 'amount', 'total', 'fee'].map((name) => t(`column.${name}`)),
    ...fills.map((one) => [
      isoMoment(one.time),
      marketName(one.symbol),
      t(`side.${one.side}`),
      plain(one.price),
      plain(one.amount),
      plain(one.total),
      `${plain(one.fee)} ${one.feeAsset}`,
    ]),
  ]);
