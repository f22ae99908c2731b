// draft: each kind of order as the request that Binance documents, and what is wrong before it is sent.

import assert from 'node:assert/strict';
import test from 'node:test';

import { units } from '../../../web/js/core/decimal.js';
import { Book, Mark } from '../../../web/js/market/book.js';
import { farPrices } from '../../../web/js/market/doubts.js';
import { FIELDS, affordable, bounded, faultsOf, kindsOf } from '../../../web/js/market/draft.js';
import { listOf, requestOf } from '../../../web/js/market/exits.js';
import { fitted } from '../../../web/js/market/range.js';
import { commission, marketOf } from '../../../web/js/market/rules.js';

const symbol = {
  symbol: 'BTCUSDT',
  baseAsset: 'BTC',
  quoteAsset: 'USDT',
  status: 'TRADING',
  baseAssetPrecision: 8,
  quoteAssetPrecision: 8,
  slippageLimit: '0.1000',
  orderTypes: ['LIMIT', 'LIMIT_MAKER', 'MARKET', 'STOP_LOSS', 'STOP_LOSS_LIMIT', 'TAKE_PROFIT', 'TAKE_PROFIT_LIMIT'],
  ocoAllowed: true,
  icebergAllowed: true,
  allowTrailingStop: true,
  amendAllowed: true,
  cancelReplaceAllowed: true,
  filters: [
    { filterType: 'PRICE_FILTER', tickSize: '0.01000000' },
    { filterType: 'LOT_SIZE', minQty: '0.00010000', maxQty: '100.00000000', stepSize: '0.00010000' },
    { filterType: 'NOTIONAL', minNotional: '5.00000000' },
  ],
};
const market = marketOf(symbol);
const narrow = marketOf({ ...symbol, slippageLimit: '0.0100' });
const atVersion23 = marketOf({ ...symbol, slippageLimit: undefined });

/** @param {string} bids @param {string} asks levels such as "99:1 98:2" @param {string} [last] */
function bookOf(bids, asks, last) {
  const book = new Book();
  if (last) book.mark.follow(units(last), 0);
  const levels = (text) => (text.match(/\S+/g) ?? []).map((level) => level.split(':').map(units));
  book.load(1, levels(bids), levels(asks));
  return book;
}
const usual = bookOf('99:1 98:1 50:100', '100:1 102:1 200:100', '100');

/** @param {Partial<import('../../../web/js/market/draft.js').Draft>} changes */
const draft = (changes) => ({
  side: /** @type {const} */ ('BUY'),
  kind: /** @type {const} */ ('limit'),
  price: units('100'),
  stop: 0n,
  below: 0n,
  amount: units('0.5'),
  total: 0n,
  trail: 0,
  isPostOnly: false,
  force: 'GTC',
  shown: 0n,
  ...changes,
});

/** @param {Parameters<typeof draft>[0]} changes */
const ready = (changes, on = market, book = usual, last = '100') => bounded(draft(changes), on, book, units(last));

/** @param {Parameters<typeof draft>[0]} changes */
const sent = (changes, on = market) => {
  const { path, params } = requestOf(ready(changes, on), on, 'web-1');
  return [
    path,
    Object.entries(params)
      .map(([name, value]) => `${name}=${value}`)
      .sort()
      .join(' '),
  ];
};

