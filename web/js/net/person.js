// person: a login by name and password as the way in. The browser keeps the cookie, which no script can read; the page
// keeps a word that proves to the exchange that a request comes from it.
//
// Not here: API keys (net/signer); both are a `Session`.

import { now, read } from './cluster.js';
import { rejectionIn, sendChange, withoutDoubt } from './outcome.js';

const WINDOW = 10_000;
const BASE = '/castle/v1/';

/** @typedef {import('./signer.js').Session} Session */

/** What proves that a request comes from this page. */
let proof = 'none';

/**
 * Sends a request to the customer API. If the exchange asks for a second factor and the customer has a passkey, the
 * passkey is tried.
 * @param {string} method @param {string} path @param {object} [body]
 * @param {import('./outcome.js').Intent} [intent] shared by the attempts of one dialog
 * @returns {Promise<any>} rejected with `Refused`, or with `Unanswered` for a read and `Unknown` for a change
 */
export async function call(method, path, body, intent = {}) {
  if (method === 'GET') return (await read(BASE + path, { cache: 'no-store' })).body;
  const headers = { 'X-Castle-CSRF': proof, 'Content-Type': 'application/json' };
  /** @param {Record<string, string>} [more] */
  const send = (more) =>
    sendChange(BASE + path, { method, headers: { ...headers, ...more }, body: JSON.stringify(body) }, { intent });
  try {
    return await send();
  } catch (error) {
    const challenge = rejectionIn(error)?.body?.passkey;
    if (!challenge) throw error;
    const { header, problem } = await (await import('../core/passkey.js')).sign(challenge);
    if (header) return send({ 'X-Castle-Passkey': header });
    // The dialog explains it.
    challenge.problem = problem;
    throw error;
  }
}

/** @param {unknown} error */
function unlessLoggedOut(error) {
  if (rejectionIn(error)?.status !== 401) throw error;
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
      await call('POST', 'logout').catch(unlessLoggedOut);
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
  return sessionOf(await call('POST', 'login', { name, password, code: code || undefined }).catch(withoutDoubt));
}

/**
 * Sets the password with an invitation, a sign-up link or a reset link.
 * @param {'signup' | 'recover'} kind @param {{ token: string, password: string, code?: string }} fields
 * @param {import('./outcome.js').Intent} intent
 * @returns {Promise<Session | undefined>} `undefined` if the password is set, but the customer still has to log in
 */
export async function takeLink(kind, fields, intent) {
  proof = 'none';
  const opened = await call('POST', `${kind}/confirm`, fields, intent);
  return opened.csrf ? sessionOf(opened) : undefined;
}

/** Returns the session that the browser still has, if any. It fails if the exchange cannot tell. */
export async function present() {
  const me = await call('GET', 'me').catch(unlessLoggedOut);
  return me ? sessionOf(me) : undefined;
}
