// health: the sentence names the worst thing there is, and what it means.

import assert from 'node:assert/strict';
import test from 'node:test';

import { healthOf } from '../../../web/js/operator/health.js';

const NOW = 1_700_000_000_000_000;

/** Three nodes of which some are changed. @param {Record<number, object>} changes */
const three = (changes = {}, agreement = { index: 10, equal: [1, 2, 3], different: [] }) => ({
  self: 1,
  time: NOW,
  needed: 2,
  demo: false,
  agreement,
  nodes: [1, 2, 3].map((id) => ({
    id,
    standing: 'voter',
    address: '',
    connected: true,
    lastSeen: NOW - 900_000,
    ready: true,
    freeBytes: 2 ** 40,
    ...changes[id],
  })),
});
const GONE = { connected: false, lastSeen: NOW - 60_000_000 };

test('all is well', () => {
  const { tone, text } = healthOf(three());
  assert.equal(tone, 'good');
  assert.equal(
    text,
    '3 of 3 nodes are serving clients and have the same state. The cluster can tolerate one node failure.',
  );
});

test('equal is said only of states that were compared', () => {
  assert.doesNotMatch(healthOf(three({}, { index: 10, equal: [1, 2], different: [] })).text, /same state/);
});

test('a node that is gone, and one that only fell silent', () => {
  for (const change of [GONE, { lastSeen: NOW - 10_000_000 }, { lastSeen: null }]) {
    const { tone, title, text } = healthOf(three({ 3: change }));
    assert.equal(tone, 'poor');
    assert.match(title, /^No response from node 3/);
    assert.equal(text, 'Trading continues. One more node failure will stop the exchange.');
  }
});

test('without a majority nothing else matters', () => {
  const { tone, text } = healthOf(three({ 2: GONE, 3: GONE }, { index: 10, equal: [1], different: [2] }));
  assert.equal(tone, 'bad');
  assert.match(text, /^1 of 3 nodes is responding, but a quorum needs 2\..*Start node 2 or 3\.$/);
});

test('another state, a node that catches up, a full disk', () => {
  assert.match(healthOf(three({}, { index: 10, equal: [1, 3], different: [2] })).title, /^State mismatch on node 2$/);
  assert.match(healthOf(three({ 2: { ready: false, reason: 'catching up' } })).title, /Node 2 .*: catching up$/);
  assert.match(healthOf(three({ 1: { freeBytes: 240 * 2 ** 20 } })).title, /^Node 1 has 240 MiB of disk left$/);
});

test('nodes whose zone takes the majority with it', () => {
  const zones = (...names) => three(Object.fromEntries(names.map((zone, i) => [i + 1, { zone }])));
  const { tone, title } = healthOf(zones('here', 'there', 'Here'));
  assert.equal(tone, 'poor');
  assert.equal(title, 'Nodes 1 and 3 are in the same zone: here');
  assert.equal(healthOf(zones('here', 'there', 'yonder')).tone, 'good');
  assert.equal(healthOf(zones('', '', undefined)).tone, 'good', 'nobody said where they stand');
  const five = zones('a', 'a', 'b');
  five.nodes.push({ ...five.nodes[2], id: 4 }, { ...five.nodes[2], id: 5, zone: 'c' });
  assert.equal(healthOf({ ...five, needed: 3 }).tone, 'good', 'three others go on');
});

test('a learner that is gone stops nobody', () => {
  assert.equal(healthOf(three({ 3: { ...GONE, standing: 'learner' } })).tone, 'good');
});
