// openid: the strings for logging in through the exchange's OpenID Connect provider.
// Not here: the exchange's error messages, which the page shows as they arrive.

export const openid = {
  provider: 'Sign-in provider',
  failed: 'Sign-in was not completed',
  cancelled: /** @param {string} name */ (name) => `The sign-in at ${name} was cancelled or not allowed.`,
  error: /** @param {string} name @param {string} code */ (name, code) =>
    `${name} could not sign you in (${code}). Try again, or contact support.`,
  verifying: 'Verifying your sign-in…',
  codeText: 'Enter the code from your authenticator app, or a recovery code.',
  signUpText: /** @param {string} email */ (email) =>
    `Create an account for ${email}? If you already have one, log in to it and link the provider in Settings instead.`,
  approval: 'The exchange must approve the account before you can trade.',
  create: 'Create account',
  link: 'Link',
  linkTitle: /** @param {string} name */ (name) => `Link ${name}`,
  linkText: /** @param {string} email */ (email) =>
    `${email || 'This identity'} will be able to log in to your account.`,
  unlink: 'Unlink',
  unlinkTitle: /** @param {string} name */ (name) => `Unlink ${name}`,
  unlinkText: 'You will log in with your password.',
  effects: 'Other devices will be logged out, and withdrawals will be suspended for 24 hours.',
  linked: 'Linked',
  notLinked: 'Not linked',
  onlyLogin: 'Your account has no password. Security changes need a login within the last 5 minutes.',
  again: 'Log in again',
};
