// Letters: emails with links to sign up, reset a password or confirm an address.
//
// Invariants: links use the configured public URL, never a host from a request; tokens follow `#`,
// so they do not reach server logs.
// Not here: notifications (Notices), sending (Node).

import Schema

/// Composes emails. Safe to share.
public struct Letters: Sendable {
  /// The exchange's display name.
  public let venue: String
  /// The exchange's public URL.
  public let site: PublicURL
  let vault: Vault

  public init(venue: String, site: PublicURL, vault: Vault) {
    // The name appears in subject lines, so keep only printable ASCII.
    self.venue = String(venue.unicodeScalars.filter { (0x20..<0x7F).contains($0.value) })
    self.site = site
    self.vault = vault
  }

  func address(of link: Link) -> String {
    "\(site.origin)/#\(link.purpose.word)=\(link.token(vault))"
  }

  /// Returns the sign-up email for a new address.
  func signUp(_ name: LoginName, at time: Int64) -> Mail {
    let link = Link(.signUp, named: name, at: time)
    return letter(
      to: name.text, "Open your account", end: link.end,
      """
      Somebody, probably you, wants to open an account at \(venue) with this address.
      To go on, choose a password here within a day:

      \(address(of: link))

      If it was not you, do nothing: there is no account then.
      """)
  }

  /// Returns the sign-up email for an address that already has an account.
  func known(_ name: LoginName, at time: Int64) -> Mail {
    letter(
      to: name.text, "You have an account", end: time + Link.Purpose.signUp.life,
      """
      Somebody, probably you, wants to open an account at \(venue) with this address.
      There is one already. Log in, or ask for another password, here:

      \(site.origin)/

      If it was not you, do nothing: nothing has changed.
      """)
  }

  /// Returns the password reset email.
  public func password(_ profile: Profile, _ person: Person, at time: Int64) -> Mail {
    let link = Link(.password, for: person, at: time)
    return letter(
      to: profile.login, word: profile.phishingWord, "Choose another password", end: link.end,
      """
      Somebody, probably you, asked for another password at \(venue).
      Choose it here within half an hour. If you have a second factor, it asks for a code, too:

      \(address(of: link))

      If it was not you, do nothing: your password stays as it is.
      """)
  }

  /// Returns the email that confirms a new login address.
  func address(
    _ name: LoginName, _ person: Person, at time: Int64
  ) -> Mail {
    // Omit the anti-phishing word, because the address may belong to someone else.
    let link = Link(.address, for: person, named: name, at: time)
    return letter(
      to: name.text, "Confirm your address", end: link.end,
      """
      Somebody, probably you, wants to log in to \(venue) with this address from now on.
      Confirm it here within half an hour:

      \(address(of: link))

      If it was not you, do nothing.
      """)
  }

  /// Returns the email for a customer invited by an operator.
  public func invitation(_ profile: Profile, _ person: Person, at time: Int64) -> Mail {
    let link = Link(.invitation, for: person, at: time)
    return letter(
      to: profile.login, "Your account", end: link.end,
      """
      \(venue) has an account for you. Choose a password here within three days:

      \(address(of: link))
      """)
  }

  /// Returns a test email for checking delivery.
  public func test(_ name: LoginName, at time: Int64) -> Mail {
    letter(
      to: name.text, "A test", end: time + 600_000_000,
      "An operator of \(venue) has sent this to see whether mails arrive. They do.")
  }

  /// Composes an email. `word` is the recipient's anti-phishing word.
  func letter(
    to address: String, word: String = "", _ subject: String, record: UInt64? = nil, end: Int64,
    _ text: String
  ) -> Mail {
    Mail(
      to: address, subject: "\(venue): \(subject)",
      text: (word.isEmpty ? "" : "Your word against false mails: \(word)\n\n") + text,
      record: record, end: end)
  }
}
