// payees: the addresses that money may leave to, and entering one.
// Not here: withdrawing (pages/withdraw).

import { el, rows, say } from '../core/dom.js';
import { fetchTerms, money, networkName, networks } from '../market/money.js';
import { now } from '../net/cluster.js';
import { call, newKey } from '../net/person.js';
import { account } from '../text/account.js';
import { words } from '../text/en.js';
import { ask } from '../views/confirm.js';
import { choiceField, setOptions, textField } from '../views/field.js';
import { openForm } from '../views/form.js';
import { note } from '../views/messages.js';

const w = account.transfer;

/** @typedef {import('../market/money.js').Payee} Payee */

/**
 * The ends of an address: people compare them.
 * @param {string} address
 */
export const brief = (address) => (address.length > 20 ? `${address.slice(0, 8)}…${address.slice(-6)}` : address);

export function payees() {
  const list = el('div', {});
  const nothing = el('p', { class: 'soft' }, w.noPayees);
  const element = el(
    'div',
    { class: 'transfer-form' },
    nothing,
    list,
    el('button', { class: 'button quiet', onclick: () => addPayee() }, w.newPayee),
  );

  /** @param {Payee} one */
  async function remove(one) {
    const isSure = await ask({
      title: `${w.remove}: ${one.label || brief(one.address)}`,
      body: [el('p', {}, w.removeText)],
      yes: w.remove,
      tone: 'selling',
    });
    if (!isSure) return;
    await call('DELETE', `payees/${one.number}`).catch((error) => note('bad', words.notChanged, words.refusal(error)));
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
        el('button', { class: 'link danger', onclick: () => void remove(one) }, w.remove),
        el('code', {}, one.tag ? `${one.address} · ${one.tag}` : one.address),
        state,
      ),
      {
        update() {
          const wait = one.usableFrom / 1000 - now();
          say(state, wait > 0 ? w.from(wait / 1000) : w.usable);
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
 * @param {string} [coin]
 */
export function addPayee(coin) {
  const ways = networks().filter((one) => one.takesWithdrawals);
  const coins = [...new Set(ways.map((one) => one.asset))];
  const asset = choiceField(
    w.asset,
    coins.map((one) => [one, one]),
    () => turn(),
  );
  const network = choiceField(w.network, [], () => turnTag());
  const address = textField(w.address, { autocomplete: 'off', spellcheck: 'false', required: true });
  const tag = textField(w.tag, { autocomplete: 'off', spellcheck: 'false' });
  const label = textField(w.label, { autocomplete: 'off', maxlength: 40 });
  const code = textField(words.person.code, { inputmode: 'numeric', autocomplete: 'one-time-code', required: true });
  const key = newKey();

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
    tag.element.hidden = !terms?.takesTag;
    tag.input.required = !!terms?.needsTag;
  }
  if (coin && coins.includes(coin)) asset.select.value = coin;
  turn();

  openForm({
    title: w.newPayee,
    text: w.payeeText,
    body: [asset.element, network.element],
    fields: [address, tag, label, code],
    yes: w.add,
    async send() {
      const body = {
        asset: asset.select.value,
        network: network.select.value,
        address: address.input.value.trim(),
        ...(tag.element.hidden || !tag.input.value.trim() ? {} : { tag: tag.input.value.trim() }),
        label: label.input.value.trim(),
        code: code.input.value.trim(),
      };
      const { usableFrom } = await call('POST', 'payees', body, key);
      note('good', w.added, usableFrom / 1000 > now() ? w.early(usableFrom) : w.usable);
      await fetchTerms();
    },
    place(error) {
      if (['code', 'used', 'wrong'].includes(String(error.code))) return code;
      if (error.code === 'input' && /\btag\b/.test(error.message) && !tag.element.hidden) return tag;
      return ['input', 'taken'].includes(String(error.code)) ? address : undefined;
    },
  });
}
