// signer: an API key as the way in. The secret becomes a key of the browser's that signs and cannot be read any more,
// and is gone with the page.
//
// Not here: the login of people (net/person); both are a `Session`.

import { now, read } from './cluster.js';

/** How long a request may be on its way, in milliseconds. */
const WINDOW = 10_000;

/**
 * A request whose bytes never change again.
 * @typedef {{ url: string, init: RequestInit, ends: number }} Prepared `ends`: nobody executes it after this moment
 */

/**
 * Who asks. Everything that needs an account goes through one.
 * @typedef {object} Session
 * @property {'key' | 'person'} kind
 * @property {string} name tells accounts apart; no secret
 * @property {(method: string, path: string, params?: Record<string, string>) => Promise<Prepared>} prepare
 * @property {(after?: string) => Promise<object>} subscribe the request for the user's own events
 * @property {() => Promise<void>} leave fails if the session may still be valid
 */

/** WebCrypto is there on HTTPS and on this machine only. */
export const canSign = () => globalThis.isSecureContext && !!globalThis.crypto?.subtle;

/** @param {ArrayBuffer} bytes */
const hex = (bytes) => [...new Uint8Array(bytes)].map((byte) => byte.toString(16).padStart(2, '0')).join('');

/**
 * Begins a session, and makes sure that the exchange knows the key.
 * @param {string} apiKey
 * @param {string} secret
 * @returns {Promise<Session>} rejected with `Refused` or `Unanswered`
 */
export async function keySession(apiKey, secret) {
  const bytes = new TextEncoder().encode(secret);
  const key = await crypto.subtle.importKey('raw', bytes, { name: 'HMAC', hash: 'SHA-256' }, false, ['sign']);
  /** @param {string} text */
  const sign = async (text) => hex(await crypto.subtle.sign('HMAC', key, new TextEncoder().encode(text)));

  /** @type {Session} */
  const session = {
    kind: 'key',
    name: apiKey.slice(0, 8),
    async prepare(method, path, params = {}) {
      const time = now();
      const query = new URLSearchParams({ ...params, recvWindow: String(WINDOW), timestamp: String(time) }).toString();
      return {
        url: `${path}?${query}&signature=${await sign(query)}`,
        init: { method, headers: { 'X-MBX-APIKEY': apiKey }, cache: 'no-store' },
        ends: Date.now() + WINDOW,
      };
    },
    async subscribe(after) {
      /** @type {Record<string, string | number>} */
      const params = { ...(after ? { after } : {}), apiKey, timestamp: now() };
      const text = Object.keys(params)
        .sort()
        .map((name) => `${name}=${params[name]}`)
        .join('&');
      return { method: 'userDataStream.subscribe.signature', params: { ...params, signature: await sign(text) } };
    },
    async leave() {},
  };
  const { url, init } = await session.prepare('GET', '/api/v3/account', { omitZeroBalances: 'true' });
  await read(url, init);
  return session;
}
