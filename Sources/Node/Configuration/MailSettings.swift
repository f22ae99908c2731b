// The validated settings of the mail server.
//
// Invariant: mail to another machine uses TLS with a verified certificate, because it contains login links.
// Not here: sending (MailThread).

import Gateway
import Remote
import Support
import Wire

/// The mail server and the sender's address.
struct MailSettings {
  var server: SMTPServer
  /// The sender's email address.
  var sender: String
  /// The display name that replaces the exchange's name, if `--mail-from` has one.
  var senderName: String?
  /// The number of emails that the provider accepts in 24 hours.
  var quota = MailQuota.standard

  /// Parses the mail settings. Returns `nil` if `--mail-url` is not set.
  init?(_ sources: SettingSources, _ publicURL: PublicURL?) throws(SettingError) {
    guard let value = sources[.mailURL] else {
      try sources.reject(
        [.mailFrom, .mailUser, .mailPasswordFile, .mailCAFile, .mailHeloName, .mailQuota],
        without: .mailURL)
      return nil
    }
    let text = PlainText.trimmed(value.text).lowercased()
    let scheme = ["smtp://", "smtps://"].first { text.hasPrefix($0) }
    var authority = text.dropFirst(scheme?.count ?? 0)
    if authority.last == "/" { authority = authority.dropLast() }
    guard let scheme, let address = NodeAddress(String(authority)), address.port > 0,
      address.host.utf8.allSatisfy({ !"/?#@\\\"<>'%".utf8.contains($0) })
    else {
      throw value.invalid(
        "'\(value.text)' is not an SMTP URL such as smtp://host:587")
    }
    guard let from = sources[.mailFrom] else {
      throw value.needs(.mailFrom, ", the sender address")
    }
    let mailbox = Self.mailbox(from.text)
    (senderName, sender) = (mailbox.0, SMTPClient.withASCIIDomain(mailbox.1))
    guard MailAddress.isValid(sender) else {
      throw from.invalid("'\(from.text)' is not an email address")
    }
    guard let publicURL else {
      throw value.needs(.publicURL, " for the links in emails")
    }
    let certificates = try sources[.mailCAFile]?.caFile(of: "mail").pem
    // A local relay usually has no certificate, or a self-signed one.
    let isLocalRelay = scheme == "smtp://" && address.isLoopback && certificates == nil
    server = SMTPServer(
      url: scheme + address.description, security: isLocalRelay ? .opportunistic : .verified,
      heloName: try Self.heloName(sources, publicURL, sender: sender))
    server.trustedCertificates = certificates
    server.login = try Self.login(sources)
    quota = try sources.number(.mailQuota, MailQuota.range) ?? quota
  }

  /// Splits `Name <address>` or a plain address.
  private static func mailbox(_ typed: String) -> (name: String?, address: String) {
    let text = PlainText.trimmed(typed)
    guard let parts = text.wholeMatch(of: #/(?:"([^"\r\n]*)"|([^<>\r\n]*?))\s*<([^<>]*)>/#)?.output
    else {
      return (nil, text)
    }
    let name = String(parts.1 ?? parts.2 ?? "")
    return (name.isEmpty ? nil : name, PlainText.trimmed(parts.3))
  }

  /// Servers commonly require a fully qualified name that resolves, which the machine's own name often is not.
  private static func heloName(
    _ sources: SettingSources, _ publicURL: PublicURL, sender: String
  ) throws(SettingError) -> String {
    if let value = sources[.mailHeloName] {
      let name = PlainText.trimmed(value.text)
      guard SMTPClient.isHeloName(name) else {
        throw value.invalid(
          "'\(value.text)' is not a host name such as node1.castle.example")
      }
      return name
    }
    let host = publicURL.origin.drop { $0 != "/" }.dropFirst(2).prefix { $0 != ":" }
    let isDomain = host.contains(".") && host.last?.isLetter == true
    if isDomain, SMTPClient.isHeloName(String(host)) { return String(host) }
    return String(sender.drop { $0 != "@" }.dropFirst())
  }

  private static func login(
    _ sources: SettingSources
  ) throws(SettingError) -> (user: String, password: String)? {
    switch (sources[.mailUser], sources[.mailPasswordFile]) {
    case (nil, nil): return nil
    case (let user?, let file?):
      let text = try file.reading { path throws(SettingError) in
        try SmallFile.readPrivateText(path, what: "mail password file")
      }
      guard let password = text.lines.first.map({ PlainText.trimmed($0) }), !password.isEmpty else {
        throw SettingError("the mail password file \(file.text) is empty", in: file.name)
      }
      return (PlainText.trimmed(user.text), password)
    case (let user?, nil): throw user.needs(.mailPasswordFile)
    case (nil, let file?): throw file.needs(.mailUser)
    }
  }
}
