// uri: a payment URI is understood completely, or rejected.

import assert from 'node:assert/strict';
import test from 'node:test';

import { isPaymentURI, payment } from '../../../web/js/market/uri.js';

test('the address, the amount and the tag are read', () => {
  for (const [uri, ...meant] of [
    ['bitcoin:1Abc', 'BTC', '1Abc', undefined, ''],
    [' \u200bBITCOIN:BC1QXYZ?Amount=0.50000000&label=A%20B\n', 'BTC', 'bc1qxyz', 50_000_000n, ''],
    ['bitcoin:btc-demo1qxyz?amount=1', 'BTC', 'btc-demo1qxyz', 100_000_000n, ''],
    ['litecoin://Labc?amount=.1&message=hello', 'LTC', 'Labc', 10_000_000n, ''],
    ['ethereum:pay-0xAb12@1?value=2.5e18', 'ETH', '0xAb12', 250_000_000n, ''],
    ['ripple:rAbc?amount=20&dt=7', 'XRP', 'rAbc', 2_000_000_000n, '7'],
  ]) {
    const { asset, address, amount, tag } = payment(uri);
    assert.deepEqual([asset, address, amount, tag], meant, uri);
  }
});

test('nothing that affects the payment is ignored', () => {
  for (const uri of [
    'bitcoin:',
    'bitcoin:1Abc?amount=1,5',
    'bitcoin:1Abc?amount=-1',
    'bitcoin:1Abc?amount=0.000000001',
    'bitcoin:1Abc?amount=1&amount=2',
    'bitcoin:1Abc?req-expires=5',
    'ethereum:0xAb12@137?value=1e18',
    'ethereum:0xAb12/transfer?address=0xCd34&uint256=1',
    'ethereum:0xAb12?value=1',
    'ethereum:swap-0xAb12',
    'ethereum:0xAb12?chainId=137',
    'xrpl:rAbc?tag=123&amount=5',
    'ripple:rAbc?amount=10&currency=USD',
    'solana:Abc?amount=1&spl-token=Def',
  ]) {
    assert.ok(isPaymentURI(uri), uri);
    assert.equal(payment(uri), undefined, uri);
  }
  assert.ok(!isPaymentURI('bc1qxyz') && !isPaymentURI('https://example.com'));
});

test('a label cannot reverse the address beside it', () => {
  assert.equal(payment('bitcoin:bc1qxyz?label=Shop%E2%80%AE%0A1')?.label, 'Shop1');
});
