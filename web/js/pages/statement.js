// statement: every change of every balance between two days, as a file.
// Not here: how it is reckoned (the exchange does it).

import { save } from '../core/csv.js';
import { midnight } from '../core/time.js';
import { lines } from '../market/past.js';
import { t } from '../text/more.js';
import { choiceField } from '../views/field.js';
import { openForm, textField } from '../views/form.js';

/** @param {number} time milliseconds */
const dayOf = (time) => new Date(time - new Date(time).getTimezoneOffset() * 60_000).toISOString().slice(0, 10);

export function statement() {
  const today = dayOf(Date.now());
  const from = textField(t('history.from'), { type: 'date', required: true, value: dayOf(midnight(today, -30)) });
  const to = textField(t('history.to'), { type: 'date', required: true, value: today });
  const format = choiceField(
    t('statement.format'),
    ['ledger', 'koinly'].map((one) => [one, t(`statementFormat.${one}`)]),
    () => {},
  );
  openForm({
    title: t('statement.name'),
    text: t('statement.text'),
    body: [format.element],
    fields: [from, to],
    yes: t('statement.download'),
    async send() {
      const [first, last] = [from.input.value, to.input.value];
      if (!(midnight(first) <= midnight(last))) return (from.fault(t('statement.order')), false);
      const table = await lines(midnight(first), midnight(last, 1), format.select.value);
      save(`statement-${first}-${last}.csv`, table);
    },
  });
}
