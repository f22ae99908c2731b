// proof: the fields in which customers prove who they are: the password, and a code unless they use a passkey.
// Not here: using a passkey, which net/person does when the code is left empty.

import { t } from '../text/more.js';
import { textField } from './form.js';

/** @typedef {import('./form.js').Field} Field @typedef {import('../net/request.js').Refused} Refused */

/**
 * Returns a field for a code. It stays hidden until `placeCode` selects it.
 * @param {string} [name]
 */
export function codeField(name = t('login.code')) {
  const field = textField(name, { inputmode: 'numeric', autocomplete: 'one-time-code', required: true });
  field.element.hidden = true;
  return field;
}

/**
 * Returns the field if the error is about the code. A customer with a passkey may leave it empty to try that again.
 * @param {Refused} error @param {Field} field
 */
export function placeCode(error, field) {
  // Such a customer may have no app, and recovery codes contain letters.
  if (error.body?.passkey) Object.assign(field.input, { required: false, inputMode: 'text' });
  return error.code === 'code' || error.code === 'used' ? field : undefined;
}

/**
 * Returns the fields with which a logged-in customer confirms an action.
 * @param {any} me the response of `GET me`
 * @param {boolean} [needsPassword] whether the password is needed in addition to a second factor
 */
export function proofOf(me, needsPassword = true) {
  // A customer who signed up through a provider has no password. A recent login replaces it.
  const hasPassword = me.hasPassword !== false && (needsPassword || !me.factor);
  const hasApp = me.authenticator ?? me.factor;
  const password = textField(t('login.password'), {
    type: 'password',
    autocomplete: 'current-password',
    required: true,
  });
  const code = codeField(hasApp ? undefined : t('login.recoveryCode'));
  code.element.hidden = !hasApp;
  if (!hasApp) code.input.inputMode = 'text';
  if (me.passkeys) Object.assign(code.input, { required: false, placeholder: t('login.orPasskey') });
  return {
    fields: [...(hasPassword ? [password] : []), ...(me.factor ? [code] : [])],
    values: () => ({ password: hasPassword ? password.input.value : undefined, code: code.input.value.trim() }),
    /** @param {Refused} error */
    place(error) {
      if (hasPassword && (error.code === 'wrong' || error.code === 'password')) return password;
      return error.code === 'wrong' && code.input.value ? code : placeCode(error, code);
    },
  };
}
