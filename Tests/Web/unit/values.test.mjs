// values: the console's fields accept what operators paste, and name the problem otherwise.

import assert from 'node:assert/strict';
import test from 'node:test';

import { editable, parse } from '../../../web/js/operator/values.js';

test('pasted values are read as they are meant', () => {
  for (const [kind, raw, value] of [
    ['amount', ' 1 234,5 BTC\n', '1234.5'],
    ['amount', '１２．５', '12.5'],
    ['percent', '0,075 %', '0.00075'],
    ['integer', '1,000', 1000],
    ['word', ' bc1q\u200b abc\n', 'bc1qabc'],
    ['name', ' sol ', 'SOL'],
    ['amount', '  ', undefined],
  ]) {
    const found = parse(kind, raw, 'BTC');
    assert.deepEqual([found.value, found.problem], [value, undefined], raw);
  }
});

test('no digit is dropped or guessed', () => {
  assert.match(parse('amount', '1,234').problem, /1234 or 1\.234/);
  assert.match(parse('amount', '0.000000001').problem, /8 decimals/);
  assert.match(parse('percent', '0.0000001').problem, /6 decimals/);
  assert.match(parse('amount', '5 mBTC', 'BTC').problem, /in BTC, without another unit/);
  assert.match(parse('amount', '$5', 'BTC').problem, /in BTC, without another unit/);
  assert.match(parse('amount', '0 5', 'BTC').problem, /Enter a number/);
  assert.match(parse('integer', '1.5').problem, /whole number/);
});

test('a value survives its field', () => {
  assert.equal(editable('percent', '0.00075000'), '0.075');
  assert.equal(parse('amount', editable('amount', '92233720368.54775807')).value, '92233720368.54775807');
});
