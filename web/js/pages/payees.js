// payees: the addresses that money may leave to, and entering one.
// Not here: withdrawing (pages/withdraw).

import { el, rows, say } from '../core/dom.js';
import { minute, span } from '../core/time.js';
import { fetchTerms, money, networkName, networks } from '../market/money.js';
import { isPaymentURI, payment } from '../market/uri.js';
import { now } from '../net/cluster.js';
import { call } from '../net/person.js';
import { t } from '../text/more.js';
import { ask } from '../views/confirm.js';
import { choiceField } from '../views/field.js';
import { openForm, setOptions, tellFailure, textField } from '../views/form.js';
import { joined } from '../views/lists.js';
import { note } from '../views/messages.js';
import { proofOf } from '../views/proof.js';

/** @typedef {import('../market/money.js').Payee} Payee */
/** @typedef {import('../market/uri.js').Payment & { network: string }} Payment */
/** @typedef {(number: number, asset: string, amount?: bigint) => void} OnAdded `amount` is that of a payment URI */

/**
 * The ends of an address: people compare them.
 * @param {string} address
 */
export const brief = (address) => (address.length > 20 ? `${address.slice(0, 8)}…${address.slice(-6)}` : address);

/**
 * Returns the milliseconds until an address is usable. Ignores two seconds, because the page's clock may lag.
 * @param {{ usableFrom: number }} payee
 */
export const waitFor = ({ usableFrom }) => (usableFrom / 1000 > now() + 2000 ? usableFrom / 1000 - now() : 0);

/**
 * Reads a payment URI.
 * @param {string} text @returns {Payment | string} the payment, or the reason why it cannot be made
 */
export function readPayment(text) {
  const found = payment(text);
  if (!found) return t('withdraw.uriInvalid');
  const ways = networks().filter((one) => one.asset === found.asset);
  // A URI means the asset's own chain, on which the same address can have another owner than on other networks.
  const way = ways.length === 1 ? ways[0] : ways.find((one) => one.network === found.asset);
  if (ways.length && !way) return t('withdraw.uriNetwork', { asset: found.asset });
  if (!way?.takesWithdrawals) return t('withdraw.uriAsset', { asset: found.asset });
  return found.tag && !way.takesTag ? t('withdraw.uriInvalid') : { ...found, network: way.network };
}

/** @param {OnAdded} onadded */
export function payees(onadded) {
  const list = el('div', {});
  const nothing = el('p', { class: 'soft' }, t('payee.none'));
  const element = el(
    'div',
    { class: 'transfer-form' },
    nothing,
    list,
    el('button', { class: 'button quiet', onclick: () => addPayee(onadded) }, t('payee.new')),
  );

  /** @param {Payee} one */
  async function remove(one) {
    const isSure = await ask({
      title: `${t('form.delete')}: ${one.label || brief(one.address)}`,
      body: [el('p', {}, t('payee.deleteText'))],
      yes: t('form.delete'),
      tone: 'selling',
    });
    if (!isSure) return;
    await call('DELETE', `payees/${one.number}`).catch(tellFailure);
    await fetchTerms();
  }

  /** @param {Payee} one */
  function line(one) {
    const state = el('span', { class: 'soft' });
    return Object.assign(
      el(
        'div',
        { class: 'payee' },
        el(
          'span',
          {},
          el('b', {}, one.label || one.asset),
          el('span', { class: 'soft' }, ` ${one.asset} · ${networkName(one.network)}`),
        ),
        el('button', { class: 'link danger', onclick: () => void remove(one) }, t('form.delete')),
        el('code', {}, joined(one.address, one.tag, one.holder ?? '')),
        state,
      ),
      {
        update() {
          const wait = waitFor(one);
          say(state, wait > 0 ? t('payee.waiting', { time: span(wait / 1000) }) : t('payee.usable'));
        },
      },
    );
  }

  return {
    element,
    show() {
      nothing.hidden = money.state.payees.length > 0;
      rows(list, money.state.payees, (one) => String(one.number), line);
    },
  };
}

