// shape: drawings that need no library.
// Not here: colours (css).

const SVG = 'http://www.w3.org/2000/svg';
const [WIDTH, HEIGHT] = [240, 32];

/**
 * A drawing of paths, hidden from screen readers.
 * @param {string} box @param {...string} classes of its paths
 */
export function drawing(box, ...classes) {
  const element = document.createElementNS(SVG, 'svg');
  element.setAttribute('viewBox', box);
  element.setAttribute('aria-hidden', 'true');
  const paths = classes.map((name) => {
    const path = document.createElementNS(SVG, 'path');
    path.setAttribute('class', name);
    element.append(path);
    return path;
  });
  return { element, paths };
}

/** The castle of the venue. */
export function castle() {
  const { element, paths } = drawing('0 0 20 20', 'castle');
  paths[0].setAttribute('d', 'M2 3h3v3h3V3h4v3h3V3h3v6l-2 1v4l2 1v3h-6v-3a2 2 0 0 0-4 0v3H2v-3l2-1v-4L2 9z');
  return element;
}

/** A line over time, with the area under it. */
export function line() {
  const { element, paths } = drawing(`0 0 ${WIDTH} ${HEIGHT}`, 'line-area', 'line-edge');
  element.setAttribute('preserveAspectRatio', 'none');
  return {
    element,
    /**
     * @param {number[]} values the last of `count` that fit @param {number} count
     * @param {number} [least] what the lower edge stands for
     */
    set(values, count, least = 0) {
      const most = Math.max(...values, least + 1);
      const start = count - values.length;
      const points = values.map((value, at) => {
        const x = ((start + at) / (count - 1)) * WIDTH;
        return `${x.toFixed(1)} ${(HEIGHT - 1 - ((value - least) / (most - least)) * (HEIGHT - 4)).toFixed(1)}`;
      });
      const edge = points.length > 1 ? `M${points.join('L')}` : '';
      paths[1].setAttribute('d', edge);
      paths[0].setAttribute('d', edge && `${edge}V${HEIGHT}H${((start / (count - 1)) * WIDTH).toFixed(1)}Z`);
    },
  };
}

/** The margin of a QR code, in squares. */
const BORDER = 4;

/**
 * Draws a QR code.
 * @param {string[]} dark rows of "1" and "0" @param {string} name for screen readers
 */
export function qr(dark, name) {
  const size = dark.length + 2 * BORDER;
  const { element, paths } = drawing(`0 0 ${size} ${size}`, '');
  element.setAttribute('class', 'qr');
  element.removeAttribute('aria-hidden');
  element.setAttribute('role', 'img');
  element.setAttribute('aria-label', name);
  const moves = dark.flatMap((row, y) =>
    [...row].map((one, x) => (one === '1' ? `M${x + BORDER} ${y + BORDER}h1v1h-1z` : '')),
  );
  paths[0].setAttribute('d', moves.join(''));
  return element;
}
