// typed: what people write is one amount, or they are told why not.

import assert from 'node:assert/strict';
import test from 'node:test';

import { typed } from '../../../web/js/core/typed.js';

test('one meaning, however it is written', () => {
  for (const [written, meant] of Object.entries({
    '': '',
    '  ': '',
    12: '12',
    0.5: '0.5',
    '.5': '0.5',
    '0,5': '0.5',
    '007.10': '7.10',
    ' 1 234.5 ': '1234.5',
    '1\u00a0234,5': '1234.5',
    '1\u202f234': '1234',
    '1,234.56': '1234.56',
    '1.234,56': '1234.56',
    '1,234,567': '1234567',
    '1.234.567': '1234567',
    "1'234.5": '1234.5',
    '１２．５': '12.5',
    '٣٫٥': '3.5',
    '0.05 BTC': '0.05',
    'BTC 67,722.95': '67722.95',
    '₿0.5': '0.5',
    '0.000 001': '0.000001',
    '2btc': '2',
    '\u200e0。5': '0.5',
    '+3': '3',
    '0,123': '0.123',
    '12,5': '12.5',
    '1234,567': '1234.567',
  }))
    assert.deepEqual(typed(written, 'BTC'), { value: meant }, written);
});

test('a language with a decimal comma is asked about the other mark', () => {
  const read = (written) => typed(written, 'BTC', ',');
  assert.deepEqual(read('1,234'), { value: '1.234' });
  assert.deepEqual(read('59.990,5'), { value: '59990.5' });
  assert.deepEqual(read('0.125'), { value: '0.125' });
  assert.deepEqual(read('1.234'), { problem: 'twofold', one: '1234', other: '1.234' });
  assert.deepEqual(read("12'50"), { value: '12.50' });
  assert.equal(read('12’500').problem, 'twofold');
  assert.equal(typed("12'50").problem, 'number', 'in English, an apostrophe only groups thousands');
  assert.deepEqual(read('60,000'), { problem: 'twofold', one: '60000', other: '60' });
});

test('two meanings are not guessed', () => {
  assert.deepEqual(typed('1,234'), { problem: 'twofold', one: '1234', other: '1.234' });
  for (const written of ['55.000', '55,000', '055.000 ']) {
    assert.deepEqual(typed(written), { problem: 'twofold', one: '55000', other: '55' }, written);
  }
  assert.deepEqual(typed('1.250'), { problem: 'twofold', one: '1250', other: '1.25' });
  for (const value of ['1.234', '0.500', '55.00', '55.0000', '1055.000']) assert.deepEqual(typed(value), { value });
});

test('a unit counts only in its own field', () => {
  const signs = { BTC: '₿', USD: '$', EUR: '€', GBP: '£', USDT: 'usdt', '1INCH': '1inch' };
  for (const unit of Object.keys(signs)) {
    for (const [owner, sign] of Object.entries({ ...signs, mBTC: 'mBTC', million: 'million', percent: '%' })) {
      for (const written of [`25 ${sign}`, `${sign} 25`, `25 ${owner}`]) {
        const found = typed(written, unit);
        if (owner === unit) assert.deepEqual(found, { value: '25' }, `${written} as ${unit}`);
        else assert.ok(found.problem, `${written} as ${unit}`);
      }
    }
  }
  for (const written of ['$1', '1$', '＄１', '5 €', '5 mBTC']) {
    assert.deepEqual(typed(written, 'BTC'), { problem: 'unit' }, written);
  }
  assert.deepEqual(typed('$1', 'USDT'), { problem: 'unit' });
  assert.ok(typed('21INCH', '1INCH').problem, 'it could mean 2 or 21');
  assert.deepEqual(typed('1,5 %', '%'), { value: '1.5' });
});

test('a space only separates groups of three digits', () => {
  for (const written of ['0 5', '1 5', '0 500', '1 2345', '1234 567', '1_5', '1.5 5', '1 234 5', '0,500,000']) {
    assert.deepEqual(typed(written, 'BTC'), { problem: 'number' }, written);
  }
});

test('anything else is no amount', () => {
  for (const written of ['abc', '1.2.3', '1,23,456.7', '-5', '1e5', '.', '12 %', '1,2.3,4', '<b>1</b>']) {
    assert.deepEqual(typed(written), { problem: 'number' }, written);
  }
});
