// wallet: what an account is worth, what it holds, and how money comes and goes.
// Not here: each of the panels (pages/balances, pages/transfer, pages/movements, pages/inclusion).

import { over, text, units } from '../core/decimal.js';
import { el, mood, say } from '../core/dom.js';
import { line } from '../core/shape.js';
import { fetchMovements, fetchProgress, fetchTerms, money } from '../market/money.js';
import { lately } from '../market/past.js';
import { followQuotes } from '../market/quotes.js';
import { isLive, store } from '../market/state.js';
import { quote, usual } from '../market/worth.js';
import { holdings, priceIn } from '../market/holdings.js';
import { t } from '../text/more.js';
import { allocation } from './allocation.js';
import { balances } from './balances.js';
import { inclusion } from './inclusion.js';
import { movements } from './movements.js';
import { feeTiers } from './tiers.js';
import { transfer } from './transfer.js';

const { state } = store;
/** Milliseconds between two looks at what is confirmed meanwhile, and at the past. */
const [PAUSE, REST] = [10_000, 300_000];

export function wallet() {
  const value = el('strong', {});
  const other = el('span', { class: 'soft' });
  const today = el('span', {});
  const change = el(
    'p',
    { class: 'wallet-today', hidden: true },
    el('span', { class: 'soft' }, t('wallet.today')),
    ' ',
    today,
  );
  const curve = line();
  const month = el('figure', { class: 'wallet-month', 'aria-label': t('wallet.month'), hidden: true }, curve.element);
  const parts = allocation();
  const unpriced = el('p', { class: 'soft' });
  const debt = el('p', { class: 'wallet-debt', hidden: true });
  const ways = transfer();
  const held = balances((kind, asset) => ways.open(kind, asset));
  const proof = inclusion();
  const tiers = feeTiers();
  const main = el(
    'div',
    { class: 'wallet-main' },
    debt,
    el(
      'div',
      { class: 'wallet-worth' },
      el(
        'div',
        {},
        el('p', { class: 'soft' }, t('wallet.value')),
        el('p', { class: 'wallet-value' }, value, ' ', other),
        change,
        unpriced,
      ),
      month,
    ),
    parts.element,
    held.element,
    ways.element,
    movements().element,
    tiers.element,
    proof.element,
  );
  const closed = el('p', { class: 'page-closed soft' }, t('empty.account'), proof.link);
  const element = el(
    'section',
    { class: 'page wallet', hidden: true, 'aria-label': t('page.wallet') },
    el('h1', { class: 'hidden' }, t('page.wallet')),
    closed,
    main,
  );

  function paint() {
    main.hidden = !state.session;
    closed.hidden = !!state.session;
    if (element.hidden || !state.session) return;
    mood(main, { old: state.isAccountOld });
    const all = holdings();
    const total = all.reduce((sum, one) => sum + (one.value ?? 0n), 0n);
    const coin = 'BTC';
    const price = quote() === coin ? undefined : priceIn(coin, quote());
    say(value, state.hasBalances ? text(total, usual(quote())) : '–');
    say(other, price ? `${quote()} ≈ ${text(over(total, price), 5)} ${coin}` : quote());
    const assets = all
      .filter((one) => one.total && one.value === undefined)
      .map((one) => one.asset)
      .join(', ');
    say(unpriced, assets && t('wallet.unpriced', { assets }));
    parts.paint(all);
    held.paint();
  }

  function paintDebts() {
    /** @type {{ asset: string, amount: string }[]} */
    const debts = money.state.me.debts ?? [];
    const amount = debts.map((one) => `${text(units(one.amount))} ${one.asset}`).join(', ');
    debt.hidden = !amount;
    say(debt, amount && t('wallet.owes', { amount }));
  }

  let looked = 0;
  /** @type {typeof state.session} */
  let owner;
  /** The past costs the exchange more than the present, and changes less. */
  async function lookBack() {
    const { session } = state;
    if (session !== owner) {
      owner = session;
      looked = 0;
      change.hidden = month.hidden = true;
    }
    if (session?.kind !== 'person' || !state.balances.size || Date.now() - looked < REST) return;
    looked = Date.now();
    const { values, today: moved } = await lately();
    if (session !== state.session) return;
    const last = values[values.length - 1];
    const gain = moved ?? 0n;
    change.hidden = moved === undefined;
    say(today, `${gain < 0n ? '−' : '+'}${text(gain < 0n ? -gain : gain, usual(quote()))} ${quote()}`);
    mood(today, { buy: gain > 0n, sell: gain < 0n });
    // The line begins with the account.
    const numbers = values.slice(values.findIndex((one) => one > 0n)).map(Number);
    month.hidden = last === 0n || numbers.length < 2;
    curve.set(numbers, values.length, Math.min(...numbers) * 0.95);
  }

  const isWatched = () => !element.hidden && !document.hidden && !!state.session && isLive();
  function refresh() {
    if (!isWatched()) return;
    void fetchTerms();
    void fetchMovements();
    lookBack().catch(() => {});
  }
  // No stream reports a deposit that is still confirming, or a withdrawal's progress.
  setInterval(() => isWatched() && fetchProgress(), PAUSE);

  store.on(['balances', 'account', 'tickers', 'markets'], paint);
  store.on(['funds', 'account', 'link'], refresh);
  money.on(['terms'], paintDebts);
  return {
    element,
    show() {
      followQuotes();
      paint();
      refresh();
      void tiers.show();
      proof.show().catch(() => {});
    },
  };
}
