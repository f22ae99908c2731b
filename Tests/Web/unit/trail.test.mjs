// trail: what a record of the exchange says to people.

import assert from 'node:assert/strict';
import test from 'node:test';

import { told } from '../../../web/js/text/trail.js';

test('a record is a sentence, whatever stands in it', () => {
  const deposit = told('deposit.book', 'account=7 asset=USDT amount=1000.5 id=first one');
  assert.equal(deposit, 'Manual deposit: 1,000.5 USDT, account 7, first one');
  assert.equal(told('person.factor', 'on=true'), '2FA changed: on');
  assert.equal(
    told('proposal.make', 'proposal=9 action=allowance.set asset=BTC level=1,2 amount=5,20'),
    'Proposal created: proposal 9, Daily withdrawal limit set, asset BTC, level 1,2, 5,20',
  );
  assert.equal(told('notice.set', 'text=Back%20at%20six'), 'Announcement published: Back at six');
  assert.equal(told('person.password', ''), 'Password set');
  assert.equal(told('person.add', 'state=active roles=admin,risk'), 'User added: active, admin,risk');
  assert.equal(told('of.later', 'x=<b>=1'), 'of.later: x <b>=1', 'what later programs write is shown as it is');
});
