// person: a login by name and password as the way in. The browser keeps the cookie, which no script can read; the page
// keeps a word that proves to the exchange that a request comes from it.
//
// Not here: API keys (net/signer); both are a `Session`.

import { Refused, now, read, repeat } from './cluster.js';

const WINDOW = 10_000;
const BASE = '/castle/v1/';

/** @typedef {import('./signer.js').Session} Session */

/** Names one change, however often it is sent. `randomUUID` is missing where a page is not safe. */
export const newKey = () =>
  [...crypto.getRandomValues(new Uint8Array(16))].map((byte) => byte.toString(16).padStart(2, '0')).join('');

/** What proves that a request comes from this page. */
let proof = 'none';

/**
 * Asks something of the exchange's own interface for people. A change keeps its key however often it is sent, so that
 * it happens once. If the exchange asks for a second factor and the customer has a passkey, the passkey is tried.
 * @param {string} method @param {string} path @param {object} [body]
 * @param {string} [key] the same for what is meant once, and is sent again with another code
 * @returns {Promise<any>} rejected with `Refused` or `Unanswered`
 */
export async function call(method, path, body, key = newKey()) {
  if (method === 'GET') return (await read(BASE + path, { cache: 'no-store' })).body;
  const headers = { 'X-Castle-CSRF': proof, 'Idempotency-Key': key, 'Content-Type': 'application/json' };
  /** @param {Record<string, string>} [more] */
  const send = (more) =>
    repeat(
      BASE + path,
      { method, headers: { ...headers, ...more }, body: body ? JSON.stringify(body) : undefined },
      30_000,
      ({ status }) => status < 500 || status === 503 || status === 504,
      // Comparing a password takes a while, and is not to be done twice.
      6,
    );
  let answer = await send();
  const signed = answer.body?.passkey && (await (await import('../core/passkey.js')).sign(answer.body.passkey));
  if (signed) answer = await send({ 'X-Castle-Passkey': signed });
  if (answer.status >= 400) throw new Refused(answer);
  return answer.body;
}

/**
 * @param {{ person: number, csrf: string }} opened
 * @returns {Session}
 */
function sessionOf(opened) {
  proof = opened.csrf;
  return {
    kind: 'person',
    name: `person ${opened.person}`,
    async prepare(method, path, params = {}) {
      const time = String(now());
      const query = new URLSearchParams({ ...params, recvWindow: String(WINDOW), timestamp: time }).toString();
      return {
        url: `${path}?${query}`,
        init: { method, headers: { 'X-Castle-CSRF': proof }, cache: 'no-store' },
        ends: Date.now() + WINDOW,
      };
    },
    async subscribe(after) {
      return { method: 'userDataStream.subscribe', params: after ? { after } : {} };
    },
    async leave() {
      await call('POST', 'logout').catch(() => {});
      proof = 'none';
    },
  };
}

/**
 * Opens a session. Where it needs a code, the refusal says so (`code`).
 * @param {string} name @param {string} password @param {string} [code]
 */
export async function logIn(name, password, code) {
  proof = 'none';
  return sessionOf(await call('POST', 'login', { name, password, ...(code ? { code } : {}) }));
}

/**
 * Takes a link of the exchange: an invitation, or one for a new password. Where that took a code there is no session
 * yet: a login takes the next code.
 * @param {'signup' | 'recover'} kind @param {string} token @param {string} password @param {string} [code]
 */
export async function takeLink(kind, token, password, code) {
  proof = 'none';
  const opened = await call('POST', `${kind}/confirm`, { token, password, ...(code ? { code } : {}) });
  return opened.csrf ? sessionOf(opened) : undefined;
}

/** The session that the browser still has, if any. */
export async function present() {
  const me = await call('GET', 'me').catch(() => undefined);
  return me ? sessionOf(me) : undefined;
}
