// passkey: converts between the exchange's JSON and the browser's WebAuthn calls.
// Not here: requests, and the dialogs around them.

/** @param {string} text Base64url */
const bytes = (text) =>
  Uint8Array.from(atob(text.replaceAll('-', '+').replaceAll('_', '/')), (one) => one.charCodeAt(0));

/** @param {ArrayBuffer} buffer */
const encoded = (buffer) =>
  btoa(String.fromCharCode(...new Uint8Array(buffer)))
    .replaceAll('+', '-')
    .replaceAll('/', '_')
    .replaceAll('=', '');

/** @param {{ id: string }[]} credentials */
const decoded = (credentials) => credentials.map((one) => ({ ...one, id: bytes(one.id) }));

/**
 * Returns whether this page can use the passkeys of a site.
 * @param {string} site the relying party's id
 */
export const worksHere = (site) => 'PublicKeyCredential' in globalThis && `.${location.hostname}`.endsWith(`.${site}`);

/** @typedef {'cancelled' | 'timeout' | 'site' | 'known' | 'unsupported'} Problem why the browser gave no credential */

/** @type {Record<string, Problem>} */
const PROBLEMS = { SecurityError: 'site', InvalidStateError: 'known', NotSupportedError: 'unsupported' };

/**
 * @param {'get' | 'create'} method @param {any} publicKey
 * @returns {Promise<{ made?: any, problem?: Problem }>}
 */
async function askBrowser(method, publicKey) {
  if (!('PublicKeyCredential' in globalThis)) return { problem: 'unsupported' };
  if (!worksHere(publicKey.rpId ?? publicKey.rp.id)) return { problem: 'site' };
  const start = Date.now();
  try {
    const made = await navigator.credentials[method]({ publicKey });
    return made ? { made } : { problem: 'cancelled' };
  } catch (error) {
    // Browsers report a timeout like a cancel, so that a page cannot tell which passkeys exist.
    const isLate = Date.now() - start >= publicKey.timeout;
    return { problem: PROBLEMS[/** @type {Error} */ (error).name] ?? (isLate ? 'timeout' : 'cancelled') };
  }
}

/**
 * Has a passkey sign the challenge of a rejected request.
 * @param {any} options the rejection's `passkey`
 * @returns {Promise<{ header?: string, problem?: Problem }>} the value of `X-Castle-Passkey`
 */
export async function sign(options) {
  const { made, problem } = await askBrowser('get', {
    ...options,
    challenge: bytes(options.challenge),
    allowCredentials: decoded(options.allowCredentials),
  });
  if (!made) return { problem };
  const { authenticatorData, clientDataJSON, signature } = made.response;
  return { header: [made.rawId, authenticatorData, clientDataJSON, signature].map(encoded).join('.') };
}

/**
 * Creates a passkey.
 * @param {any} options the response to `passkeys/start`
 * @returns {Promise<{ fields?: object, problem?: Problem }>} the fields that register it
 */
export async function create(options) {
  const { made, problem } = await askBrowser('create', {
    ...options,
    challenge: bytes(options.challenge),
    user: { ...options.user, id: bytes(options.user.id) },
    excludeCredentials: decoded(options.excludeCredentials),
  });
  if (!made) return { problem };
  const { clientDataJSON, attestationObject } = made.response;
  return { fields: { clientDataJSON: encoded(clientDataJSON), attestationObject: encoded(attestationObject) } };
}
