// endings: which changes of an order the customer is told of, and that each cause has its sentence.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';

import { causeOf, mayBeReduced, newsOf, wasReduced } from '../../../web/js/market/endings.js';
import { isTakeProfit, reportedOrder } from '../../../web/js/market/orders.js';
import { words } from '../../../web/js/text/operator.js';

const read = (name) => readFileSync(new URL(`../../../${name}`, import.meta.url), 'utf8');
const terms = { S: 'SELL', o: 'LIMIT', p: '70', P: '0', F: '0', q: '1', z: '0', Z: '0' };
/** A report at the time 2000 about an order that was placed at 1000. */
const report = (changes) => ({ i: 1, c: 'a', C: '', g: -1, O: 1000, T: 2000, ...terms, ...changes });
const order = (changes) => reportedOrder(report(changes));
const news = (changes, before) => newsOf(order(changes), before && order(before));
const expired = (eR, changes) => news({ x: 'EXPIRED', X: 'EXPIRED', eR, ...changes });

test('an order that waited is news when the exchange ends it', () => {
  assert.equal(expired('EXCHANGE_CANCELED'), 'EXCHANGE_CANCELED');
  assert.equal(news({ x: 'CANCELED', X: 'CANCELED', eR: 'OPERATOR_CANCELED' }), 'OPERATOR_CANCELED');
  assert.equal(news({ x: 'TRADE_PREVENTION', X: 'EXPIRED_IN_MATCH', A: '1' }), 'selfTrade');
  assert.equal(news({ x: 'TRADE_PREVENTION', X: 'NEW', A: '0.5' }), 'selfReduced');
  assert.equal(expired('WOULD_TAKE_LIQUIDITY', { o: 'LIMIT_MAKER', g: 7, T: 1000 }), 'WOULD_TAKE_LIQUIDITY');
});

test('what the customer asked for is no news', () => {
  assert.equal(expired('UNFILLED_IOC_QUANTITY_EXPIRED', { T: 1000, W: 1000 }), '');
  assert.equal(expired('OCO_TRIGGER', { g: 7 }), '');
  assert.equal(expired('OTO_PHASE_ONE_EXPIRED', { g: 7, T: 1000 }), '');
  assert.equal(news({ x: 'CANCELED', X: 'CANCELED' }), '');
  assert.equal(news({ x: 'NEW', X: 'NEW', W: 2000 }), '');
});

test('a stop rests only after its trigger', () => {
  const stop = { x: 'NEW', X: 'NEW', o: 'STOP_LOSS_LIMIT' };
  assert.deepEqual([news(stop), news({ ...stop, W: 2000 })], ['', 'rests']);
  const filled = (W) => causeOf(order({ ...stop, X: 'FILLED', W }));
  assert.deepEqual([filled(2000), filled(1000)], ['', 'rested']);
});

test('a reduction by the exchange differs from one by the customer', () => {
  const stop = { i: 2, o: 'STOP_LOSS', S: 'BUY', x: 'REPLACED', X: 'NEW', g: 7 };
  assert.deepEqual([news({ ...stop, W: 2000 }), news({ ...stop, W: 1500 }), news(stop)], ['reduced', '', '']);
  const placed = (T) => news({ ...stop, x: 'NEW' }, { ...stop, X: 'PENDING_NEW', T });
  assert.deepEqual([placed(2000), placed(1500)], ['reduced', '']);

  const page = [order({ g: 7, q: '2', X: 'FILLED', T: 1500 })];
  assert.deepEqual([mayBeReduced(order(stop), page), mayBeReduced(order({ ...stop, q: '2' }), page)], [true, false]);
  const found = (time, id) => wasReduced(order(stop), page, [{ time, origClientOrderId: 'a', newClientOrderId: id }]);
  assert.deepEqual([found(1500, 'a'), found(1500, 'b'), found(1700, 'a')], [true, false, false]);
});

test('a post-only leg is a take profit unless it is the entry', () => {
  const leg = (i, S, g = 7) => order({ i, S, g, o: 'LIMIT_MAKER' });
  const legs = [leg(1, 'BUY'), leg(2, 'SELL'), leg(3, 'SELL', -1), leg(4, 'BUY', 8)];
  assert.deepEqual(
    legs.map((one) => isTakeProfit(one, legs)),
    [false, true, false, true],
  );
});

test('the site and the console explain every expiry reason', () => {
  const [cases] = /extension ExpiryReason \{.*?\n\}/s.exec(read('Sources/Gateway/Orders/BinanceSpelling.swift'));
  const reasons = [...cases.matchAll(/: "(?!NONE)(\w+)"/g)].map((match) => match[1]);
  const keys = Object.keys(JSON.parse(read('web/messages/en.json'))).filter((key) => /^why\.[A-Z]/.test(key));
  assert.deepEqual(new Set(keys), new Set(reasons.map((one) => `why.${one}`)));
  assert.deepEqual(new Set(Object.keys(words.orders.reasons)), new Set(reasons));
});
