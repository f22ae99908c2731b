// money: what a withdrawal comes to, what statements come to day by day, and how their tables are read.

import assert from 'node:assert/strict';
import test from 'node:test';
import { parsed } from '../../../web/js/core/csv.js';
import { units } from '../../../web/js/core/decimal.js';

// What the modules need of a browser.
Object.assign(globalThis, { localStorage: { getItem: () => null }, requestAnimationFrame: () => {}, location: {} });
const { most, reckon } = await import('../../../web/js/market/money.js');
const { course } = await import('../../../web/js/market/past.js');

const terms = { fee: units('3'), min: units('10'), max: 0n, step: units('0.01'), left: units('500') };

test('a withdrawal pays its fee out of the amount, and names the first rule that it breaks', () => {
  /** @param {string} amount @param {string} free */
  const fault = (amount, free = '1000') => reckon(terms, units(amount), units(free)).fault;
  assert.equal(reckon(terms, units('100'), units('1000')).arrives, units('97'));
  assert.equal(fault('100'), undefined);
  assert.equal(fault('500'), undefined);
  assert.equal(fault('500.01'), 'left');
  assert.equal(fault('9.99'), 'least');
  assert.equal(fault('10.001'), 'step');
  assert.equal(fault('100', '99.99'), 'balance');
  assert.equal(fault('0'), 'missing');
  assert.equal(reckon({ ...terms, fee: units('10') }, units('10'), units('100')).fault, 'fee');
  assert.equal(reckon({ ...terms, max: units('50') }, units('50.01'), units('100')).fault, 'most');
});

test('the most that can go is a whole step, and breaks no rule', () => {
  for (const free of ['12.345', '499.999', '700']) {
    const amount = most(terms, units(free));
    assert.equal(reckon(terms, amount, units(free)).fault, undefined, free);
    assert.ok(reckon(terms, amount + terms.step, units(free)).fault, free);
  }
});

test('a table is read as it was written', () => {
  assert.deepEqual(parsed('a,b,c\r\n1,,"x, ""y"""\r\n,2,\r\n'), [
    ['a', 'b', 'c'],
    ['1', '', 'x, "y"'],
    ['', '2', ''],
  ]);
});

test('a statement gives the value at the end of each day', () => {
  const rows = [
    ['time', 'kind', 'asset', 'in', 'out'],
    ['2026-12-01T00:00:00.000000Z', 'opening', 'BTC', '1.00000000', ''],
    ['2026-12-01T10:00:00.000000Z', 'deposit', 'USDT', '500.00', ''],
    ['2026-12-02T10:00:00.000000Z', 'withdrawal', 'BTC', '', '0.50000000'],
    ['2026-12-03T00:00:00.000000Z', 'closing', 'BTC', '', '0.50000000'],
    ['2026-12-03T00:00:00.000000Z', 'closing', 'USDT', '', '500.00'],
  ];
  const ends = ['2026-12-01', '2026-12-02', '2026-12-03', '2026-12-04'].map((day) => Date.parse(day));
  /** @param {string} asset @param {number} day */
  const priceOf = (asset, day) => (asset === 'USDT' ? units('1') : units(String(1000 + 100 * day)));
  assert.deepEqual(course(rows, ends, priceOf), ['1000', '1600', '1100', '1150'].map(units));
});