test('each kind is the request that Binance documents', () => {
  const order = '/api/v3/order';
  const common = 'newClientOrderId=web-1';
  assert.deepEqual(sent({}), [
    order,
    `${common} price=100 quantity=0.5 side=BUY symbol=BTCUSDT timeInForce=GTC type=LIMIT`,
  ]);
  assert.deepEqual(sent({ isPostOnly: true }), [
    order,
    `${common} price=100 quantity=0.5 side=BUY symbol=BTCUSDT type=LIMIT_MAKER`,
  ]);
  assert.deepEqual(sent({ kind: 'market' }), [
    order,
    `${common} price=100.5 quantity=0.5 side=BUY symbol=BTCUSDT timeInForce=IOC type=LIMIT`,
  ]);
  assert.deepEqual(sent({ kind: 'market', total: units('20') }), [
    order,
    `${common} price=100.5 quantity=0.199 side=BUY symbol=BTCUSDT timeInForce=IOC type=LIMIT`,
  ]);
  assert.deepEqual(sent({ kind: 'stopLimit', stop: units('90') }), [
    order,
    `${common} price=100 quantity=0.5 side=BUY stopPrice=90 symbol=BTCUSDT timeInForce=GTC type=STOP_LOSS_LIMIT`,
  ]);
  assert.deepEqual(sent({ kind: 'takeMarket', stop: units('90'), force: 'FOK' }), [
    order,
    `${common} quantity=0.5 side=BUY stopPrice=90 symbol=BTCUSDT type=TAKE_PROFIT`,
  ]);
  assert.deepEqual(sent({ kind: 'trail', trail: 150 }), [
    order,
    `${common} quantity=0.5 side=BUY symbol=BTCUSDT trailingDelta=150 type=STOP_LOSS`,
  ]);
  assert.deepEqual(sent({ kind: 'iceberg', shown: units('0.1') }), [
    order,
    `icebergQty=0.1 ${common} price=100 quantity=0.5 side=BUY symbol=BTCUSDT timeInForce=GTC type=LIMIT`,
  ]);
});

test('every order has a limit while the exchange sets none', () => {
  const terms = (changes) => {
    const { type, price, timeInForce } = requestOf(ready(changes, atVersion23), atVersion23, 'id').params;
    return `${type} ${price} ${timeInForce}`;
  };
  assert.equal(terms({ kind: 'market' }), 'LIMIT 100.5 IOC');
  assert.equal(terms({ kind: 'stopMarket', stop: units('110') }), 'STOP_LOSS_LIMIT 121 GTC');
  assert.equal(terms({ kind: 'takeMarket', stop: units('90') }), 'TAKE_PROFIT_LIMIT 99 GTC');
  assert.equal(terms({ kind: 'trail', trail: 150 }), 'STOP_LOSS_LIMIT 111.65 GTC');
});

test('of a pair the stop stands where the market would lose', () => {
  const pair = { kind: /** @type {const} */ ('pair'), price: units('110'), stop: units('90'), below: units('89') };
  assert.deepEqual(sent({ ...pair, side: 'SELL' }), [
    '/api/v3/orderList/oco',
    'abovePrice=110 aboveType=LIMIT_MAKER belowPrice=89 belowStopPrice=90 belowTimeInForce=GTC ' +
      'belowType=STOP_LOSS_LIMIT listClientOrderId=web-1 quantity=0.5 side=SELL symbol=BTCUSDT',
  ]);
  assert.match(sent(pair)[1], /belowType=LIMIT_MAKER/);
});

test('faults are told before anything is sent', () => {
  /** @param {Parameters<typeof draft>[0]} changes @param {string} [free] */
  const fault = (changes, free) =>
    faultsOf(ready(changes), market, free ? units(free) : undefined)
      .map((one) => `${one.field} ${one.fault}`)
      .join();
  assert.equal(fault({}), '');
  assert.equal(fault({ price: units('100.005') }), 'price tick');
  assert.equal(fault({ price: 0n, amount: 0n }), 'price missing,amount missing');
  assert.equal(fault({ amount: units('0.00015') }), 'amount step');
  assert.equal(fault({ amount: units('101') }), 'amount most');
  assert.equal(fault({ amount: units('0.04') }), 'total worth');
  assert.equal(fault({}, '49.99'), 'total funds');
  assert.equal(fault({}, '50'), '');
  assert.equal(fault({ side: 'SELL' }, '0.4'), 'amount funds');
  assert.equal(fault({ kind: 'iceberg', shown: units('0.6') }), 'shown most');
  assert.equal(fault({ kind: 'stopMarket', stop: units('110') }, '60'), 'total funds', 'the worst price counts');
  assert.equal(fault({ kind: 'stopMarket' }), 'stop missing');
  assert.equal(fault({ kind: 'market', total: units('0.001') }), 'total worth');
});

