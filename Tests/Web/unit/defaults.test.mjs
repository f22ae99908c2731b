// defaults: a market that is delisted, halted or not yet open gives no default while another one trades.

import assert from 'node:assert/strict';
import test from 'node:test';

import { units } from '../../../web/js/core/decimal.js';

// What the modules need of a browser.
Object.assign(globalThis, { localStorage: { getItem: () => null }, requestAnimationFrame: () => {}, location: {} });
const { routesFrom } = await import('../../../web/js/market/convert.js');
const { priceIn } = await import('../../../web/js/market/holdings.js');
const { marketOf, mostOpen } = await import('../../../web/js/market/rules.js');
const { state } = (await import('../../../web/js/market/state.js')).store;
const { quote } = await import('../../../web/js/market/worth.js');
const operator = await import('../../../web/js/operator/state.js');

/** The status in exchangeInfo, the status in the admin API, and the auction. */
const STATES = {
  trading: ['TRADING', 'TRADING'],
  calling: ['BREAK', 'AUCTION', { running: true }],
  planned: ['BREAK', 'BREAK', { running: false }],
  halted: ['HALT', 'HALT'],
  delisted: ['BREAK', 'BREAK'],
};
const filters = [
  { filterType: 'PRICE_FILTER', tickSize: '0.01' },
  { filterType: 'LOT_SIZE', minQty: '0.01', maxQty: '1000', stepSize: '0.01' },
];

/** Gives the site and the console the same markets, each written as "LTC EUR trading". */
function list(...lines) {
  state.markets = new Map();
  operator.store.state.markets = lines.map((line) => {
    const [baseAsset, quoteAsset, kind] = line.split(' ');
    const [symbol, [status, adminStatus, auction]] = [baseAsset + quoteAsset, STATES[kind]];
    state.markets.set(symbol, marketOf({ symbol, baseAsset, quoteAsset, status, auction, filters }));
    return { name: symbol, base: baseAsset, quote: quoteAsset, status: adminStatus, auction: auction ?? null };
  });
}

test('the site and the console take their defaults from the markets that are nearest to trading', () => {
  for (const [better, ...others] of [
    ['trading', 'calling', 'planned', 'halted', 'delisted'],
    ['calling', 'planned', 'halted', 'delisted'],
    ['planned', 'delisted'],
    ['halted', 'delisted'],
  ]) {
    for (const worse of others) {
      list(`BTC USDT ${worse}`, `ETH USDT ${worse}`, `LTC EUR ${better}`);
      const site = [quote(), mostOpen(state.markets.values())[0].symbol];
      const desk = [operator.usualQuote(), operator.offeredMarkets()[0].name];
      assert.deepEqual([...site, ...desk], ['EUR', 'LTCEUR', 'EUR', 'LTCEUR'], `${better} and ${worse}`);
    }
  }
});

test('among equal markets, the majority decides the currency', () => {
  for (const kind of Object.keys(STATES)) {
    list(`ETH BTC ${kind}`, `BTC EUR ${kind}`, `LTC EUR ${kind}`);
    assert.deepEqual([quote(), operator.usualQuote()], ['EUR', 'EUR'], kind);
  }
  list();
  assert.deepEqual([mostOpen([]), operator.usualQuote()], [[], undefined]);
});

test('the last quotes of a market value a balance during a halt, but not after its delisting', () => {
  state.quotes.set('LTCEUR', { bid: units('79'), ask: units('81') });
  list('LTC EUR halted');
  assert.equal(priceIn('LTC', 'EUR'), units('80'));
  list('LTC EUR delisted');
  assert.equal(priceIn('LTC', 'EUR'), undefined);
});

test('a halted market does not hide an open one for the same pair', () => {
  list('EUR USDT trading', 'USDT EUR halted');
  assert.equal(routesFrom(state.markets.values(), 'EUR').get('USDT').symbol, 'EURUSDT');
});
