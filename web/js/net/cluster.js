// cluster: reads from the exchange, reloads what failed to load, and follows the exchange's clock.
//
// Invariant: a page that has reached a rate limit reads nothing until the limit ends, so that it is never banned.
// Not here: the copies of one request (net/request), changes (net/outcome).

import { Refused, Unanswered, backoff, onAnswer, repeat } from './request.js';

/** @type {{ answer: import('./request.js').Answer, until: number } | undefined} */
let limited;

/**
 * Reads something, from whichever node responds first.
 * @param {string} url
 * @param {RequestInit} [request]
 * @returns {Promise<import('./request.js').Answer>} rejected with `Refused` or `Unanswered`
 */
export async function read(url, request = {}) {
  if (limited && Date.now() < limited.until) throw new Refused(limited.answer);
  const answer = await repeat(url, request, 15_000, ({ status }) => (status < 500 ? 'final' : 'again'));
  if (answer.status < 400) return answer;
  const error = new Refused(answer);
  if (error.retryAfter) limited = { answer, until: Date.now() + error.retryAfter * 1000 };
  throw error;
}

/**
 * Ends the pause of each reloader that waits.
 * @type {Set<() => void>}
 */
const waiting = new Set();

/** Lets every reloader try again at once, because the exchange is reachable again. */
export function wake() {
  for (const resume of waiting) resume();
}

/**
 * Returns a function that runs `load` until it succeeds, with backoff. However often it is called, one load runs at a
 * time, and the last one starts after the last call.
 * @param {() => Promise<unknown>} load must return at once if its data is no longer needed
 * @returns {() => Promise<void>}
 */
export function reloader(load) {
  let isDue = false;
  /** @type {Promise<void> | undefined} */
  let running;

  async function run() {
    for (let failures = 0; isDue; ) {
      isDue = false;
      try {
        await load();
        failures = 0;
      } catch (error) {
        if (!(error instanceof Refused || error instanceof Unanswered)) reportError(error);
        isDue = true;
        failures += 1;
        await pause(backoff(1000, failures));
      }
    }
    running = undefined;
  }

  return () => {
    isDue = true;
    return (running ??= run());
  };
}

/** @param {number} milliseconds @returns {Promise<void>} */
const pause = (milliseconds) =>
  new Promise((resolve) => {
    const resume = () => (waiting.delete(resume), resolve());
    waiting.add(resume);
    setTimeout(resume, milliseconds);
  });

// MARK: The exchange's clock

let offset = 0;

/** The exchange's time in milliseconds: what is signed by it is valid even where this machine's clock is wrong. */
export const now = () => Date.now() + offset;

export const setClock = reloader(async () => {
  const { body } = await read('/api/v3/time');
  // Never ahead, however long the question was on its way: a request may be ten seconds old, but only one early.
  offset = body.serverTime - Date.now();
});

// This machine's clock may have been set while the page was open.
onAnswer(({ body }) => body?.code === -1021 && void setClock());
