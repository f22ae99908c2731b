// withdraw: how much of an asset goes where, what arrives, and what stands against it; then the code.
// Not here: the addresses (pages/payees), the rules (market/money).

import { decimalsOf, plain, text } from '../core/decimal.js';
import { el, say } from '../core/dom.js';
import { fetchMovements, fetchTerms, money, most, networkName, networks, reckon } from '../market/money.js';
import { store } from '../market/state.js';
import { now } from '../net/cluster.js';
import { call, newKey } from '../net/person.js';
import { account } from '../text/account.js';
import { words } from '../text/en.js';
import { factList } from '../views/facts.js';
import { amountField, choiceField, setOptions, textField } from '../views/field.js';
import { openForm } from '../views/form.js';
import { note } from '../views/messages.js';
import { addPayee, brief } from './payees.js';

const w = account.transfer;
const free = (/** @type {string} */ asset) => store.state.balances.get(asset)?.free ?? 0n;

export function withdraw() {
  const asset = choiceField(w.asset, [], () => turn());
  const more = el('button', { type: 'button', class: 'link', onclick: () => addPayee(asset.select.value) }, w.newPayee);
  const payee = choiceField(w.to, [], () => paint(), more);
  const all = el('button', { type: 'button', class: 'link', onclick: takeAll });
  const amount = amountField({
    name: w.amount,
    step: () => termsOf()?.step ?? 0n,
    onchange: () => paint(),
    extra: all,
  });
  const facts = factList(3);
  const doubt = el('p', { class: 'doubt', role: 'status', hidden: true });
  const go = el('button', { class: 'button' }, w.go);
  const element = el(
    'form',
    { class: 'transfer-form', novalidate: true, onsubmit: submit },
    asset.element,
    payee.element,
    amount.element,
    facts.element,
    doubt,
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

  function takeAll() {
    const terms = termsOf();
    if (terms) amount.set(most(terms, free(asset.select.value)));
    paint();
  }

  /** What holds every withdrawal back, whatever is typed. */
  function obstacle() {
    const { me } = money.state;
    const [terms, to] = [termsOf(), chosen()];
    if (!asset.select.value) return '';
    if (me.state === 'pending') return w.pending;
    if (!me.factor) return w.noFactor;
    if (me.heldUntil) return w.held(me.heldUntil);
    if (!terms?.takesWithdrawals || !terms.left) return w.closed(asset.select.value);
    if (!to) return w.nowhere;
    return to.usableFrom / 1000 > now() ? w.early(to.usableFrom) : '';
  }

  function paint() {
    const [coin, terms] = [asset.select.value, termsOf()];
    const reason = obstacle();
    say(doubt, reason);
    if (reason === w.noFactor) doubt.append(' ', el('a', { href: '#settings' }, words.pages.settings), '.');
    doubt.hidden = !reason;
    go.disabled = !!reason || !coin;
    say(all, w.all(text(terms ? most(terms, free(coin)) : 0n)));
    const { arrives } = terms ? reckon(terms, amount.value(), free(coin)) : { arrives: 0n };
    facts.set([
      [w.fee, terms ? `${text(terms.fee)} ${coin}` : '–'],
      [w.arrives, arrives ? `${text(arrives)} ${coin}` : '–'],
      [w.left, terms ? `${text(terms.left)} ${coin}` : '–'],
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
      else amount.fault(w.faults[found.fault ?? 'missing'](text(found.value)));
      return amount.input.focus();
    }
    confirm(to, value, found.arrives);
  }

  /** @param {import('../market/money.js').Payee} to @param {bigint} value @param {bigint} arrives */
  function confirm(to, value, arrives) {
    const coin = asset.select.value;
    const code = textField(words.person.code, { inputmode: 'numeric', autocomplete: 'one-time-code', required: true });
    const key = newKey();
    const list = factList(3);
    list.set([
      [w.arrives, `${text(arrives, Math.max(2, decimalsOf(arrives)))} ${coin}`],
      [w.network, networkName(to.network)],
      [to.tag && w.tag, to.tag],
    ]);
    openForm({
      title: w.ask(`${text(value)} ${coin}`),
      text: w.askText,
      body: [el('p', {}, el('span', { class: 'soft' }, w.address), el('br'), el('code', {}, to.address)), list.element],
      fields: [code],
      yes: w.tabs.withdraw,
      async send() {
        const body = { payee: to.number, asset: coin, amount: plain(value), code: code.input.value.trim() };
        const made = await call('POST', 'withdrawals', body, key);
        note('good', w.done, w.doneText[made.state] ?? '');
        amount.set(undefined);
        await Promise.all([fetchMovements(), fetchTerms()]).catch(() => {});
      },
      place: (error) => (['code', 'used', 'wrong'].includes(String(error.code)) ? code : undefined),
    });
  }

  store.on(['balances'], paint);
  return {
    element,
    /** @param {string} coin */
    show(coin) {
      const known = networks().map((one) => one.asset);
      const assets = [...new Set([...known, ...(coin ? [coin] : [])])];
      setOptions(
        asset.select,
        assets.map((one) => [one, one]),
        coin || asset.select.value,
      );
      turn();
    },
  };
}
