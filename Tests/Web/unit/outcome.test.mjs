// outcome: whatever is answered or lost, a request is sent in the same bytes, and only a certain end is called one.

import assert from 'node:assert/strict';
import test from 'node:test';

import { Refused, Unanswered, settle } from '../../../web/js/net/outcome.js';

/** What each copy gets: an answer, `null` for a broken connection, `'silence'` until it is cut. */
function venue(/** @type {([number, object] | null | 'silence')[]} */ answers) {
  /** @type {string[]} */
  const seen = [];
  globalThis.fetch = async (url, request) => {
    const answer = answers[Math.min(seen.length, answers.length - 1)];
    seen.push(`${request?.method} ${url}`);
    if (answer === null) throw new TypeError('connection lost');
    if (answer === 'silence') {
      return new Promise((_, reject) => request?.signal?.addEventListener('abort', () => reject(new Error('cut'))));
    }
    return new Response(JSON.stringify(answer[1]), { status: answer[0] });
  };
  return seen;
}

const order = (ends = 5000) => ({
  url: '/api/v3/order?x=1&signature=2',
  init: { method: 'POST' },
  ends: Date.now() + ends,
});

test('the same bytes go out until somebody answers', async () => {
  const seen = venue([null, [503, { code: -1007, msg: 'unknown' }], 'silence', [200, { orderId: 7 }]]);
  assert.deepEqual(await settle(order()), { orderId: 7 });
  assert.equal(seen.length, 4);
  assert.equal(new Set(seen).size, 1, 'one order in the same bytes');
});

test('a refusal is final, and so is a busy exchange that took nothing', async () => {
  for (const [status, code] of [
    [400, -2010],
    [503, -1008],
    [503, -1001],
    [429, -1015],
  ]) {
    const seen = venue([[status, { code, msg: 'no' }]]);
    await assert.rejects(settle(order()), (error) => error instanceof Refused && error.code === code);
    assert.equal(seen.length, 1);
  }
});

test('a busy exchange says nothing about an earlier copy', async () => {
  const seen = venue([null, [503, { code: -1008, msg: 'busy' }], [200, { orderId: 8 }]]);
  assert.deepEqual(await settle(order()), { orderId: 8 });
  assert.equal(seen.length, 3);
});

test('nobody answers: it is not known, and nothing else is said', async () => {
  venue([null]);
  await assert.rejects(settle(order(-29_000)), Unanswered);
});
