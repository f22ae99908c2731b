// options: the order form's choices below the amounts: post only, time in force, take profit and stop loss.

import { el } from '../core/dom.js';
import { t } from '../text/text.js';
import { choiceField } from './field.js';
import { later } from './messages.js';

/** @typedef {import('../market/draft.js').Kind} Kind */
/** @typedef {import('../market/rules.js').Market} Market */

/** @param {() => void} onchange */
export function orderOptions(onchange) {
  const postOnly = el('input', { type: 'checkbox', onchange });
  const label = el('label', {}, postOnly, t('ticket.postOnly'));
  const { select } = choiceField(
    t('ticket.force'),
    ['GTC', 'IOC', 'FOK'].map((one) => [one, t(`force.${one}`)]),
    onchange,
  );
  const row = el('div', { class: 'ticket-options' }, label, select);
  /** @type {typeof import('./exits.js') | undefined} */
  let exits;
  const wantsExits = el('input', { type: 'checkbox', onchange: () => later(loadExits()) });
  const exitsRow = el('div', { class: 'ticket-options' }, el('label', {}, wantsExits, t('ticket.exits')));
  const lacksExits = () => exitsRow.hidden || !wantsExits.checked;

  async function loadExits() {
    exits = await import('./exits.js');
    exitsRow.after(...exits.elements);
    onchange();
  }

  return {
    elements: [row, exitsRow],
    /** @param {Kind} kind */
    values: (kind) => ({
      isPostOnly: kind === 'limit' && postOnly.checked,
      force: kind === 'iceberg' ? 'GTC' : select.value,
    }),
    /**
     * Adds any exits to the order, and returns whether it can be placed.
     * @param {import('../market/draft.js').Draft} draft @param {Market} market
     */
    attach: (draft, market) => lacksExits() || exits?.attach(draft, market),
    /** @param {Kind} kind @param {Market} market @param {'BUY' | 'SELL'} side */
    paint(kind, market, side) {
      row.hidden = !['limit', 'stopLimit', 'takeLimit'].includes(kind);
      label.hidden = kind !== 'limit';
      select.hidden = kind === 'limit' && postOnly.checked;
      // The exits wait for a complete fill, so they would not protect the part that an IOC order fills.
      exitsRow.hidden = kind !== 'limit' || !market.hasExits || (!select.hidden && select.value === 'IOC');
      for (const part of exits?.elements ?? []) part.hidden = lacksExits();
      exits?.paint(side);
    },
  };
}
