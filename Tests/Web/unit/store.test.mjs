// store: what people do is painted in the next frame, what streams bring in ten frames a second, and nothing is lost.

import assert from 'node:assert/strict';
import test from 'node:test';

import { createStore } from '../../../web/js/core/store.js';

/** A store whose views write down what they show, under a clock that moves when it is told to. */
function bench(context) {
  let now = 0;
  let timers = [];
  const after = (delay, act) => timers.push({ at: now + delay, act });
  context.mock.method(globalThis, 'setTimeout', (act, delay) => after(delay, act));
  globalThis.requestAnimationFrame = (act) => after(16 - (now % 16), act);
  const store = createStore({ price: 0 });
  const shown = [];
  store.on(['book'], () => shown.push(store.state.price));
  shown.length = 0;
  function pass(milliseconds) {
    for (const end = now + milliseconds; now < end; ) {
      now += 1;
      const due = timers.filter(({ at }) => at <= now);
      timers = timers.filter(({ at }) => at > now);
      for (const { act } of due) act();
    }
  }
  function stream() {
    store.state.price += 1;
    store.markStreamed('book');
  }
  return { store, shown, pass, stream };
}

test('a thousand changes in a second are ten paints, the first at once, and the last change is shown', (context) => {
  const { store, shown, pass, stream } = bench(context);
  let watched = 0;
  store.watch('book', () => (watched += 1));
  for (let change = 0; change < 1000; change += 1) {
    stream();
    pass(1);
  }
  assert.deepEqual([shown.length, shown[0], watched], [10, 16, 1000]);
  pass(1000);
  assert.deepEqual(shown.slice(10), [1000]);
});

test('what somebody does is painted in the next frame, together with what waits', (context) => {
  const { store, shown, pass, stream } = bench(context);
  stream();
  pass(20);
  stream();
  pass(20);
  assert.deepEqual(shown, [1]);
  store.mark('orders');
  pass(16);
  assert.deepEqual(shown, [1, 2]);
});
