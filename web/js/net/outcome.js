// outcome: the one way in which the site and the console send a change. Every copy has the same bytes and the same
// `Idempotency-Key`, so the exchange executes the change once. It ends as done, not done (`Refused`) or `Unknown`.
//
//   2xx                                       done
//   a rejection that holds for every copy     not done
//   another 4xx, or "not executed" (503)      not done if no other copy can have been executed
//   another 5xx, or no response               the same bytes again
//
// Not here: the timing of the copies (net/request), looking up an order whose outcome is unknown (market/trade).

import { Refused, Unanswered, repeat } from './request.js';

/** The change may or may not have been made. */
export class Unknown extends Unanswered {
  /** @param {Refused} [rejection] the latest one. It says nothing about the other copies. */
  constructor(rejection) {
    super('outcome unknown');
    this.rejection = rejection;
  }
}

/**
 * Returns random bytes in hexadecimal. `randomUUID` is missing on a page that is not secure.
 * @param {number} count
 */
export const randomHex = (count) =>
  [...crypto.getRandomValues(new Uint8Array(count))].map((byte) => byte.toString(16).padStart(2, '0')).join('');

/**
 * One thing that the user wants done, over any number of attempts.
 * @typedef {{ key?: string, isInDoubt?: boolean }} Intent The attempts share a key, from which a withdrawal takes its
 *   id. It is replaced only when it is certain that none took effect.
 */

/**
 * Whether a rejection holds for every copy: the log has recorded it, or no copy can pass the check.
 * @param {import('./request.js').Answer} answer
 */
function holdsForAll(answer) {
  const { status, code, key } = new Refused(answer);
  const isBinance = status === 400 && Number(code) < 0 && key !== 'rejected.clock';
  return isBinance || code === 'code' || code === 'shown' || answer.headers.has('X-Castle-Index');
}

/**
 * Whether the exchange says that it did not execute this copy. A proxy's 503 does not.
 * @param {import('./request.js').Answer} answer
 */
const isUnexecuted = ({ status, body }) =>
  (status >= 400 && status < 500) ||
  (status === 503 && ([-1001, -1008, 'busy', 'unavailable'].includes(body?.code) || /^not executed/.test(body?.error)));

/**
 * Sends a change.
 * @param {string} url @param {RequestInit} request
 * @param {{ patience?: number, pace?: number, intent?: Intent }} [options] see `repeat`. The default pace allows for
 *   hashing a password.
 * @returns {Promise<any>} the response's body; rejected with `Refused` or `Unknown`
 */
export async function sendChange(url, request, options = {}) {
  const { patience = 30_000, pace = 6, intent = {} } = options;
  const key = (intent.key ??= randomHex(16));
  let isUnclear = false;
  /** @type {Refused | undefined} */
  let rejection;

  /** @type {Parameters<typeof repeat>[3]} */
  function judge(answer, silent) {
    const { status, body } = answer;
    // Only the exchange responds with JSON. A captive portal's 200 means nothing.
    if (status < 300 && typeof body === 'object') return 'final';
    // The admin API made the change, and says which part failed, such as an email.
    const isPartial = status === 502 && !!body?.error;
    if (!isPartial && !isUnexecuted(answer)) return ((isUnclear = true), 'again');
    rejection = new Refused(answer);
    if (isPartial || holdsForAll(answer) || !(silent || isUnclear)) return 'final';
    return [418, 429, 503].includes(status) ? 'again' : 'enough';
  }

  const init = { ...request, headers: { ...request.headers, 'Idempotency-Key': key } };
  const answer = await repeat(url, init, patience, judge, pace).catch(() => undefined);
  if (answer && answer.status < 300) {
    [intent.key, intent.isInDoubt] = [undefined, false];
    return answer.body;
  }
  if (answer && !intent.isInDoubt) {
    // The exchange would repeat a recorded rejection. Any other one may hide a copy that the browser itself resent.
    if (answer.headers.has('X-Castle-Index')) intent.key = undefined;
    throw rejection;
  }
  intent.isInDoubt = true;
  throw new Unknown(rejection);
}

/**
 * Returns the rejection within an error, even if the outcome is unknown.
 * @param {unknown} error @returns {Refused | undefined}
 */
export const rejectionIn = (error) =>
  error instanceof Unknown ? error.rejection : error instanceof Refused ? error : undefined;

/**
 * Rethrows the error of a request that has no effect without its response, such as a login.
 * @param {unknown} error @returns {never}
 */
export function withoutDoubt(error) {
  throw error instanceof Unknown ? (error.rejection ?? new Unanswered()) : error;
}
