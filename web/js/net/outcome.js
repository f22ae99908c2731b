// outcome: finds out what became of a request that changes something. The same bytes are sent until somebody answers:
// the exchange executes them once and gives every copy the first answer. So nothing is ever done twice, and nobody has
// to look whether an order was placed.
//
//   200                          done
//   4xx but 429                  certainly without effect
//   -1007, or no answer          the same bytes again, until 30 s after nobody executes them any more
//   -1008, -1001, 429            nothing was taken, if it is the first word on the only copy; else again
//
// Not here: what is looked up when even that brings nothing (market/account).

import { Refused, Unanswered, repeat } from './cluster.js';

/** How long after its last moment a request is still asked about, in milliseconds. */
const AFTERWARDS = 30_000;

/** @param {import('./cluster.js').Answer} answer @param {boolean} isAlone */
function isFinal({ status, body }, isAlone) {
  if (status < 400) return true;
  if (status !== 429 && status < 500) return true;
  return isAlone && (status === 429 || body?.code === -1008 || body?.code === -1001);
}

/**
 * @param {import('./signer.js').Prepared} prepared
 * @param {() => void} [onSilence] nobody has answered for a moment
 * @returns {Promise<any>} what the exchange answered; rejected with `Refused`: it has no effect; with `Unanswered`: it
 *   is not known
 */
export async function settle(prepared, onSilence) {
  const silence = setTimeout(() => onSilence?.(), 1500);
  try {
    const patience = prepared.ends + AFTERWARDS - Date.now();
    const answer = await repeat(prepared.url, prepared.init, patience, isFinal);
    if (answer.status >= 400) throw new Refused(answer);
    return answer.body;
  } finally {
    clearTimeout(silence);
  }
}

export { Refused, Unanswered };