test('a market order reaches just past the levels that it needs, and never far from the best price', () => {
  const worst = (side, amount) => ready({ kind: 'market', side, amount: units(amount) }).worst;
  const limits = (side) => ['1', '2', '3'].map((amount) => worst(side, amount));
  assert.deepEqual(limits('SELL'), ['98.51', '97.51', '97.51'].map(units));
  assert.deepEqual(limits('BUY'), ['100.5', '102.51', '102.51'].map(units));
  const thin = bookOf('', '100:1 105:1', '100');
  assert.equal(ready({ kind: 'market', amount: units('2') }, market, thin).worst, units('105'));
  for (const total of ['5.01', '100', '150', '202', '9000'].map(units)) {
    const { amount, worst: price } = ready({ kind: 'market', total });
    assert.ok(amount % market.step === 0n && amount * price <= total * units('1'), 'it costs at most the total');
  }
  assert.equal(ready({ kind: 'market', side: 'SELL', total: units('148') }).amount, units('1.5'));
});

test('a market order stays within the slippage limit of the mark', () => {
  const worst = (side, book, on) => ready({ kind: 'market', side, amount: units('2') }, on, book).worst;
  assert.deepEqual([worst('SELL', usual, narrow), worst('BUY', usual, narrow)], ['99', '100.5'].map(units));
  assert.equal(worst('SELL', bookOf('91:1 89:1', '', '100')), units('90.55'));
  assert.equal(worst('SELL', bookOf('90:1 89:1', '', '100')), units('90'));
  for (const last of ['100', undefined]) {
    assert.equal(worst('SELL', bookOf('0.01:9', '', last)), 0n);
    assert.equal(worst('SELL', bookOf('0.01:9', '100:9', last), atVersion23), 0n);
    assert.equal(worst('BUY', bookOf('100:9', '9000:9', last)), 0n);
  }
  assert.equal(worst('BUY', bookOf('', '100:9')), 0n, 'an untraded market needs both sides');
  assert.equal(worst('BUY', bookOf('99:9', '100:9')), units('100.5'));
});

test('the mark follows trades and quotes by 2 % a second', () => {
  const book = bookOf('49:1', '50:1');
  const marks = () => [book.markFor('SELL'), book.markFor('BUY')];
  book.mark = new Mark([{ price: units('1'), time: 5000 }, { price: units('100'), time: 0 }]);
  assert.deepEqual(marks(), ['100', '1'].map(units));
  book.followQuotes(7000);
  assert.deepEqual(marks(), ['96.04', '49'].map(units));
  book.followQuotes(60_000);
  assert.deepEqual(marks(), ['49', '49'].map(units));
  book.load(2, [], [[units('10'), 1n]]);
  book.followQuotes(900_000);
  assert.deepEqual(marks(), ['49', '10'].map(units), 'a quiet period allows no later jump');
});

test('commission rounds up, except in a coarse base asset', () => {
  const coarse = { ...market, baseDecimals: 0, quoteDecimals: 2 };
  const fee = (on, isBuying, received, rate = '0.001', price = '10') =>
    commission(on, isBuying, units(received), units(rate), units(price));
  assert.deepEqual(['4', '10', '12'].map((total) => fee(coarse, false, total)), ['0.01', '0.01', '0.02'].map(units));
  assert.deepEqual([fee(market, true, '0.00000001'), fee(coarse, true, '1999')], [1n, units('1')]);
  assert.equal(fee(market, true, '5', '-0.001'), 0n);
  const gold = (price) => fee({ ...market, baseDecimals: 2 }, true, '0.01', '0.001', price);
  assert.deepEqual(['10', '10.01'].map(gold), [units('0.01'), 0n]);
});

