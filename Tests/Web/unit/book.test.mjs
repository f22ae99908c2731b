// book: against one that is a plain table, under changes, repetitions, gaps and late snapshots.

import assert from 'node:assert/strict';
import test from 'node:test';

import { Book } from '../../../web/js/market/book.js';

/** A repeatable source of numbers. @param {number} seed */
function source(seed) {
  let state = seed;
  return (/** @type {number} */ below) => {
    state = (state * 48271) % 2147483647;
    return state % below;
  };
}

/** @param {Map<bigint, bigint>} levels @param {boolean} isBuying */
const sorted = (levels, isBuying) => [...levels].sort(([a], [b]) => (a < b === isBuying ? 1 : -1));

test('the book equals a naive one at every change', () => {
  const seed = 1 + (Date.now() % 1_000_000);
  const draw = source(seed);
  const [bids, asks] = [new Map(), new Map()];
  const book = new Book();
  book.load(1, [], []);
  /** @type {[number, number, [bigint, bigint][], [bigint, bigint][]][]} */
  const changes = [];
  let id = 1;
  for (let i = 0; i < 3000; i += 1) {
    const first = id + 1;
    id += 1 + draw(3);
    /** @type {[bigint, bigint][][]} */
    const sides = [[], []];
    for (let j = 0; j < 1 + draw(4); j += 1) {
      const isBid = draw(2) === 0;
      const price = BigInt(isBid ? 1000 - draw(60) : 1001 + draw(60));
      const amount = BigInt(draw(3) === 0 ? 0 : 1 + draw(500));
      const present = isBid ? bids : asks;
      if (amount) present.set(price, amount);
      else present.delete(price);
      sides[isBid ? 0 : 1].push([price, amount]);
    }
    changes.push([first, id, sides[0], sides[1]]);
    assert.equal(book.change(first, id, sides[0], sides[1]), true, `seed ${seed}`);
    if (draw(10) === 0) assert.equal(book.change(first, id, sides[0], sides[1]), true, 'a repetition changes nothing');
    assert.deepEqual(
      book.bids.prices.map((price, k) => [price, book.bids.amounts[k]]),
      sorted(bids, true),
      `seed ${seed}`,
    );
    assert.deepEqual(
      book.asks.prices.map((price, k) => [price, book.asks.amounts[k]]),
      sorted(asks, false),
      `seed ${seed}`,
    );
  }
  assert.equal(book.change(id + 2, id + 3, [], []), false, 'a gap is told');
  assert.equal(book.id, id);
});

test('groups promise no better price than there is, and lose nothing', () => {
  const book = new Book();
  book.load(
    1,
    [
      [105n, 1n],
      [104n, 2n],
      [99n, 4n],
    ],
    [
      [106n, 1n],
      [110n, 2n],
      [111n, 4n],
    ],
  );
  assert.deepEqual(book.bids.groups(10n, 5), [
    { price: 100n, amount: 3n, sum: 3n },
    { price: 90n, amount: 4n, sum: 7n },
  ]);
  assert.deepEqual(book.asks.groups(10n, 5), [
    { price: 110n, amount: 3n, sum: 3n },
    { price: 120n, amount: 4n, sum: 7n },
  ]);
  assert.equal(book.asks.groups(1n, 2).length, 2);
});

test('an order at market meets the best first', () => {
  const book = new Book();
  book.load(
    1,
    [[100n, 5n]],
    [
      [101n, 1n],
      [103n, 2n],
    ],
  );
  assert.deepEqual(book.meet('BUY', { amount: 2n }, 1n), { amount: 2n, total: 204n, worst: 103n, isWhole: true });
  assert.deepEqual(book.meet('BUY', { amount: 9n }, 1n), { amount: 3n, total: 307n, worst: 103n, isWhole: false });
  assert.deepEqual(book.meet('BUY', { total: 204n }, 1n), { amount: 2n, total: 204n, worst: 103n, isWhole: true });
  assert.deepEqual(book.meet('SELL', { amount: 5n }, 1n), { amount: 5n, total: 500n, worst: 100n, isWhole: true });
  const inSteps = (step) => book.meet('BUY', { total: 307n, step }, 1n);
  assert.deepEqual(inSteps(2n), { amount: 2n, total: 204n, worst: 103n, isWhole: true });
  assert.equal(inSteps(5n).amount, 0n);
});
