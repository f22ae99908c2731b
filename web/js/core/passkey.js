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

/**
 * Has a passkey sign the challenge of a rejected request.
 * @param {any} options the rejection's `passkey`
 * @returns {Promise<string | undefined>} the `X-Castle-Passkey` header; `undefined` if no passkey was used
 */
export async function sign(options) {
  const publicKey = {
    ...options,
    challenge: bytes(options.challenge),
    allowCredentials: decoded(options.allowCredentials),
  };
  /** @type {any} */
  const made = worksHere(options.rpId) && (await navigator.credentials.get({ publicKey }).catch(() => undefined));
  if (!made) return undefined;
  const { authenticatorData, clientDataJSON, signature } = made.response;
  return [made.rawId, authenticatorData, clientDataJSON, signature].map(encoded).join('.');
}

/**
 * Creates a passkey.
 * @param {any} options the response to `passkeys/start`
 * @returns {Promise<object | undefined>} the fields that register it; `undefined` if none was created
 */
export async function create(options) {
  const publicKey = {
    ...options,
    challenge: bytes(options.challenge),
    user: { ...options.user, id: bytes(options.user.id) },
    excludeCredentials: decoded(options.excludeCredentials),
  };
  /** @type {any} */
  const made = await navigator.credentials.create({ publicKey }).catch(() => undefined);
  if (!made) return undefined;
  return {
    clientDataJSON: encoded(made.response.clientDataJSON),
    attestationObject: encoded(made.response.attestationObject),
  };
}
