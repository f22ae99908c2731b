// SMTPClient: submits email to an SMTP server with libcurl.
//
// Not here: the text of a message (Gateway's Mail), retries (Gateway's Outbox).

import CCurl
import Support
import Synchronization

/// An SMTP server and how to connect to it.
public struct SMTPServer: Sendable {
  /// The use of TLS.
  public enum Security: Sendable {
    /// TLS with a verified certificate is required.
    case verified
    /// STARTTLS is used if it works, with any certificate. Only for a server on this machine.
    case opportunistic
  }

  /// `smtp://host:port` or `smtps://host:port`.
  public var url: String
  public var security: Security
  /// The argument of EHLO: a host name, or an address literal in brackets.
  public var heloName: String
  /// PEM certificates that replace the system's trusted CAs.
  public var trustedCertificates: [UInt8]?
  public var login: (user: String, password: String)?

  public init(url: String, security: Security, heloName: String) {
    self.url = url
    self.security = security
    self.heloName = heloName
  }
}

/// The result of submitting one message.
public enum SMTPResult: Sendable {
  /// The server accepted the message. `warning` is set if the configured login was not used.
  case accepted(warning: String?)
  /// The server will never accept this message.
  case rejected(String)
  /// The server did not accept this message now, but may accept others.
  case deferred(String)
  /// No message can be sent at present.
  case unavailable(String)
}

/// Sends each message over a new connection.
public final class SMTPClient: Sendable {
  private let server: SMTPServer
  private let cancelled = Atomic(false)

  public init(_ server: SMTPServer) { self.server = server }

  var isCancelled: Bool { cancelled.load(ordering: .relaxed) }

  /// Aborts the current and all later submissions. Can be called from any thread.
  public func cancel() { cancelled.store(true, ordering: .relaxed) }

  /// Returns the address with an international domain in its ASCII form, which every server accepts.
  public static func withASCIIDomain(_ address: String) -> String {
    let parts = address.unicodeScalars.split(separator: "@")
    guard parts.count == 2, !parts[1].allSatisfy(\.isASCII),
      let host = castle_curl_ascii_host(String(parts[1]))
    else { return address }
    defer { curl_free(host) }
    return String(parts[0]) + "@" + String(cString: host)
  }

  /// Returns whether `text` is a host name or an address literal such as `[192.0.2.1]`.
  public static func isHeloName(_ text: String) -> Bool {
    let isLiteral = text.hasPrefix("[") && text.hasSuffix("]")
    let name = (isLiteral ? text.dropFirst().dropLast() : text[...]).utf8
    let marks = (isLiteral ? ".:" : ".-").utf8
    return (1...253).contains(name.count)
      && name.allSatisfy {
        (0x30...0x39).contains($0) || (0x61...0x7A).contains($0 | 0x20) || marks.contains($0)
      }
  }

  /// Submits `message`, which has its headers and CRLF line endings. Blocks for up to a minute per connection.
  public func send(_ message: [UInt8], from sender: String, to recipient: String) -> SMTPResult {
    guard MailAddress.isValid(sender), MailAddress.isValid(recipient) else {
      return .rejected("the sender or recipient is not an email address")
    }
    return submit(message, from: sender, to: recipient)
  }

  /// Connects and logs in without sending a message. Returns the reason if that fails.
  package func probe() -> String? {
    switch submit([], from: "", to: "") {
    case .accepted: nil
    case .rejected(let reason), .deferred(let reason), .unavailable(let reason): reason
    }
  }

  private func submit(_ message: [UInt8], from sender: String, to recipient: String) -> SMTPResult {
    func attempt(usesTLS: Bool) -> SMTPTransfer {
      let transfer = SMTPTransfer(message, server: server, client: self)
      transfer.perform(from: sender, to: recipient, usesTLS: usesTLS)
      return transfer
    }
    let first = attempt(usesTLS: true)
    // A local relay may advertise STARTTLS without a usable certificate.
    guard server.security == .opportunistic, first.failedAtTLS else { return first.result }
    return attempt(usesTLS: false).result
  }
}
