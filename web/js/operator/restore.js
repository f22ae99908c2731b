// restore: the steps that remain after a restore, as `exctl restore status` prints them. Hidden while there are none.

import { words } from '../text/operator.js';
import { needs } from './access.js';
import { read, write } from './api.js';
import { marked } from './checklist.js';
import { NOTE, confirm } from './forms.js';
import { list } from './list.js';
import { action, actions, facts } from './parts.js';

const w = words.restore;

/** @typedef {{ step: string, network: string, problem: string, remedy: string }} Step */

/** @param {Step} one @param {string} label */
function finish({ step, network, problem, remedy }, label) {
  confirm({
    title: label,
    text: w.warnings[step],
    body: [
      facts([
        [w.problem, problem],
        [w.remedy, marked(remedy)],
      ]),
    ],
    fields: [NOTE],
    yes: label,
    change: ({ note }) =>
      step === 'open'
        ? write('restore/open', { note })
        : write('restore/confirm', { step, note, ...(network && { network }) }),
  });
}

export function restore() {
  /** @type {import('./list.js').Table} */
  const table = list({
    title: w.title,
    name: 'restore',
    columns: [`${w.problem}*`, `${w.remedy}*`, ' >'],
    none: '',
    async load() {
      const { steps, lastIndex, lastTime } = await read('restore');
      table.element.hidden = steps.length === 0;
      // The steps name their times in UTC too.
      const time = new Date(lastTime / 1000).toISOString().slice(0, 19).replace('T', ' ');
      return { items: steps, note: w.kept(lastIndex, time) };
    },
    cells(/** @type {Step} */ one) {
      const label = one.step === 'open' ? w.open : w.confirm;
      const privilege = ['access', 'open'].includes(one.step) ? 'haltMarkets' : 'confirmRestore';
      return [
        one.problem,
        marked(one.remedy),
        actions(
          needs(
            action(label, () => finish(one, label)),
            privilege,
          ),
        ),
      ];
    },
  });
  table.element.hidden = true;
  return table;
}
