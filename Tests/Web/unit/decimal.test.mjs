// decimal: against Python's decimal, which knows nothing of this page.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import test from 'node:test';

import {
  ONE,
  brief,
  decimalsOf,
  floor,
  over,
  plain,
  share,
  text,
  times,
  units,
} from '../../../web/js/core/decimal.js';

const PYTHON = `
import decimal, json, random, sys
decimal.getcontext().prec = 60
seed = int(sys.argv[1]); draw = random.Random(seed)
unit = decimal.Decimal(1).scaleb(-8)
def number():
    return decimal.Decimal(draw.randrange(10 ** draw.randrange(1, 17))).scaleb(-8)
down = lambda value: str(value.quantize(unit, rounding=decimal.ROUND_FLOOR))
rows = []
for _ in range(400):
    a, b = number(), number() + unit
    rows.append([format(a, "f"), format(b, "f"), format(decimal.Decimal(down(a * b)), "f"),
                 format(decimal.Decimal(down(a / b)), "f"), format((a // b) * b, "f"), f"{a:,.8f}"])
print(json.dumps(rows))
`;

test('products, quotients, steps and texts are those of exact arithmetic', () => {
  const seed = Date.now() % 1_000_000;
  const rows = JSON.parse(execFileSync('python3', ['-c', PYTHON, String(seed)], { encoding: 'utf8' }));
  for (const [a, b, product, quotient, stepped, written] of rows) {
    const [x, y] = [units(a), units(b)];
    const where = `seed ${seed}: ${a}, ${b}`;
    assert.equal(times(x, y), units(product), where);
    assert.equal(over(x, y), units(quotient), where);
    assert.equal(floor(x, y), units(stepped), where);
    assert.equal(text(x, 8), written, where);
    assert.equal(units(plain(x)), x, where);
  }
});

test('amounts below zero, in few characters, and as parts', () => {
  assert.equal(plain(units('-1.50')), '-1.5');
  assert.equal(text(units('-1234.5'), 2), '−1,234.50');
  assert.equal(brief(units('25231.4')), '25.23K');
  assert.equal(brief(units('1710000000')), '1.71B');
  assert.equal(brief(units('0.0225')), '0.022');
  assert.equal(decimalsOf(units('0.00010000')), 4);
  assert.equal(decimalsOf(ONE), 0);
  assert.equal(share(1n, 4n), 0.25);
  assert.equal(share(5n, 0n), 0);
});
