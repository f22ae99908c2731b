// trail: audit records and proposals read as sentences.

import assert from 'node:assert/strict';
import { readFileSync, readdirSync } from 'node:fs';
import test from 'node:test';

import { SENTENCES, describe } from '../../../web/js/text/operator-trail.js';

const sentence = (...given) => describe(...given).sentence;

test('a record is a sentence with units', () => {
  assert.equal(
    sentence('deposit.book', 'account=7 asset=USDT amount=1000.5 id=first note=AML-12%20Stra%c3%9fe'),
    'Credited 1,000.5 USDT to account 7 manually. Note: “AML-12 Straße”',
  );
  assert.equal(sentence('person.factor', 'on=true'), 'Set up an authenticator app.');
  assert.equal(
    sentence('proposal.make', 'proposal=9 action=deposit.book account=7 asset=BTC amount=2'),
    'Made proposal 9: Credit 2 BTC to account 7 manually.',
  );
});

test('a change names the previous value', () => {
  const tiers = 'asset=USDT tier0=volume:0,maker:0.0025,taker:0.004 old.tier0=volume:0,maker:-0.0001,taker:0.001';
  assert.equal(
    sentence('settings.feeTiers', tiers, { isDone: false }),
    'Set the fee tiers. Tier 0: from 0 USDT, maker 0.25 %, taker 0.4 % ' +
      '(was from 0 USDT, maker rebate 0.01 %, taker 0.1 %).',
  );
  assert.equal(sentence('person.level', 'level=2 old.level=1'), 'Set the verification level to 2 (was 1).');
});

test('the fees of account 0 are those of all customers', () => {
  for (const account of ['0', 'all']) {
    const details = `symbol=BTCUSDT account=${account}`;
    assert.equal(sentence('symbol.commission', details), 'Set the fees on BTCUSDT for all customers.');
  }
});

test('a link is named by its purpose', () => {
  assert.equal(sentence('person.link', 'for=password'), 'Issued a password link.');
  assert.equal(sentence('person.link', 'for=invitation'), 'Issued an invitation link.');
});

test('typed text cannot pose as more of the sentence', () => {
  const invite = (login) => sentence('person.add', `state=invited login=${login} roles=admin`);
  assert.equal(invite('jos%c3%a9'), 'Invited a user named josé with the role admin.');
  for (const login of ['bob%20as%20auditor.', 'bob%c2%a0as%e2%80%ae']) assert.ok(invite(login).includes(login));
  assert.equal(describe('payee.add', 'tag=__proto__').lines[0].value, '__proto__');
});

test('records of older and newer releases are shown whole', () => {
  assert.equal(sentence('deposit.hold', 'note=ticket-12'), 'Held a deposit. Note: “ticket-12”');
  const old = sentence('symbol.protect', 'symbol=BTCUSDT anchorPrice=60100 volatilityBand=0.05');
  assert.match(old, /^Protected BTCUSDT around 60100\./);
  const { sentence: unknown, rest } = describe('of.later', 'someField=<b>=1');
  assert.deepEqual([unknown, rest[0].label, rest[0].value], ['of.later.', 'Some field', '<b>=1']);
});

const SOURCES = new URL('../../../Sources/', import.meta.url);
const read = (name) => readFileSync(new URL(name, SOURCES), 'utf8');
const found = (text, pattern) => [...text.matchAll(pattern)].map((match) => match[1]);

/** Returns the cases of a Swift enum, except those that no record names. */
function cases(file, name, ...unrecorded) {
  const [body] = found(read(file), new RegExp(`enum ${name}\\b.*?\\{(.*?)\\n *\\}`, 'gs'));
  return found(body, /^ *case `?(\w+)/gm).filter((one) => !unrecorded.includes(one));
}

test('every audit action has a sentence', () => {
  // The values of the expressions that Swift inserts into an action.
  const inserted = {
    'deposit.state': ['credited', 'gone'],
    'review.action': cases('Schema/Funds/CustodyCommand.swift', 'Action'),
    'move.state': cases('Schema/Values/Withdrawal.swift', 'WithdrawalState', 'requested', 'sending'),
    'item.kind': ['deposit', 'withdrawal'],
  };
  const literals = readdirSync(SOURCES, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.swift'))
    .flatMap((name) =>
      // In the engine, only actions have this form.
      name.startsWith('Engine/')
        ? found(read(name), /"((?:[a-z]+|\\\([\w.]+\))\.(?:[a-zA-Z]+|\\\([\w.]+\)))"/g)
        : found(read(name), /[aA]ction(?::| =) "([a-z]+\.[^"]+)"/g),
    );
  const actions = literals.flatMap((literal) => {
    const [whole, expression] = /\\\(([\w.]+)\)/.exec(literal) ?? [];
    assert.ok(!whole || inserted[expression]?.length, `list the values of ${whole} in this test`);
    return whole ? inserted[expression].map((value) => literal.replace(whole, value)) : [literal];
  });
  // `describe` words a new proposal itself, and `transfer` has no dot.
  const described = [...Object.keys(SENTENCES).map((key) => key.split('/')[0]), 'proposal.make'];
  assert.deepEqual(new Set([...actions, 'transfer']), new Set(described));
});
