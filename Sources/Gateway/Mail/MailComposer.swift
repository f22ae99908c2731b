// MailComposer: emails with links to sign up, reset a password or confirm an address.
//
// Invariants: links use the configured public URL, never a host from a request; tokens follow `#`,
// so they do not reach server logs.
// Not here: notifications (MailComposer+Notifications), sending (Node).

import Schema

/// Composes emails. Safe to share.
public struct MailComposer: Sendable {
  /// The exchange's display name.
  public let venue: String
  /// The exchange's public URL.
  public let site: PublicURL
  let vault: Vault
  let networkNames: NetworkNames

  public init(
    venue: String, site: PublicURL, vault: Vault, networkNames: NetworkNames = NetworkNames()
  ) {
    // The name appears in subject lines, so keep only printable ASCII.
    self.venue = String(venue.unicodeScalars.filter { (0x20..<0x7F).contains($0.value) })
    self.site = site
    self.vault = vault
    self.networkNames = networkNames
  }

  public func address(of link: Link) -> String {
    "\(site.origin)/#\(link.purpose.word)=\(link.token(vault))"
  }

  /// Returns the sign-up email for a new address.
  public func signUp(_ name: LoginName, at time: Int64) -> Mail {
    let link = Link(.signUp, named: name, at: time)
    return compose(
      to: name.text, "Open your account", end: link.end,
      """
      We received a request to open an account at \(venue) with this email address.
      To continue, choose a password within 24 hours:

      \(address(of: link))

      If you did not request this, ignore this email. No account will be opened.
      """)
  }

  /// Returns the sign-up email for an address that already has an account.
  public func known(_ name: LoginName, at time: Int64) -> Mail {
    compose(
      to: name.text, "You already have an account", end: time + Link.Purpose.signUp.life,
      """
      We received a request to open an account at \(venue) with this email address.
      You already have an account. Log in or reset your password here:

      \(site.origin)/

      If you did not request this, ignore this email. Nothing has changed.
      """)
  }

  /// Returns the password reset email.
  public func password(_ profile: Profile, _ user: User, at time: Int64) -> Mail {
    let link = Link(.password, for: user, at: time)
    return compose(
      to: profile.login, word: profile.phishingWord, "Reset your password", end: link.end,
      """
      We received a request to reset your password at \(venue).
      Use this link within 30 minutes. With two-factor authentication, you also need a code:

      \(address(of: link))

      If you did not request this, ignore this email. Your password will not change.
      """)
  }

  /// Returns the email that confirms a new login address.
  public func address(
    _ name: LoginName, _ user: User, at time: Int64
  ) -> Mail {
    // Omit the anti-phishing word, because the address may belong to someone else.
    let link = Link(.address, for: user, named: name, at: time)
    return compose(
      to: name.text, "Confirm your email address", end: link.end,
      """
      We received a request to use this email address to log in to \(venue).
      Confirm it within 30 minutes:

      \(address(of: link))

      If you did not request this, ignore this email.
      """)
  }

  /// Returns the email for a customer invited by an operator.
  public func invitation(_ profile: Profile, _ user: User, at time: Int64) -> Mail {
    let link = Link(.invitation, for: user, at: time)
    return compose(
      to: profile.login, "Set up your account", end: link.end,
      """
      You have been invited to \(venue). Choose a password within three days:

      \(address(of: link))
      """)
  }

  /// Returns a test email for checking delivery.
  public func test(_ name: LoginName, at time: Int64) -> Mail {
    compose(
      to: name.text, "Test email", end: time + 600_000_000,
      "An operator of \(venue) sent this message to test email delivery.")
  }

  /// Composes an email. `word` is the recipient's anti-phishing word.
  func compose(
    to address: String, word: String = "", _ subject: String, record: UInt64? = nil, end: Int64,
    _ text: String
  ) -> Mail {
    Mail(
      to: address, subject: "\(venue): \(subject)",
      text: (word.isEmpty ? "" : "Your anti-phishing word: \(word)\n\n") + text,
      record: record, end: end)
  }
}
