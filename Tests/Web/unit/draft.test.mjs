// draft: each kind of order as the request that Binance documents, and what is wrong before it is sent.

import assert from 'node:assert/strict';
import test from 'node:test';

import { units } from '../../../web/js/core/decimal.js';
import { FIELDS, affordable, farPrices, faultsOf, kindsOf, requestOf } from '../../../web/js/market/draft.js';
import { marketOf } from '../../../web/js/market/rules.js';

const market = marketOf({
  symbol: 'BTCUSDT',
  baseAsset: 'BTC',
  quoteAsset: 'USDT',
  status: 'TRADING',
  quoteAssetPrecision: 8,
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
});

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
const sent = (changes) => {
  const { path, params } = requestOf(draft(changes), market, 'web-1');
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
  assert.deepEqual(sent({ kind: 'market' }), [order, `${common} quantity=0.5 side=BUY symbol=BTCUSDT type=MARKET`]);
  assert.deepEqual(sent({ kind: 'market', total: units('20') }), [
    order,
    `${common} quoteOrderQty=20 side=BUY symbol=BTCUSDT type=MARKET`,
  ]);
  assert.deepEqual(sent({ kind: 'stopLimit', stop: units('90') }), [
    order,
    `${common} price=100 quantity=0.5 side=BUY stopPrice=90 symbol=BTCUSDT timeInForce=GTC type=STOP_LOSS_LIMIT`,
  ]);
  assert.deepEqual(sent({ kind: 'takeMarket', stop: units('90') }), [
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
    faultsOf(draft(changes), market, free ? units(free) : undefined, units('100'))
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
      assert.equal(sent.length, fields.length, kind);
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
