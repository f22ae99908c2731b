// api: sends requests to the admin port.
//
// The operator's token is exchanged for a ticket at login and then forgotten. This module keeps only the ticket's
// key, which is useless without the HttpOnly cookie (see docs/operating/console.md).
// Not here: which requests are sent.

import { sign } from '../core/passkey.js';
import { words } from '../text/operator.js';

const STORED = 'castle.console';
let key = sessionStorage.getItem(STORED) ?? '';
/** @type {() => Promise<string | undefined>} */
let askCode = async () => undefined;
const INPUT = 'castle.input';
/** The time of the operator's latest input. It is stored, so that a reload does not restart the timeout. */
let inputAt = Number(sessionStorage.getItem(INPUT));
/** Milliseconds without input after which the login ends. */
const IDLE_MAX = 15 * 60_000;

export const isIdle = () => key !== '' && Date.now() - inputAt >= IDLE_MAX;

function noteInput() {
  // The first input after a computer wakes up must not revive the login.
  if (isIdle()) return;
  inputAt = Date.now();
  if (key) sessionStorage.setItem(INPUT, String(inputAt));
}
for (const type of ['pointerdown', 'keydown', 'input', 'wheel']) {
  addEventListener(type, noteInput, { capture: true, passive: true });
}

/** A request that failed, with the reason in one sentence. */
export class Refused extends Error {
  /** @param {number} status 0 if there was no response @param {string} message @param {any} [body] */
  constructor(status, message, body) {
    super(message);
    this.status = status;
    /** @type {string | undefined} */
    this.code = body?.code;
    /** The challenge for a passkey, if the operator can use one instead of a code. */
    this.passkey = body?.passkey;
  }
}

export const hasTicket = () => key !== '';

export function dropTicket() {
  key = '';
  for (const name of [STORED, INPUT]) sessionStorage.removeItem(name);
}

/** @param {string} token the admin token or a session token */
export async function takeTicket(token) {
  key = JSON.parse(await request('POST', 'tickets', {}, { Authorization: `Bearer ${token}` })).key;
  sessionStorage.setItem(STORED, key);
  inputAt = Date.now();
  noteInput();
}

/** @param {() => Promise<string | undefined>} ask prompts the operator for a new authenticator code */
export const onCode = (ask) => void (askCode = ask);

/**
 * @param {string} method @param {string} path @param {unknown} [body] @param {Record<string, string>} [headers]
 * @returns {Promise<string>}
 */
async function request(method, path, body, headers) {
  const patience = new AbortController();
  const timer = setTimeout(() => patience.abort(), 12_000);
  // Only a request that follows an input extends the session.
  if (Date.now() - inputAt < 2000) headers = { ...headers, 'X-Castle-Active': '1' };
  let response, text;
  try {
    response = await fetch(`/admin/v1/${path}`, {
      method,
      headers: { Authorization: `Ticket ${key}`, ...headers },
      body: body === undefined ? undefined : JSON.stringify(body),
      cache: 'no-store',
      signal: patience.signal,
    });
    text = await response.text();
  } catch {
    throw new Refused(0, words.noAnswer);
  } finally {
    clearTimeout(timer);
  }
  if (response.ok) return text;
  let failure;
  try {
    failure = JSON.parse(text);
  } catch {
    failure = { error: text.slice(0, 200) };
  }
  throw new Refused(response.status, failure.error ?? words.noAnswer, failure);
}

/** The node's figures as text, for Prometheus. */
export const metrics = () => request('GET', '../../metrics');

/** @typedef {Record<string, string | number | null | undefined>} Query */

/**
 * Returns a response's text. Empty parameters are left out.
 * @param {string} path @param {Query} [query]
 */
export function readText(path, query = {}) {
  const given = Object.entries(query).filter(([, value]) => (value ?? '') !== '');
  // URLSearchParams would write a space as "+", which the admin API takes literally.
  const text = given.map(([name, value]) => `${name}=${encodeURIComponent(String(value))}`).join('&');
  return request('GET', text ? `${path}?${text}` : path);
}

/** @param {string} path @param {Query} [query] @returns {Promise<any>} */
export const read = async (path, query) => JSON.parse(await readText(path, query));

/**
 * Makes a change. If it needs a second factor, tries a passkey, and otherwise asks for an authenticator code.
 * @param {string} path @param {object} [body] @returns {Promise<any>}
 */
export async function write(path, body = {}) {
  /** @param {object} sent @param {Record<string, string>} [headers] */
  const send = async (sent, headers) => JSON.parse((await request('POST', path, sent, headers)) || '{}');
  try {
    return await send(body);
  } catch (error) {
    if (!(error instanceof Refused) || error.status !== 401 || error.code !== 'code') throw error;
    const signed = error.passkey && (await sign(error.passkey));
    if (signed) return send(body, { 'X-Castle-Passkey': signed });
    // A form with its own field for the code shows the error instead.
    const code = 'code' in body ? undefined : await askCode();
    if (!code) throw error;
    return path === 'accept' ? send({ ...body, code }) : send(body, { 'X-Castle-Code': code });
  }
}

/**
 * Turns the admin API's lower-case reason into a sentence.
 * @param {string} text
 */
export const sentence = (text) => text.charAt(0).toUpperCase() + text.slice(1) + (/[.!?]$/.test(text) ? '' : '.');
