// decimal: prices, amounts and money as whole numbers of 10^-8, the finest unit that the exchange has. No float ever
// decides or shows an amount.
//
// Invariant: `units(text(x)) === x`.
// Not here: steps and limits of a market (market/rules).

const DECIMALS = 8;
export const ONE = 10n ** BigInt(DECIMALS);

const language = globalThis.document?.documentElement.lang ?? 'en';
const regional = language !== 'en' && navigator.languages.find((one) => one.startsWith(`${language}-`));
/**
 * The page's language. Outside English it has the browser's region, because Mexico and Spain write numbers differently,
 * and Latin digits, as all amounts have.
 */
export const LOCALE =
  language === 'en' ? language : String(new Intl.Locale(regional || language, { numberingSystem: 'latn' }));
const sample = (12_345.6).toLocaleString(LOCALE);
/** The decimal mark, and the separator of thousands. */
export const POINT = sample.at(-2) === ',' ? ',' : '.';
const GROUP = sample.slice(2, -5);

/**
 * Returns a number such as "1.5" with the customer's decimal mark, for a field.
 * @param {string} digits
 */
export const local = (digits) => digits.replace('.', POINT);

/**
 * "1.5" as 150000000n.
 * @param {string} plain digits with at most one point; decimals beyond the eighth are cut
 */
export function units(plain) {
  const isBelow = plain.startsWith('-');
  const [whole, part = ''] = (isBelow ? plain.slice(1) : plain).split('.');
  const value = BigInt(whole || '0') * ONE + BigInt(part.slice(0, DECIMALS).padEnd(DECIMALS, '0'));
  return isBelow ? -value : value;
}

/**
 * What a drawing was told as a float, for being shown.
 * @param {number} value
 */
export const fromFloat = (value) => BigInt(Math.round(value * Number(ONE)));

/**
 * As the API and files write it: "1.5".
 * @param {bigint} value
 * @param {number} [decimals] that many; without it as few as are needed
 */
export function plain(value, decimals) {
  const size = value < 0n ? -value : value;
  const sign = value < 0n ? '-' : '';
  const part = String(size % ONE).padStart(DECIMALS, '0');
  const shown = decimals === undefined ? part.replace(/0+$/, '') : part.slice(0, decimals);
  return `${sign}${size / ONE}${shown ? `.${shown}` : ''}`;
}

/**
 * As people read it: "67,722.95", or "67.722,95" in German. What is beyond the decimals is cut.
 * @param {bigint} value
 * @param {number} [decimals]
 */
export function text(value, decimals) {
  const [whole, part] = plain(value, decimals).split('.');
  const grouped = whole.replace(/\B(?=(\d{3})+$)/g, GROUP).replace('-', '−');
  return part ? grouped + POINT + part : grouped;
}

/**
 * A large amount in few characters: "25.2K".
 * @param {bigint} value
 */
export function brief(value) {
  // The letters differ between languages: a German "Billion" is a trillion.
  if (LOCALE !== 'en' && value >= 1000n * ONE) {
    return (value / ONE).toLocaleString(LOCALE, { notation: 'compact', maximumSignificantDigits: 4 });
  }
  for (const [size, letter] of /** @type {[bigint, string][]} */ ([
    [10n ** 12n, 'T'],
    [10n ** 9n, 'B'],
    [10n ** 6n, 'M'],
    [1000n, 'K'],
  ])) {
    if (value >= size * ONE) return text(value / size, value >= 100n * size * ONE ? 1 : 2) + letter;
  }
  return text(value, value >= 100n * ONE ? 1 : 3);
}

/**
 * How many decimals a step has: 0.00010000 has 4.
 * @param {bigint} step
 */
export function decimalsOf(step) {
  return (plain(step).split('.')[1] ?? '').length;
}

/** @param {bigint} value @param {bigint} step */
export const floor = (value, step) => (step > 0n ? value - (((value % step) + step) % step) : value);

/** @param {bigint} a @param {bigint} b both in units; the product in units, rounded down */
export const times = (a, b) => (a * b) / ONE;

/** @param {bigint} a @param {bigint} b both in units; the quotient in units, rounded down */
export const over = (a, b) => (b === 0n ? 0n : (a * ONE) / b);

/**
 * A part in a whole as a number from 0 to 1, for bars.
 * @param {bigint} part @param {bigint} whole
 */
export const share = (part, whole) => (whole > 0n ? Math.min(1, Number((part * 10000n) / whole) / 10000) : 0);