/**
 * Asks for an address, and enters it.
 * @param {OnAdded} onadded @param {string} [coin] @param {Payment} [given] fills in the form
 */
export function addPayee(onadded, coin, given) {
  const ways = networks().filter((one) => one.takesWithdrawals);
  const coins = [...new Set(ways.map((one) => one.asset))];
  const asset = choiceField(
    t('transfer.asset'),
    coins.map((one) => [one, one]),
    () => turn(),
  );
  const network = choiceField(t('transfer.network'), [], () => turnTag());
  const address = textField(t('transfer.address'), { autocomplete: 'off', spellcheck: 'false', required: true });
  const tag = textField(t('transfer.tag'), { autocomplete: 'off', spellcheck: 'false' });
  const holder = textField(t('payee.holder'), { autocomplete: 'name', maxlength: 70, required: true });
  const label = textField(t('form.label'), { autocomplete: 'off', maxlength: 40 });
  const proof = proofOf(money.state.me, false);
  /** @type {Payment | undefined} */
  let pasted;

  function turn() {
    const all = ways.filter((one) => one.asset === asset.select.value);
    const first = all.find((one) => one.isDefault)?.network;
    setOptions(
      network.select,
      all.map((one) => [one.network, networkName(one.network)]),
      first,
    );
    turnTag();
  }
  function turnTag() {
    const terms = ways.find((one) => one.asset === asset.select.value && one.network === network.select.value);
    holder.element.hidden = !terms?.isBank;
    say(address.label, t(terms?.isBank ? 'transfer.iban' : 'transfer.address'));
    tag.element.hidden = !terms?.takesTag;
    tag.input.required = !!terms?.needsTag;
  }
  if (coin && coins.includes(coin)) asset.select.value = coin;
  turn();

  /** @param {Payment} one */
  function fill(one) {
    pasted = one;
    asset.select.value = one.asset;
    turn();
    network.select.value = one.network;
    turnTag();
    [address.input.value, tag.input.value] = [one.address, one.tag];
    label.input.value ||= one.label.slice(0, label.input.maxLength);
  }
  if (given) fill(given);
  address.input.addEventListener('input', (event) => {
    // A URI that is being typed is not complete yet.
    const isTyped = event instanceof InputEvent && event.data?.length === 1;
    if (isTyped || !isPaymentURI(address.input.value)) return;
    const found = readPayment(address.input.value);
    address.fault(typeof found === 'string' ? found : '');
    if (typeof found !== 'string') fill(found);
  });

  openForm({
    title: t('payee.new'),
    text: t('payee.text'),
    body: [asset.element, network.element],
    fields: [address, holder, tag, label, ...proof.fields],
    yes: t('payee.add'),
    async send(intent) {
      const body = {
        asset: asset.select.value,
        network: network.select.value,
        address: address.input.value.trim(),
        ...(tag.element.hidden || !tag.input.value.trim() ? {} : { tag: tag.input.value.trim() }),
        ...(holder.element.hidden ? {} : { holder: holder.input.value }),
        label: label.input.value.trim(),
        ...proof.values(),
      };
      const { number, usableFrom } = await call('POST', 'payees', body, intent);
      note(
        'good',
        t('payee.added'),
        waitFor({ usableFrom }) ? t('withdraw.early', { time: minute(usableFrom) }) : t('payee.usable'),
      );
      const amount = pasted?.address === body.address && pasted.asset === body.asset ? pasted.amount : undefined;
      void fetchTerms().then(() => onadded(number, body.asset, amount));
    },
    place(error) {
      if (error.field === 'holder') return holder;
      if (error.field === 'tag' && !tag.element.hidden) return tag;
      return ['input', 'taken'].includes(String(error.code)) ? address : proof.place(error);
    },
  });
}
