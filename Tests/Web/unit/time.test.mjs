// time: consecutive days leave no gap and do not overlap, and a time in a file names its zone.

import assert from 'node:assert/strict';
import test from 'node:test';

// The formats take the zone when the module loads.
const { env } = await import('node:process');
env.TZ = 'Europe/Berlin';
const { isoMoment, midnight } = await import('../../../web/js/core/time.js');
const { describe } = await import('../../../web/js/text/operator-trail.js');

test('a day lasts until the next one starts', () => {
  for (const [zone, day, next, start, hours] of [
    ['Europe/Berlin', '2021-10-31', '2021-11-01', '2021-10-30T22:00Z', 25],
    ['Europe/Berlin', '2024-03-31', '2024-04-01', '2024-03-30T23:00Z', 23],
    ['Australia/Lord_Howe', '2024-04-07', '2024-04-08', '2024-04-06T13:00Z', 24.5],
    // The day starts at 01:00.
    ['America/Santiago', '2024-09-08', '2024-09-09', '2024-09-08T04:00Z', 23],
    // Its last hour, or its first one, occurs twice.
    ['America/Santiago', '2024-04-06', '2024-04-07', '2024-04-06T03:00Z', 25],
    ['America/Havana', '2024-11-03', '2024-11-04', '2024-11-03T04:00Z', 25],
    // The zone skipped this day.
    ['Pacific/Apia', '2011-12-30', '2011-12-31', '2011-12-30T10:00Z', 0],
  ]) {
    env.TZ = zone;
    const end = Date.parse(start) + hours * 3_600_000;
    assert.deepEqual([midnight(day), midnight(day, 1), midnight(next)], [Date.parse(start), end, end], zone + day);
  }
});

test('no period starts before 1970, which the exchange would reject', () => {
  env.TZ = 'Europe/Berlin';
  assert.equal(midnight('1970-01-01'), 0);
});

test('files tell the two halves of a repeated hour apart', () => {
  for (const time of ['2021-10-31T00:30:00Z', '2021-10-31T01:30:00Z']) {
    assert.equal(isoMoment(Date.parse(time)), time);
    const { sentence } = describe('person.level', `level=1 until=${Date.parse(time) * 1000} old.until=0`);
    assert.ok(sentence.includes(time), sentence);
  }
});
