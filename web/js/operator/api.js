// api: asks the admin port. The token stays in the memory of this module: a reload forgets it.
// Not here: what is asked.

import { words } from '../text/operator.js';

let token = '';
/** @type {() => Promise<string | undefined>} */
let askCode = async () => undefined;

/** An answer that says no, in one sentence. */
export class Refused extends Error {
  /** @param {number} status 0: nobody answered @param {string} message @param {string} [code] */
  constructor(status, message, code) {
    super(message);
    this.status = status;
    this.code = code;
  }
}

/** @param {string} text */
export const setToken = (text) => void (token = text);
export const hasToken = () => token !== '';

/** @param {() => Promise<string | undefined>} ask what gets a fresh code from who is logged in */
export const onCode = (ask) => void (askCode = ask);

/**
 * @param {string} method @param {string} path @param {unknown} [body] @param {string} [code]
 * @returns {Promise<string>}
 */
async function request(method, path, body, code) {
  /** @type {Record<string, string>} */
  const headers = { Authorization: `Bearer ${token}` };
  if (code) headers['X-Castle-Code'] = code;
  const patience = new AbortController();
  const timer = setTimeout(() => patience.abort(), 12_000);
  const answer = await fetch(`/admin/v1/${path}`, {
    method,
    headers,
    body: body === undefined ? undefined : JSON.stringify(body),
    signal: patience.signal,
  }).catch(() => undefined);
  clearTimeout(timer);
  if (!answer) throw new Refused(0, words.noAnswer);
  const text = await answer.text();
  if (answer.ok) return text;
  let failure;
  try {
    failure = JSON.parse(text);
  } catch {
    failure = { error: text.slice(0, 200) };
  }
  throw new Refused(answer.status, failure.error ?? words.noAnswer, failure.code);
}

/** The node's figures as text, for Prometheus. */
export const metrics = () => request('GET', '../../metrics');

/** @param {string} path @returns {Promise<any>} */
export const read = async (path) => JSON.parse(await request('GET', path));

/**
 * The trail is lines of JSON.
 * @param {string} path @returns {Promise<any[]>}
 */
export const lines = async (path) =>
  (await request('GET', path))
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line));

/**
 * Changes something; a fresh code is asked for where one is needed.
 * @param {string} path @param {unknown} [body] @returns {Promise<any>}
 */
export async function write(path, body = {}) {
  try {
    return JSON.parse((await request('POST', path, body)) || '{}');
  } catch (error) {
    if (!(error instanceof Refused) || error.status !== 401 || error.code !== 'code' || path === 'login') throw error;
    const code = await askCode();
    if (!code) throw error;
    return JSON.parse((await request('POST', path, body, code)) || '{}');
  }
}

/**
 * The admin port writes its reasons in small letters.
 * @param {string} text
 */
export const sentence = (text) => text.charAt(0).toUpperCase() + text.slice(1) + (/[.!?]$/.test(text) ? '' : '.');
