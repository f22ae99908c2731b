// cluster: asks the one address of the exchange until somebody answers. Behind it are several nodes, of which any can
// die or stand still at any moment: a copy of the same request leaves when an answer is late.
//
// Invariant: whoever sends something that changes anything sends the same bytes each time (net/outcome).
// Not here: what is asked.

/** How long a copy may be silent before the next one leaves, in milliseconds. */
const SILENCE = 700;
/** How long a copy lives: one that waits for a dead node would hold its connection for ever. */
const LIFE = 1500;

/** @typedef {{ status: number, body: any, headers: Headers }} Answer */

/** Nobody answered in time, or only to say that it cannot tell. */
export class Unanswered extends Error {}

/** The exchange said no. */
export class Refused extends Error {
  /** @param {Answer} answer */
  constructor(answer) {
    super(answer.body?.msg ?? answer.body?.error ?? `HTTP ${answer.status}`);
    this.status = answer.status;
    /** @type {number | string} Binance's number, or Castle's word */
    this.code = answer.body?.code ?? 0;
    /** @type {any} may have the halves of a cancel-replace in `data`, or a challenge in `passkey` */
    this.body = answer.body;
    this.retryAfter = Number(answer.headers.get('Retry-After') ?? 0);
    // The Binance API has the identity in a header. The page's trading errors have no values.
    const header = new URLSearchParams(answer.headers.get('X-Castle-Error') ?? '');
    /** @type {string} the key of the error's message */
    this.key = answer.body?.key ?? header.get('key') ?? '';
    /** @type {Record<string, string>} */
    this.values = answer.body?.values ?? {};
    /** @type {string} the request's field at fault */
    this.field = answer.body?.field ?? header.get('field') ?? '';
  }
}

let denied = () => {};

/** @param {() => void} listener runs after each response that may mean that the session has ended */
export const onDenied = (listener) => void (denied = listener);

/**
 * Sends copies of a request until an answer is final.
 * @param {string} url
 * @param {RequestInit} request
 * @param {number} patience milliseconds
 * @param {(answer: Answer, isAlone: boolean) => boolean} isFinal `isAlone`: no other copy has been sent
 * @param {number} [pace] how many times longer than usual an answer may take
 * @returns {Promise<Answer>} rejected with `Unanswered`
 */
export function repeat(url, request, patience, isFinal, pace = 1) {
  const end = Date.now() + patience;
  /** @type {Set<AbortController>} */
  const open = new Set();
  let copies = 0;
  let failures = 0;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let next;

  return new Promise((resolve, reject) => {
    /** @param {() => void} end */
    function finish(end) {
      clearTimeout(next);
      next = undefined;
      isOver = true;
      for (const copy of open) copy.abort();
      end();
    }
    let isOver = false;

    /** @param {number} pause */
    function later(pause) {
      clearTimeout(next);
      if (!isOver) next = setTimeout(send, pause);
    }

    async function send() {
      if (Date.now() >= end) return finish(() => reject(new Unanswered()));
      copies += 1;
      const copy = new AbortController();
      open.add(copy);
      // On a slow line the answer itself may take longer than a dead node is worth waiting for.
      const death = setTimeout(() => copy.abort(), pace * LIFE * Math.min(8, 1 + failures));
      later(pace * SILENCE * Math.min(8, copies));
      try {
        const response = await fetch(url, { ...request, signal: copy.signal });
        const text = await response.text();
        const isTable = response.headers.get('Content-Type')?.startsWith('text/csv');
        const body = isTable ? text : text ? JSON.parse(text) : null;
        const answer = { status: response.status, body, headers: response.headers };
        if (isOver) return;
        // This machine's clock was set while the page was open.
        if (body?.code === -1021) void setClock().catch(() => {});
        if (body?.code === -2015 || body?.code === 'login') denied();
        if (isFinal(answer, copies === 1)) return finish(() => resolve(answer));
        failures += 1;
        later(Math.min(1000, 100 * failures));
      } catch {
        failures += 1;
        if (!isOver && !copy.signal.aborted) later(Math.min(1000, 20 * 2 ** Math.min(failures, 6)));
      } finally {
        clearTimeout(death);
        open.delete(copy);
      }
    }
    send();
  });
}

/**
 * Reads something, from whichever node answers first.
 * @param {string} url
 * @param {RequestInit} [request]
 * @param {number} [patience] milliseconds
 * @returns {Promise<Answer>} rejected with `Refused` or `Unanswered`
 */
export async function read(url, request = {}, patience = 15_000) {
  const answer = await repeat(url, request, patience, (one) => one.status < 500);
  if (answer.status >= 400) throw new Refused(answer);
  return answer;
}

// MARK: The exchange's clock

let offset = 0;

/** The exchange's time in milliseconds: what is signed by it is valid even where this machine's clock is wrong. */
export const now = () => Date.now() + offset;

export async function setClock() {
  const { body } = await read('/api/v3/time');
  // Never ahead, however long the question was on its way: a request may be ten seconds old, but only one early.
  offset = body.serverTime - Date.now();
}
