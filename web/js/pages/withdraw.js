// withdraw: how much of an asset goes where, what arrives, and what stands against it; then the second factor.
// Not here: the addresses (pages/payees), the rules (market/money).

import { decimalsOf, plain, text } from '../core/decimal.js';
import { el, say } from '../core/dom.js';
import { minute } from '../core/time.js';
import { fetchMovements, fetchTerms, isEthereum, money, most, networkName, networks, reckon } from '../market/money.js';
import { store } from '../market/state.js';
import { holdings } from '../market/holdings.js';
import { call } from '../net/person.js';
import { t } from '../text/more.js';
import { factList } from '../views/facts.js';
import { amountField, choiceField } from '../views/field.js';
import { openForm, setOptions, textField } from '../views/form.js';
import { ifCurrent } from '../views/lists.js';
import { note } from '../views/messages.js';
import { proofOf } from '../views/proof.js';
import { verifyLink } from '../views/verify.js';
import { addPayee, brief, readPayment, waitFor } from './payees.js';

const free = (/** @type {string} */ asset) => store.state.balances.get(asset)?.free ?? 0n;

export function withdraw() {
  const asset = choiceField(t('transfer.asset'), [], () => turn());
  const more = el(
    'button',
    { type: 'button', class: 'link', onclick: () => addPayee(fill, asset.select.value) },
    t('payee.new'),
  );
  const payee = choiceField(t('withdraw.to'), [], () => paint(), more);
  const all = el('button', { type: 'button', class: 'link', onclick: takeAll });
  const amount = amountField({
    name: t('transfer.amount'),
    step: () => termsOf()?.step ?? 0n,
    onchange: () => paint(),
    extra: all,
  });
  const uri = textField(t('withdraw.uri'), {
    autocomplete: 'off',
    spellcheck: 'false',
    placeholder: 'bitcoin:…',
    oninput: readURI,
    onchange: readURI,
  });
  const facts = factList(3);
  const doubt = el('p', { class: 'doubt', role: 'status', hidden: true });
  const go = el('button', { class: 'button' }, t('withdraw.continue'));
  const element = el(
    'form',
    { class: 'transfer-form', novalidate: true, onsubmit: submit },
    doubt,
    asset.element,
    payee.element,
    amount.element,
    uri.element,
    facts.element,
    go,
  );

  const chosen = () => money.state.payees.find((one) => String(one.number) === payee.select.value);
  /** The terms of the way to the chosen address; without one those of the asset. */
  function termsOf() {
    const ways = networks().filter((one) => one.asset === asset.select.value);
    return ways.find((one) => one.network === chosen()?.network) ?? ways.find((one) => one.isDefault) ?? ways[0];
  }

  /** Offers the addresses of the chosen asset. */
  function turn() {
    // An address serves every asset of its network.
    const ways = networks()
      .filter((one) => one.asset === asset.select.value)
      .map((one) => one.network);
    const known = money.state.payees.filter((one) => ways.includes(one.network));
    setOptions(
      payee.select,
      known.map((one) => [String(one.number), `${one.label || networkName(one.network)} · ${brief(one.address)}`]),
      payee.select.value,
    );
    payee.select.disabled = known.length === 0;
    amount.setUnit(asset.select.value);
    paint();
  }

  /** @type {import('./payees.js').OnAdded} */
  function fill(number, coin, value) {
    isChosen = true;
    asset.select.value = coin;
    turn();
    payee.select.value = String(number);
    // A payment URI names the amount that must arrive.
    if (value) amount.set(value + (termsOf()?.fee ?? 0n));
    paint();
  }

  /** @param {Event} event */
  function readURI(event) {
    uri.fault('');
    // A URI that is being typed is not complete yet.
    if (!uri.input.value.trim() || (event instanceof InputEvent && event.data?.length === 1)) return;
    const found = readPayment(uri.input.value);
    if (typeof found === 'string') return uri.fault(found);
    uri.input.value = '';
    amount.set(undefined);
    const known = money.state.payees.find(
      (one) => one.network === found.network && one.address === found.address && one.tag === found.tag,
    );
    if (known) fill(known.number, found.asset, found.amount);
    else addPayee(fill, found.asset, found);
  }

  function takeAll() {
    const terms = termsOf();
    if (terms) amount.set(most(terms, free(asset.select.value)));
    paint();
  }

  /** @returns {[string, (Node | false)?] | undefined} why no withdrawal is possible, and the link to the remedy */
  function obstacle() {
    const { me } = money.state;
    const [coin, terms, to] = [asset.select.value, termsOf(), chosen()];
    if (!coin) return undefined;
    if (!store.state.hasBalances || store.state.isAccountOld) return [ifCurrent('')];
    if (me.state === 'pending') return [t('withdraw.pending'), verifyLink(me)];
    if (!me.factor) return [t('withdraw.noFactor'), el('a', { href: '#settings/security' }, t('withdraw.addFactor'))];
    if (me.heldUntil) return [t('withdraw.held', { time: minute(me.heldUntil) })];
    if (!terms?.takesWithdrawals) return [t('withdraw.closed', { asset: coin })];
    if (!terms.allowance) return [t('withdraw.unverified', { level: me.level, asset: coin }), verifyLink(me)];
    if (!terms.left) return [t('withdraw.usedUp', { asset: coin })];
    if (!to) return [t('withdraw.noAddress')];
    return waitFor(to) ? [t('withdraw.early', { time: minute(to.usableFrom) })] : undefined;
  }

  function paint() {
    const [coin, terms] = [asset.select.value, termsOf()];
    const [reason, remedy] = obstacle() ?? [''];
    uri.element.hidden = !!termsOf()?.isBank;
    // An unchanged text is kept, so that its link keeps the focus.
    if (doubt.firstChild?.textContent !== reason) doubt.replaceChildren(reason, ...(remedy ? [' ', remedy] : []));
    doubt.hidden = !reason;
    go.disabled = !!reason || !coin;
    all.hidden = !store.state.hasBalances;
    say(all, t('withdraw.max', { amount: text(terms ? most(terms, free(coin)) : 0n) }));
    const { arrives } = terms ? reckon(terms, amount.value(), free(coin)) : { arrives: 0n };
    facts.set([
      [t('withdraw.fee'), terms ? `${text(terms.fee)} ${coin}` : '–'],
      [t('withdraw.arrives'), arrives ? `${text(arrives)} ${coin}` : '–'],
      [t('withdraw.left'), terms ? `${text(terms.left)} ${coin}` : '–'],
    ]);
  }

  /** @param {Event} event */
  function submit(event) {
    event.preventDefault();
    const [coin, terms, to] = [asset.select.value, termsOf(), chosen()];
    const value = amount.value();
    if (!terms || !to || obstacle()) return;
    const found = reckon(terms, value, free(coin));
    if (found.fault || value === undefined) {
      if (value === undefined) amount.explain();
      else amount.fault(t(`withdrawInvalid.${found.fault ?? 'missing'}`, { value: `${text(found.value)} ${coin}` }));
      return amount.input.focus();
    }
    confirm(to, value, found.arrives);
  }

  /** @param {import('../market/money.js').Payee} to @param {bigint} value @param {bigint} arrives */
  function confirm(to, value, arrives) {
    const coin = asset.select.value;
    const proof = proofOf(money.state.me, false);
    // A recovery code cannot authorise a withdrawal.
    const fields = proof.fields.filter((one) => !one.element.hidden);
    const list = factList(4);
    list.set([
      [t('withdraw.arrives'), `${text(arrives, Math.max(2, decimalsOf(arrives)))} ${coin}`],
      [t('transfer.network'), networkName(to.network)],
      [to.holder ? t('payee.holder') : '', to.holder ?? ''],
      [to.tag && t('transfer.tag'), to.tag],
    ]);
    const warning = t('withdraw.lookalike', { asset: coin, network: networkName(to.network) });
    openForm({
      title: t('withdraw.title', { amount: `${text(value)} ${coin}` }),
      text: t('withdraw.check'),
      body: [
        el('p', {}, el('span', { class: 'soft' }, t('transfer.address')), el('br'), el('code', {}, to.address)),
        list.element,
        ...(isEthereum(to.network) ? [el('p', { class: 'doubt' }, warning)] : []),
      ],
      fields,
      yes: t('transferTab.withdraw'),
      async send(intent) {
        const body = { payee: to.number, asset: coin, amount: plain(value, 8), ...proof.values() };
        const made = await call('POST', 'withdrawals', body, intent).finally(() => void fetchMovements());
        note('good', t('withdraw.done'), t(made.state === 'requested' ? 'withdraw.inReview' : 'withdraw.approved'));
        amount.set(undefined);
        void fetchTerms();
      },
      place: (error) => (fields.length ? proof.place(error) : undefined),
    });
  }

  /** Whether the customer has chosen an asset. Until then, the form offers the most valuable one that they hold. */
  let isChosen = false;
  element.addEventListener('input', () => (isChosen = true));

  /** @param {string} coin */
  function show(coin) {
    isChosen ||= !!coin;
    const assets = [...new Set([...networks().map((one) => one.asset), ...(coin ? [coin] : [])])];
    const held = isChosen ? undefined : holdings().find((one) => one.free && assets.includes(one.asset));
    setOptions(
      asset.select,
      assets.map((one) => [one, one]),
      coin || held?.asset || asset.select.value,
    );
    turn();
  }

  store.on(['balances'], () => (isChosen ? paint() : show('')));
  // An address becomes usable without any event.
  setInterval(paint, 10_000);
  return { element, fill, show };
}
