// api: sends requests to the admin port.
//
// The operator's token is exchanged for a ticket at login and then forgotten. This module keeps only the ticket's
// key, which is useless without the HttpOnly cookie (see docs/internals/web.md).
// Not here: which requests are sent.

import { sign } from '../core/passkey.js';
import { Unknown, rejectionIn, sendChange, withoutDoubt } from '../net/outcome.js';
import { fetchAnswer } from '../net/request.js';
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

/** A request that failed or whose outcome is unknown, with the reason in one sentence. */
export class Refused extends Error {
  /** @param {number} status 0 if no response settled it @param {string} message */
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

export const hasTicket = () => key !== '';

export function dropTicket() {
  key = '';
  for (const name of [STORED, INPUT]) sessionStorage.removeItem(name);
}

/** @param {string} token the admin token or a session token */
export async function takeTicket(token) {
  key = (await post('tickets', {}, { Authorization: `Bearer ${token}` }).catch(withoutDoubt).catch(fail)).key;
  sessionStorage.setItem(STORED, key);
  inputAt = Date.now();
  noteInput();
}

/** @param {() => Promise<string | undefined>} ask prompts the operator for a new authenticator code */
export const onCode = (ask) => void (askCode = ask);

/** The headers of every request. Only a request that follows an input extends the session. */
const credentials = () => ({
  Authorization: `Ticket ${key}`,
  ...(Date.now() - inputAt < 2000 ? { 'X-Castle-Active': '1' } : {}),
});

/** @typedef {Record<string, string | number | null | undefined>} Query */

/**
 * Returns a path with its query. Empty parameters are left out.
 * @param {string} path @param {Query} query
 */
function target(path, query) {
  const given = Object.entries(query).filter(([, value]) => (value ?? '') !== '');
  // URLSearchParams would write a space as "+", which the admin API takes literally.
  const text = given.map(([name, value]) => `${name}=${encodeURIComponent(String(value))}`).join('&');
  return `${path}${text && `?${text}`}`;
}

/**
 * Reads once, because the pages poll.
 * @param {string} path @param {Query} [query] @returns {Promise<import('../net/request.js').Answer>}
 */
export async function readAnswer(path, query = {}) {
  const patience = new AbortController();
  const timer = setTimeout(() => patience.abort(), 12_000);
  const request = /** @type {const} */ ({ headers: credentials(), cache: 'no-store', signal: patience.signal });
  const answer = await fetchAnswer(`/admin/v1/${target(path, query)}`, request)
    .catch(fail)
    .finally(() => clearTimeout(timer));
  if (answer.status < 300) return answer;
  throw new Refused(answer.status, answer.body?.error ?? (answer.text.slice(0, 200) || words.noAnswer));
}

/**
 * Returns a response's JSON value, or else its text.
 * @param {string} path @param {Query} [query] @returns {Promise<any>}
 */
export const read = async (path, query) => (await readAnswer(path, query)).body;

/** The node's figures as text, for Prometheus. */
export const metrics = () => read('../../metrics');

/**
 * Throws an error of the network layer in the console's words.
 * @param {unknown} error @returns {never}
 */
function fail(error) {
  if (error instanceof Unknown) throw new Refused(0, words.form.unknown);
  const rejection = rejectionIn(error);
  throw new Refused(rejection?.status ?? 0, rejection?.message ?? words.noAnswer);
}

/** @param {string} path @param {object} body @param {Record<string, string>} [headers] @param {number} [patience] */
function post(path, body, headers, patience) {
  const content = body instanceof Blob ? body : JSON.stringify(body);
  const request = { method: 'POST', headers: { ...credentials(), ...headers }, body: content };
  // A large statement or batch takes seconds, and a second copy would only collide with the first.
  if (/^bank\/(statements|payouts)/.test(path)) {
    return sendChange(`/admin/v1/${path}`, request, { patience: 120_000, pace: 80 });
  }
  // Each copy of these issues a link and revokes the previous one, so none may leave while another is on its way.
  const pace = /^people(\/\d+\/link)?$/.test(path) ? 50 : undefined;
  return sendChange(`/admin/v1/${path}`, request, { patience, pace });
}

/**
 * Sends a change. If it needs a second factor, tries a passkey, and otherwise asks for an authenticator code.
 * @param {string} path @param {object} body
 */
async function postProven(path, body) {
  try {
    return await post(path, body);
  } catch (error) {
    const rejection = error instanceof Unknown ? undefined : rejectionIn(error);
    if (rejection?.code !== 'code') throw error;
    const { header } = rejection.body.passkey ? await sign(rejection.body.passkey) : { header: '' };
    if (header) return post(path, body, { 'X-Castle-Passkey': header });
    // A form with its own field for the code shows the error instead.
    const code = 'code' in body ? undefined : await askCode();
    if (!code) throw error;
    return path === 'accept' ? post(path, { ...body, code }) : post(path, body, { 'X-Castle-Code': code });
  }
}

/**
 * Makes a change.
 * @param {string} path @param {object} [body] @returns {Promise<any>} rejected with `Refused`
 */
export const write = (path, body = {}) => postProven(path, body).catch(fail);

/**
 * Makes a change whose body is a file.
 * @param {string} path @param {Query} query @param {Blob} file
 */
export const upload = (path, query, file) => write(target(path, query), file);

/** @param {{ name: string, password: string, code: string }} fields @returns {Promise<{ token: string }>} */
export const logIn = (fields) => postProven('login', fields).catch(withoutDoubt).catch(fail);

/**
 * Ends a personal session or the admin token's ticket. It gives up early, because the operator wants to leave.
 * @param {boolean} isPersonal @returns {Promise<{ revoked?: boolean }>}
 */
export const endLogin = (isPersonal) => post(isPersonal ? 'logout' : 'tickets/end', {}, {}, 12_000).catch(fail);

/**
 * Turns the admin API's lower-case reason into a sentence.
 * @param {string} text
 */
export const sentence = (text) => text.charAt(0).toUpperCase() + text.slice(1) + (/[.!?]$/.test(text) ? '' : '.');
