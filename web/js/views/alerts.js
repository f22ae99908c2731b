// alerts: asks for a price of which somebody wants to be told, and shows those that are waited for.
// Not here: looking for them (market/alerts), telling (views/messages), their lines in the chart (views/lines).

import { el } from '../core/dom.js';
import { MOST_ALERTS, addAlert, dropAlert } from '../market/alerts.js';
import { priceFault } from '../market/rules.js';
import { store } from '../market/state.js';
import { t } from '../text/more.js';
import { brokenRule } from '../text/problems.js';
import { amountField } from './field.js';
import { openForm } from './form.js';
import { alertPrice, marketName } from './lists.js';

const { state } = store;

/** The prices that are waited for, with a way to forget each. */
function waiting() {
  const list = el('ul', { class: 'alerts' });
  for (const alert of state.choices.alerts) {
    const row = el('li', {}, el('span', {}, marketName(alert.symbol)), el('b', {}, alertPrice(alert)));
    const forget = () => {
      dropAlert(alert);
      row.remove();
    };
    row.append(el('button', { type: 'button', class: 'link', onclick: forget }, t('form.delete')));
    list.append(row);
  }
  return list;
}

export function openAlerts() {
  const { market } = state;
  if (!market) return;
  const price = amountField({ name: t('column.price'), step: () => market.tick, onchange() {} });
  price.setUnit(market.quote);
  price.set(state.tickers.get(market.symbol)?.last, market.priceDecimals);
  openForm({
    title: t('alert.title', { market: `${market.base}/${market.quote}` }),
    text: t('alert.text'),
    fields: [price],
    yes: t('alert.add'),
    async send() {
      const at = price.value();
      if (at === undefined) return (price.explain(), false);
      const fault = priceFault(market, at);
      if (fault) price.fault(brokenRule(fault[0], fault[1], 'price', market));
      else if (state.choices.alerts.length >= MOST_ALERTS) price.fault(t('alert.limit', { count: MOST_ALERTS }));
      else {
        addAlert(market.symbol, at);
        // Who says no is told in the page alone.
        void globalThis.Notification?.requestPermission();
        return true;
      }
      price.input.focus();
      return false;
    },
    extra: state.choices.alerts.length ? [waiting()] : [],
  });
  price.input.select();
}
