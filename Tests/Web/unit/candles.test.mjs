// candles: trades carry the last candle on, and the exchange's own candle takes its place.

import assert from 'node:assert/strict';
import test from 'node:test';

import { units } from '../../../web/js/core/decimal.js';
import { averageAt, candleOf, carry, put, toldCandle } from '../../../web/js/market/candles.js';

/** @param {number} id @param {number} time @param {string} price */
const deal = (id, time, price) => ({ id, time, price: units(price), amount: units('1'), isSale: false });

test('a candle follows its trades, once each, and the next one begins in time', () => {
  const candles = [candleOf([60_000, '10', '10', '10', '10', '5'])];
  carry(candles, deal(1, 61_000, '12'), '1m');
  carry(candles, deal(1, 61_000, '12'), '1m');
  carry(candles, deal(2, 62_000, '9'), '1m');
  assert.deepEqual(candles, [{ time: 60_000, open: 10, high: 12, low: 9, close: 9, volume: 7, last: 2 }]);
  put(candles, toldCandle({ t: 60_000, o: '10', h: '12', l: '9', c: '9', v: '7', L: 2 }));
  carry(candles, deal(3, 185_000, '11'), '1m');
  assert.deepEqual(candles[1], { time: 180_000, open: 11, high: 11, low: 11, close: 11, volume: 1, last: 3 });
  assert.equal(candles.length, 2);
});

test('an average is that of the last closes, once there are enough', () => {
  const candles = ['10', '20', '60', '40'].map((close, i) => candleOf([i, '1', '1', '1', close, '1']));
  assert.deepEqual(
    candles.map((_, at) => averageAt(candles, at, 3)),
    [undefined, undefined, 30, 40],
  );
});