test('an order without a price to start from is not sent', () => {
  const faults = (changes, book) => faultsOf(ready(changes, market, book, '0'), market, undefined);
  const none = [{ field: 'amount', fault: 'liquidity', value: undefined }];
  assert.deepEqual(faults({ kind: 'market', side: 'SELL' }, bookOf('', '100:1')), none);
  assert.deepEqual(faults({ kind: 'market', total: units('50') }, bookOf('99:1', '')), none);
  assert.deepEqual(faults({ kind: 'trail', trail: 100 }, bookOf('', '')), none);
});

test('the limit of a stop is a valid price, rounded towards its trigger', () => {
  const worst = (side, stop, on) => ready({ kind: 'stopMarket', side, stop: units(stop) }, on).worst;
  assert.deepEqual([worst('SELL', '75.05'), worst('BUY', '75.05')], ['67.55', '82.55'].map(units));
  assert.deepEqual([worst('SELL', '75', narrow), worst('BUY', '75', narrow)], ['74.25', '75.75'].map(units));
  assert.deepEqual([worst('SELL', '0.05'), worst('BUY', '0.05')], ['0.04', '0.06'].map(units), 'at least one tick');
  assert.equal(worst('SELL', '0.01'), market.tick);
  const entry = requestOf(draft({}), market, 'id').params;
  const loss = (limit) => {
    const { params } = listOf(entry, units('120'), units('75'), units(limit));
    return [params.pendingBelowType, params.pendingBelowPrice];
  };
  assert.deepEqual(loss('0'), ['STOP_LOSS', undefined]);
  assert.deepEqual(loss('67.5'), ['STOP_LOSS_LIMIT', '67.5']);
});

test('PERCENT_PRICE narrows the worst price, and never widens it', () => {
  const filters = [
    ...symbol.filters,
    { filterType: 'PERCENT_PRICE', multiplierUp: '1.2', multiplierDown: '0.8' },
    { filterType: 'PERCENT_PRICE_BY_SIDE', bidMultiplierUp: '1.002', bidMultiplierDown: '0.1' },
  ];
  const on = marketOf({ ...symbol, filters });
  const fit = (reference) => fitted(ready({ kind: 'market' }, on), on, units(reference)).worst;
  assert.deepEqual(['100', '200', '0'].map(fit), ['100.2', '100.5', '100.5'].map(units));
});

test('all of a balance buys what it can, and no more', () => {
  assert.equal(affordable(market, units('100'), units('3')), units('33.3333'));
  assert.deepEqual(
    kindsOf({ ...market, hasPairs: false, hasTrails: false, hasIcebergs: false, types: new Set(['LIMIT']) }),
    ['limit'],
  );
});

test('every price that a request carries is checked', () => {
  const last = units('100');
  for (const kind of kindsOf(market)) {
    for (const side of ['BUY', 'SELL']) {
      const fields = ['price', 'stop', 'below'].filter((name) => FIELDS[kind].includes(name));
      const near = draft({ kind, side, price: 0n, ...Object.fromEntries(fields.map((name) => [name, last])) });
      const sent = Object.keys(requestOf(near, market, 'id').params).filter((name) => /price$/i.test(name));
      // A market order gets its worst price.
      assert.equal(sent.length, fields.length + (kind === 'market'), kind);
      assert.deepEqual(farPrices(near, last), [], kind);
      for (const name of fields) {
        const slipped = { ...near, [name]: side === 'BUY' ? last * 10n : last / 10n };
        assert.ok(farPrices(slipped, last).some(({ field }) => field === name), `${side} ${kind} ${name}`);
      }
    }
  }
});

test('the price of a stop order is compared with its trigger', () => {
  const stop = draft({ kind: 'stopLimit', side: 'SELL', stop: units('80'), price: units('79') });
  assert.deepEqual(farPrices(stop, units('100')), []);
  assert.deepEqual(farPrices({ ...stop, price: units('8') }, 0n), [
    { field: 'price', from: 'trigger', off: units('-0.9') },
  ]);
  const pair = draft({ kind: 'pair', side: 'SELL', price: units('120'), stop: units('80'), below: units('79') });
  assert.deepEqual(farPrices(pair, units('100')), []);
});
