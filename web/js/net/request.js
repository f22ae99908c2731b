// request: sends copies of one request until a response settles it. Any node behind the exchange's address can die or
// freeze, so a copy leaves when a response is late or a connection breaks.
//
// Invariant: the pauses between copies grow, and are never shorter than a `Retry-After`.
// Not here: which response settles a read (net/cluster) or a change (net/outcome).

/** The milliseconds without a response after which the second copy leaves. */
const SILENCE = 700;
/** The milliseconds after which a copy is aborted. It would otherwise hold a connection to a frozen node. */
const LIFE = 1500;

/** @typedef {{ status: number, headers: Headers, text: string, body: any }} Answer `body`: JSON, or else `text` */

/** No response settled the request in time. */
export class Unanswered extends Error {}

/** The exchange rejected the request. */
export class Refused extends Error {
  /** @param {Answer} answer */
  constructor({ status, body, headers }) {
    super(body?.msg ?? body?.error ?? `HTTP ${status}`);
    this.status = status;
    /** @type {number | string} Binance's number, or Castle's word */
    this.code = body?.code ?? 0;
    /** @type {any} may have the halves of a cancel-replace in `data`, or a challenge in `passkey` */
    this.body = body;
    this.retryAfter = Number(headers.get('Retry-After')) || 0;
    // The Binance API has the identity in a header. The page's trading errors have no values.
    const header = new URLSearchParams(headers.get('X-Castle-Error') ?? '');
    /** @type {string} the key of the error's message */
    this.key = body?.key ?? header.get('key') ?? '';
    /** @type {Record<string, string>} */
    this.values = body?.values ?? {};
    /** @type {string} the request's field at fault */
    this.field = body?.field ?? header.get('field') ?? '';
  }
}

/**
 * Returns the milliseconds to wait before another attempt. The jitter keeps pages from returning all at once.
 * @param {number} first the pause after the first failure @param {number} failures
 * @param {number} [retryAfter] seconds
 */
export const backoff = (first, failures, retryAfter = 0) =>
  Math.min(30_000, first * 2 ** (failures - 1)) * (0.75 + Math.random() / 2) + retryAfter * 1000;

/** @type {((answer: Answer) => void)[]} */
const listeners = [];

/** @param {(answer: Answer) => void} listener runs after every response */
export const onAnswer = (listener) => void listeners.push(listener);

/** @param {string} url @param {RequestInit} request @returns {Promise<Answer>} */
export async function fetchAnswer(url, request) {
  const response = await fetch(url, request);
  const { status, headers } = response;
  const text = await response.text();
  try {
    return { status, headers, text, body: JSON.parse(text) };
  } catch {
    return { status, headers, text, body: text };
  }
}

/**
 * Sends copies of a request.
 * @param {string} url @param {RequestInit} request
 * @param {number} patience milliseconds
 * @param {(answer: Answer, silent: number) => 'final' | 'again' | 'enough'} judge `silent` counts the other copies that
 *   got no response. After `enough` no further copy leaves, but those on their way can still settle the request.
 * @param {number} [pace] how many times longer than usual a response may take
 * @returns {Promise<Answer>} rejected with `Unanswered`
 */
export function repeat(url, request, patience, judge, pace = 1) {
  const end = Date.now() + patience;
  /** @type {Set<AbortController>} */
  const open = new Set();
  let [copies, answers, failures, notBefore] = [0, 0, 0, 0];
  let isOver = false;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let next;

  return new Promise((resolve, reject) => {
    const timeout = setTimeout(finish, patience);

    /** @param {Answer} [answer] */
    function finish(answer) {
      isOver = true;
      clearTimeout(next);
      clearTimeout(timeout);
      for (const copy of open) copy.abort();
      if (answer) resolve(answer);
      else reject(new Unanswered());
    }

    /** @param {number} pause */
    function later(pause) {
      clearTimeout(next);
      if (isOver) return;
      const at = Math.max(Date.now() + pause, notBefore);
      if (at < end) next = setTimeout(send, at - Date.now());
      else if (!open.size) finish();
    }

    async function send() {
      // A timer can fire much later than it was due, such as after the computer has slept.
      if (Date.now() >= end) return finish();
      copies += 1;
      const copy = new AbortController();
      open.add(copy);
      // On a slow line the response itself may take longer than a frozen node is worth waiting for.
      const death = setTimeout(() => copy.abort(), pace * LIFE * Math.min(8, 1 + failures));
      later(pace * SILENCE * Math.min(8, copies));
      const answer = await fetchAnswer(url, { ...request, signal: copy.signal }).catch(() => undefined);
      clearTimeout(death);
      open.delete(copy);
      if (isOver) return;
      failures += 1;
      if (answer) {
        answers += 1;
        for (const listener of listeners) listener(answer);
        const verdict = judge(answer, copies - answers);
        if (verdict === 'final') return finish(answer);
        const wait = verdict === 'enough' ? patience : new Refused(answer).retryAfter * 1000;
        notBefore = Math.max(notBefore, Date.now() + wait);
      }
      // The successor of an aborted copy is already due.
      if (!copy.signal.aborted || notBefore >= end) later(Math.min(5000, backoff(answer ? 200 : 50, failures)));
    }
    void send();
  });
}
