// deposit: where to send an asset so that it arrives here.
// Not here: what has arrived (pages/movements).

import { text } from '../core/decimal.js';
import { el } from '../core/dom.js';
import { qr } from '../core/shape.js';
import { isEthereum, money, networkName, networks } from '../market/money.js';
import { store } from '../market/state.js';
import { call } from '../net/person.js';
import { Refused } from '../net/request.js';
import { t } from '../text/more.js';
import { rejection } from '../text/problems.js';
import { choiceField } from '../views/field.js';
import { setOptions } from '../views/form.js';
import { factList } from '../views/facts.js';
import { verifyLink } from '../views/verify.js';
import { copyButton } from './copy.js';

export function deposit() {
  const asset = choiceField(t('transfer.asset'), [], () => turn());
  const network = choiceField(t('transfer.network'), [], () => void show());
  const place = el('div', { class: 'transfer-address', 'aria-live': 'polite' });
  const terms = factList(2);
  const element = el('div', { class: 'transfer-form' }, asset.element, network.element, place, terms.element);

  /** What `place` is about, and whose it is. */
  let shown = '';
  /** @type {import('../net/signer.js').Session | undefined} */
  let owner;
  /** Counts the changes of `place`, so that the response to an earlier request is ignored. */
  let round = 0;
  const open = () => networks().filter((one) => one.takesDeposits);

  /** Offers the networks of the chosen asset. */
  function turn() {
    const all = open().filter((one) => one.asset === asset.select.value);
    const kept = all.find((one) => one.network === network.select.value);
    const first = (kept ?? all.find((one) => one.isDefault))?.network;
    setOptions(
      network.select,
      all.map((one) => [one.network, networkName(one.network)]),
      first,
    );
    void show();
  }

  async function show() {
    const [coin, chain] = [asset.select.value, network.select.value];
    const one = open().find((one) => one.asset === coin && one.network === chain);
    network.element.hidden = terms.element.hidden = !one;
    if (!one) {
      shown = '';
      round += 1;
      return place.replaceChildren(coin ? el('p', { class: 'soft' }, t('deposit.closed', { asset: coin })) : '');
    }
    const isFinal = one.isEthereum && one.confirmations === 1;
    const wait = isFinal ? t('deposit.finality') : t('deposit.confirmations', { count: one.confirmations });
    terms.set([
      [t('deposit.after'), one.isBank ? t('deposit.arrival') : wait],
      [t('deposit.minimum'), one.depositMin ? `${text(one.depositMin)} ${coin}` : '–'],
    ]);
    const { session } = store.state;
    const { level, depositLevel } = money.state.me;
    if (shown === `${coin} ${chain}` && owner === session && !(level < depositLevel)) return;
    owner = session;
    shown = `${coin} ${chain}`;
    const own = (round += 1);
    place.replaceChildren();
    try {
      const query = new URLSearchParams({ asset: coin, network: chain });
      const answer = await call('GET', `deposits/address?${query}`);
      if (own !== round) return;
      place.replaceChildren(...(one.isBank ? accountOf(answer, coin) : addressOf(answer, coin, chain)));
    } catch (error) {
      if (own !== round) return;
      shown = '';
      place.replaceChildren(
        el(
          'p',
          { class: 'doubt', role: 'alert' },
          error instanceof Refused ? rejection(error) : t('connection.noResponse'),
          ...(error instanceof Refused && error.code === 'level' ? [' ', verifyLink(money.state.me)] : []),
        ),
      );
    }
  }

  /** @param {{ address: string, tag: string, qr?: string[] }} answer @param {string} coin @param {string} chain */
  const addressOf = ({ address, tag, qr: code }, coin, chain) => [
    ...(code ? [qr(code, t('deposit.qr'))] : []),
    secret(t('deposit.address'), address),
    ...(tag ? [secret(t('transfer.tag'), tag), el('p', { class: 'doubt' }, t('deposit.tagText'))] : []),
    el('p', { class: 'soft' }, t('deposit.only', { asset: coin, network: networkName(chain) })),
    ...(isEthereum(chain) ? [el('p', { class: 'doubt' }, t('deposit.lookalike'))] : []),
  ];

  /** @param {{ address: string, tag: string, holder?: string }} answer @param {string} coin */
  const accountOf = ({ address, tag, holder }, coin) => [
    secret(t('payee.holder'), holder ?? t('deposit.beneficiary', { name: store.state.about.name })),
    secret(t('transfer.iban'), address.replace(/.{4}(?=.)/g, '$& ')),
    secret(t('deposit.reference'), tag),
    el('p', { class: 'doubt' }, t('deposit.referenceText', { asset: coin })),
  ];

  /** @param {string} name @param {string} value */
  const secret = (name, value) =>
    el(
      'p',
      {},
      el(
        'span',
        { class: 'transfer-name soft' },
        name,
        copyButton(() => value),
      ),
      el('code', {}, value),
    );

  return {
    element,
    /** @param {string} coin */
    show(coin) {
      const assets = [...new Set([...networks().map((one) => one.asset), ...(coin ? [coin] : [])])];
      setOptions(
        asset.select,
        assets.map((one) => [one, one]),
        coin || asset.select.value,
      );
      turn();
    },
  };
}
