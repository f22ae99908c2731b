// outcome: whatever is answered or lost, a change is sent in the same bytes, and only a certain end is called one.

import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers';

import { read, reloader } from '../../../web/js/net/cluster.js';
import { Unknown, sendChange } from '../../../web/js/net/outcome.js';
import { Refused, Unanswered } from '../../../web/js/net/request.js';

/** Runs `act` on a clock that jumps from timer to timer, and returns its value or its error. */
async function quickly(act) {
  const real = { setTimeout, clearTimeout, now: Date.now };
  const timers = new Set();
  let time = real.now();
  Date.now = () => time;
  globalThis.setTimeout = (run, pause) => [...timers.add({ at: time + pause, run })].pop();
  globalThis.clearTimeout = (timer) => timers.delete(timer);
  let result;
  act().then(
    (value) => (result = { value }),
    (value) => (result = { value }),
  );
  for (;;) {
    await new Promise(setImmediate);
    if (result) break;
    const [first] = [...timers].sort((a, b) => a.at - b.at);
    timers.delete(first);
    time = Math.max(time, first.at);
    first.run();
  }
  Object.assign(globalThis, { setTimeout: real.setTimeout, clearTimeout: real.clearTimeout });
  Date.now = real.now;
  return result.value;
}

/** Gives each copy its response: `[status, body, headers, delay]`, `BROKEN` or `SILENT`. The last one repeats. */
function venue(...answers) {
  const seen = [];
  globalThis.fetch = async (url, request) => {
    if (url === '/api/v3/time') return { status: 200, headers: new Headers(), text: async () => '{"serverTime":1}' };
    const answer = answers[Math.min(seen.length, answers.length - 1)];
    seen.push({ url, key: request.headers?.['Idempotency-Key'], time: Date.now() });
    if (answer === BROKEN) throw new TypeError('connection lost');
    const [status, body, headers, delay = 0] = answer === SILENT ? [0, '', {}, 1e9] : answer;
    await new Promise((resolve, reject) => {
      setTimeout(resolve, delay);
      request.signal.addEventListener('abort', reject);
    });
    const text = typeof body === 'string' ? body : JSON.stringify(body);
    return { status, headers: new Headers(headers), text: async () => text };
  };
  return seen;
}

const [BROKEN, SILENT] = ['broken', 'silent'];
const DONE = [200, { orderId: 7 }];
/** Responses after which the change may have been made. */
const UNCLEAR = [
  BROKEN,
  SILENT,
  [503, { code: -1007 }],
  [504, { code: 'unclear' }],
  [504, { error: 'outcome unknown' }],
  [500, { error: 'the stored state could not be read' }],
  [502, '<h1>Bad Gateway</h1>'],
  [503, '<h1>Service Unavailable</h1>'],
  [200, '<h1>Log in to this network</h1>'],
];
/** Rejections that hold for every copy. */
const FINAL = [
  [400, { code: -2010 }],
  [400, { code: -1021 }],
  [409, { code: 'state' }, { 'X-Castle-Index': '5' }],
  [401, { code: 'code' }],
  [409, { code: 'shown' }],
  [502, { error: 'the link was created, but the email was not accepted' }],
];
/** Rejections that say nothing about another copy. */
const OWN = [
  [401, { code: -2015 }],
  [410, { code: 'link' }],
  [409, { code: 'used' }],
  [429, { code: -1015 }],
  [418, { code: -1003 }],
  [503, { code: -1008 }],
  [503, { code: -1001 }],
  [503, { code: 'busy' }],
  [503, { error: 'not executed: the cluster has no leader' }],
];
const send = (options) => quickly(() => sendChange('/change', { method: 'POST' }, options));

test('every copy has the same key, until one is answered', async () => {
  for (const first of UNCLEAR) {
    const seen = venue(first, DONE);
    assert.deepEqual(await send(), { orderId: 7 });
    assert.deepEqual([seen.length, seen[1].key], [2, seen[0].key]);
    assert.match(seen[0].key, /^[0-9a-f]{32}$/);
  }
});

test('a rejection of the only copy means not done', async () => {
  for (const answer of [...FINAL, ...OWN]) {
    const seen = venue(answer);
    assert.ok((await send()) instanceof Refused, JSON.stringify(answer));
    assert.equal(seen.length, 1);
  }
});

test('after an unclear copy, only a rejection that holds for all means not done', async () => {
  for (const first of UNCLEAR) {
    for (const second of [...FINAL, ...OWN, ...UNCLEAR]) {
      venue(first, second);
      const expected = FINAL.includes(second) ? Refused : Unknown;
      assert.ok((await send()) instanceof expected, JSON.stringify([first, second]));
    }
  }
});

test('a late response counts although a later copy was rejected', async () => {
  venue([...DONE, {}, 6000], [410, { code: 'link' }]);
  assert.deepEqual(await send(), { orderId: 7 });
  venue([410, { code: 'link' }, {}, 6000], [410, { code: 'link' }]);
  assert.ok((await send()) instanceof Refused);
});

test('an attempt after an unknown outcome keeps its key and its doubt', async () => {
  const intent = {};
  const rejected = venue(FINAL[2]);
  assert.ok((await send({ intent })) instanceof Refused);
  const busy = venue([503, { code: 'busy' }]);
  assert.ok((await send({ intent })) instanceof Refused);
  const first = venue(BROKEN);
  await send({ intent });
  const second = venue(OWN[2]);
  const error = await send({ intent });
  assert.ok(error instanceof Unknown && error.rejection.code === 'used');
  assert.deepEqual([second[0].key, busy[0].key], [first[0].key, first[0].key]);
  assert.notEqual(first[0].key, rejected[0].key, 'the exchange would repeat the rejection');
});

test('a change sends few copies, and none before Retry-After', async () => {
  for (const answer of UNCLEAR) {
    const seen = venue(answer);
    await send({ pace: 1, patience: 40_000 });
    assert.ok(seen.length > 3 && seen.length <= 17, `${seen.length} copies after ${answer}`);
  }
  const seen = venue(BROKEN, [429, { code: -1003 }, { 'Retry-After': '20' }], DONE);
  assert.deepEqual(await send(), { orderId: 7 });
  assert.ok(seen[2].time - seen[1].time >= 20_000);
});

test('however often a reload is requested, one loop runs and slows down', async () => {
  const starts = [];
  const reload = reloader(async () => {
    if (starts.push(Date.now()) < 8) throw new Unanswered();
  });
  await quickly(() => Promise.all(Array.from({ length: 100 }, reload)));
  assert.equal(starts.length, 8);
  assert.ok(starts[7] - starts[0] > 60_000);
});

test('nothing is read until a rate limit ends', async () => {
  const seen = venue([429, { code: -1003 }, { 'Retry-After': '45' }], DONE);
  await quickly(() => reloader(() => read('/one'))());
  assert.equal(seen.length, 2);
  assert.ok(seen[1].time - seen[0].time >= 45_000);
});
