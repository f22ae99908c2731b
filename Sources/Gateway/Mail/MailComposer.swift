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
  let translations: Translations
  public var style = MailStyle()
  /// The quota that the callers count their emails against. Copies of the composer share it.
  package var quota = MailQuota()

  public init(
    venue: String, site: PublicURL, vault: Vault, translations: Translations,
    networkNames: NetworkNames = NetworkNames()
  ) {
    self.venue = venue
    self.site = site
    self.vault = vault
    self.translations = translations
    self.networkNames = networkNames
  }

  public func address(of link: Link) -> String {
    "\(site.origin)/#\(link.purpose.word)=\(link.token(vault))"
  }

  /// Returns the sign-up email for a new address.
  public func signUp(_ name: LoginName, in language: String, at time: Int64) -> Mail {
    let link = Link(.signUp, named: name, at: time)
    var mail = request("mail.signUp", to: Profile(login: name.text, language: language), link)
    mail.kind = .signUp
    return mail
  }

  /// Returns the sign-up email for an address that already has an account.
  public func known(_ name: LoginName, in language: String, at time: Int64) -> Mail {
    var mail = request(
      "mail.known", to: Profile(login: name.text, language: language), "\(site.origin)/",
      end: time + Link.Purpose.signUp.life)
    mail.kind = .signUp
    return mail
  }

  /// Returns the email with a link for choosing a password.
  public func password(
    _ profile: Profile, _ user: User, _ purpose: Link.Purpose = .password, at time: Int64
  ) -> Mail {
    request("mail.password", to: profile, Link(purpose, for: user, at: time))
  }

  /// Returns the email that confirms a new login address.
  public func address(_ name: LoginName, _ user: User, in language: String, at time: Int64) -> Mail
  {
    // Omit the anti-phishing word, because the address may belong to someone else.
    let link = Link(.address, for: user, named: name, at: time)
    return request("mail.address", to: Profile(login: name.text, language: language), link)
  }

  /// Returns the email for a customer invited by an operator.
  public func invitation(_ profile: Profile, _ user: User, at time: Int64) -> Mail {
    request("mail.invitation", to: profile, Link(.invitation, for: user, at: time))
  }

  /// Returns a test email for checking delivery.
  public func test(_ name: LoginName, at time: Int64) -> Mail {
    compose(
      to: Profile(login: name.text, language: Translations.english), "Test email",
      [.text("An operator of \(venue) sent this message to test email delivery.")],
      end: time + 600_000_000)
  }

  private func request(_ key: String, to profile: Profile, _ link: Link) -> Mail {
    request(key, to: profile, address(of: link), end: link.end)
  }

  /// Composes the email whose messages start with `key`, around one link.
  private func request(_ key: String, to profile: Profile, _ link: String, end: Int64) -> Mail {
    let messages = translations.messages(in: profile.language)
    let (text, ignore) = (
      messages.text(key + ".text", ["name": venue]), messages.text(key + ".ignore")
    )
    return compose(
      to: profile, messages.text(key + ".subject"), [.text(text), .link(link), .text(ignore)],
      end: end)
  }

  /// Adds the anti-phishing word, the footer and the branding.
  func compose(to profile: Profile, _ subject: String, _ body: [MailParagraph], end: Int64) -> Mail
  {
    let messages = translations.messages(in: profile.language)
    var all = body
    if !profile.phishingWord.isEmpty {
      all.insert(.text(messages.text("mail.word", ["word": profile.phishingWord])), at: 0)
    }
    if let url = style.supportURL { all.append(.text(messages.text("mail.support", ["url": url]))) }
    var mail = Mail(
      to: profile.login, subject: "\(venue): \(subject)",
      text: all.map(\.plain).joined(separator: "\n\n"), end: end)
    mail.senderName = venue
    mail.html = style.html(
      all, venue: venue, site: site, language: translations.offered(profile.language))
    return mail
  }
}
