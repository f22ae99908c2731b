// averages: lines through the mean of the last closes, for who has switched them on.
// Not here: their mathematics (market/candles).

import { fromFloat, text } from '../core/decimal.js';
import { colour, el, say } from '../core/dom.js';
import { AVERAGES, averageAt } from '../market/candles.js';
import { store } from '../market/state.js';
import { t } from '../text/text.js';

const { state } = store;
/** One for each average. */
const DYES = ['--accent', '--warning', '--soft'];

/** @typedef {import('../market/state.js').Candle} Candle */

/**
 * @param {any} drawing of the chart library @param {HTMLElement} legend
 * @param {(time: number) => number} shifted a time as the library wants it
 */
export function averageLines(drawing, legend, shifted) {
  const parts = AVERAGES.map((size, i) => {
    const value = el('b', {});
    const name = el('span', {}, `${i === 0 ? t('chart.average') : ''} ${size} `, value);
    name.style.color = `var(${DYES[i]})`;
    return { size, value, name };
  });
  const told = el('div', { class: 'chart-averages wide', hidden: true }, ...parts.map(({ name }) => name));
  legend.after(told);
  /** @type {any[]} */
  let lines = [];
  let decimals = 2;

  return {
    /** @param {Candle[]} candles others than before @param {number} digits of a price */
    load(candles, digits) {
      decimals = digits;
      told.hidden = !state.choices.averages;
      for (const line of lines) drawing.removeSeries(line);
      lines = !state.choices.averages
        ? []
        : parts.map(({ size }, i) => {
            const line = drawing.addLineSeries({
              color: colour(DYES[i]),
              lineWidth: 1,
              priceLineVisible: false,
              lastValueVisible: false,
              crosshairMarkerVisible: false,
            });
            line.setData(
              candles
                .slice(size - 1)
                .map(({ time }, at) => ({ time: shifted(time), value: averageAt(candles, at + size - 1, size) })),
            );
            return line;
          });
    },
    /** @param {Candle[]} candles @param {number} at the one that has changed */
    follow(candles, at) {
      lines.forEach((line, i) => {
        const value = averageAt(candles, at, parts[i].size);
        if (value !== undefined) line.update({ time: shifted(candles[at].time), value });
      });
    },
    /** @param {number} at the candle whose averages are named */
    tell(at) {
      if (!lines.length) return;
      for (const { size, value } of parts) {
        const mean = averageAt(state.candles, at, size);
        say(value, mean === undefined ? '–' : text(fromFloat(mean), decimals));
      }
    },
  };
}
