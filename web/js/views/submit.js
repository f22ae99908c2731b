// submit: the button of the order form. It shows why no order can be placed, and sends a repeated submit only once.

import { el, mood, say } from '../core/dom.js';
import { store } from '../market/state.js';
import { t } from '../text/text.js';
import { later } from './messages.js';

const { state } = store;
/** For so many milliseconds after its response, submitting the same order again counts as a double click. */
const REPEAT_WINDOW = 700;

/** @typedef {import('../market/draft.js').Draft} Draft */

/** Whether the prices that an order would be checked against are old or have not arrived. */
export const lacksPrices = () => state.isOld || state.link === 'connecting';

/**
 * @param {() => Draft} draft returns the order in the form @param {() => boolean} followsMarket
 * @param {() => void} onlogin
 */
export function submitButton(draft, followsMarket, onlogin) {
  const element = el('button', { class: 'button ticket-go' });
  /** The latest order, and the time until which it is not submitted again. */
  let latest = { input: '', until: 0, isSending: false };

  /** Identifies the order by what the user entered: derived values can change between two clicks. */
  function input() {
    const one = draft();
    const entered = { ...one, amount: one.total ? 0n : one.amount, price: followsMarket() ? 0n : one.price };
    return [state.market?.symbol, ...Object.values(entered)].join();
  }

  function paint() {
    const { market, session, isPending } = state;
    const isOld = lacksPrices();
    const { side } = draft();
    const isHalted = market?.isOpen === false;
    mood(element, { buying: !isHalted && side === 'BUY', selling: !isHalted && side === 'SELL', quiet: isHalted });
    if (!session || !market) say(element, t('ticket.logIn'));
    else if (isPending) say(element, t('ticket.pending'));
    else if (isOld) say(element, t('ticket.waiting'));
    else if (isHalted) say(element, t(market.isListed ? 'ticket.halted' : 'market.delisted'));
    else if (latest.isSending && latest.input === input()) say(element, t('sent.sending'));
    else say(element, t(`submit.${side}`, { asset: market.base }));
    element.disabled = !!session && (isOld || isHalted || isPending);
  }

  return {
    element,
    paint,
    /** @param {Event} event a submit */
    isRepeat: (event) => latest.input === input() && event.timeStamp < latest.until,
    /** @param {Draft} wanted @param {import('../market/state.js').Market} market @param {bigint} last */
    async send(wanted, market, last) {
      const attempt = { input: input(), until: Infinity, isSending: false };
      latest = attempt;
      try {
        const loading = Promise.all([import('./outcomes.js'), import('./review.js')]);
        void later(loading);
        const [outcomes, review] = await loading.catch(() => []);
        const order = await review?.reviewed(wanted, market, last);
        if (!order || !outcomes) return;
        // The session may have ended during the confirmation.
        if (!state.session) return onlogin();
        attempt.isSending = true;
        paint();
        outcomes.tellOutcome(order, market, await outcomes.placeOrder(order, market));
      } finally {
        attempt.until = attempt.isSending ? performance.now() + REPEAT_WINDOW : 0;
        attempt.isSending = false;
        paint();
      }
    },
  };
}
