// banner: the words of the banners about an account or a session. They are loaded with views/banner.

export const bannerWords = {
  name: 'Account status',
  pending: 'Your account is awaiting approval. You can deposit, trade and withdraw once the exchange has approved it.',
  support: 'Contact support',
  approved: 'Your account is approved',
  approvedText: 'You can now deposit and trade.',
  person: 'Your session has expired. Your orders remain open, and your input is kept.',
  key: 'Your API key is no longer valid. Your orders remain open, and your input is kept.',
  logIn: 'Log in again',
};
