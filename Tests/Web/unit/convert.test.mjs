// convert: a quote is never better than the worst fill that its order allows.

import assert from 'node:assert/strict';
import test from 'node:test';

import { ONE, units } from '../../../web/js/core/decimal.js';
import { Book } from '../../../web/js/market/book.js';
import { quoteOf, routesFrom } from '../../../web/js/market/convert.js';
import { marketOf } from '../../../web/js/market/rules.js';

const marketWith = (changes) =>
  marketOf({
    symbol: 'LTCEUR',
    baseAsset: 'LTC',
    quoteAsset: 'EUR',
    status: 'TRADING',
    baseAssetPrecision: 8,
    quoteAssetPrecision: 8,
    slippageLimit: '0.1',
    orderTypes: ['LIMIT'],
    filters: [
      { filterType: 'PRICE_FILTER', tickSize: '0.01' },
      { filterType: 'LOT_SIZE', minQty: '0.01', maxQty: '1000', stepSize: '0.01' },
      { filterType: 'NOTIONAL', minNotional: '5' },
    ],
    ...changes,
  });

function bookOf(bids, asks, last = units('80')) {
  const book = new Book();
  book.mark.follow(last, 0);
  book.load(1, bids, asks);
  return book;
}

test('no split of the order into trades is worse than the quote', () => {
  let seed = 1n;
  const below = (limit) => ((seed = (seed * 6364136223846793005n + 1n) % 2n ** 64n) >> 20n) % limit;
  for (let round = 0; round < 2000; round += 1) {
    const market = marketWith({ quoteAssetPrecision: round % 4 < 2 ? 2 : 8 });
    const { tick, step } = market;
    const unit = ONE / 10n ** BigInt(market.quoteDecimals);
    const levels = (way) =>
      [1n, 2n, 3n, 4n].map((at) => [units('80') + way * (at * 50n + below(50n)) * tick, (300n + below(300n)) * step]);
    const [book, isBuying] = [bookOf(levels(-1n), levels(1n)), round % 2 === 0];
    const [spend, rate] = [(ONE / 5n + below(10n * ONE)) * (isBuying ? 80n : 1n), below(ONE / 100n)];
    const quote = quoteOf(market, book, isBuying ? 'EUR' : 'LTC', spend, rate);
    assert.ok(quote.pays <= spend && quote.price % tick === 0n && quote.amount % step === 0n);
    const { worst, isWhole } = book.meet(quote.side, { amount: quote.amount }, ONE);
    assert.ok(isWhole && (isBuying ? worst <= quote.price : worst >= quote.price), 'the present book fills it');

    const up = (value, by) => (value + by - 1n) / by;
    let [paid, gross, lost] = [0n, 0n, 0n];
    for (let left = quote.amount; left; ) {
      const part = (1n + below(round % 3 ? left / step : 1n)) * step;
      left -= part;
      const [exact, whole] = [quote.price * part, ONE * unit];
      let count = isBuying ? up(exact, whole) : exact / whole;
      // Tiny fills that complete resting orders round together.
      const loss = isBuying ? count * whole - exact : exact - count * whole;
      if (left && loss * 500n > exact) lost += loss;
      if (lost >= whole) [count, lost] = [count + (isBuying ? -1n : 1n), lost - whole];
      paid += isBuying ? count * unit : part;
      gross += isBuying ? part : count * unit;
    }
    const least = isBuying ? 1n : unit;
    const got = gross - up(gross * rate, ONE * least) * least;
    assert.ok(paid <= quote.pays && got >= quote.gets, `round ${round}`);
    assert.ok(got * 98n <= quote.gets * 100n, `round ${round} promises too little`);
  }
});

test('an amount that cannot be converted names its cause', () => {
  const book = bookOf([], [[units('80'), units('2000')]]);
  const fault = (from, amount) => quoteOf(marketWith({}), book, from, units(amount), 0n).fault;
  assert.deepEqual(
    [fault('LTC', '1'), fault('EUR', '200000'), fault('EUR', '4'), fault('EUR', '0.01'), fault('EUR', '100000')],
    ['liquidity', 'liquidity', 'worth', 'worth', 'most'],
  );
  const cheap = bookOf([[units('1.5'), units('100')]], [[units('1.51'), units('100')]], units('1.5'));
  const coarse = { ...marketWith({ quoteAssetPrecision: 2 }), worth: 0n };
  for (const from of ['LTC', 'EUR']) {
    const faults = ['0.3', '10'].map((amount) => quoteOf(coarse, cheap, from, units(amount), 0n).fault);
    assert.deepEqual(faults, ['rounding', undefined]);
  }
});

test('a conversion stays within the slippage limit of the mark', () => {
  const sale = (bid, last) =>
    quoteOf(marketWith({}), bookOf([[units(bid), units('900')]], [], units(last)), 'LTC', units('900'), 0n);
  assert.deepEqual([sale('0.01', '80').fault, sale('0.01', '0').fault], ['liquidity', 'liquidity']);
  assert.equal(sale('72.05', '80').price, units('72'));
});

test('a delisted market is not offered', () => {
  const markets = [marketWith({}), marketWith({ baseAsset: 'BTC', status: 'BREAK' })];
  assert.deepEqual([...routesFrom(markets, 'EUR').keys()], ['LTC']);
});
