// Mail: an email to one recipient, and its wire format (RFC 5322).
//
// Invariant: the only user input in the headers is the address, which `LoginName.isMailAddress` has
// validated. A subject cannot start another header.
// Not here: the contents (MailComposer), sending (Node).

import Schema
import Support
import Wire

/// An email.
public struct Mail: Hashable, Sendable {
  /// Decides an email's place in the queue.
  package enum Kind: Int, CaseIterable, Sendable {
    /// A report of an audit record, such as a security warning.
    case notification
    /// A requested link for an existing account. Most last only half an hour.
    case link
    case signUp
    /// One of many similar emails, which must not delay any other.
    case announcement
  }

  /// A group of one customer's notifications that is limited separately.
  enum Topic { case security, routine, summary }

  package var kind = Kind.link
  /// `nil` unless a summary may replace this email.
  var topic: Topic?
  /// Whether the email must be counted as lost, because its share of the quota is used up.
  package var exceedsQuota = false
  public var to: String
  /// The sender's display name; empty for none.
  public var senderName = ""
  public var subject: String
  public var text: String
  /// The HTML version of `text`, if there is one.
  public var html: String?
  /// The number of the audit record that this email reports; `nil` for an email that a user
  /// requested, and for a digest.
  public var record: UInt64?
  /// The name in the Message-ID of a digest: an email about a customer's orders or withheld notifications.
  package var digestName: String?
  /// The recipient of a notification.
  public var user = UserID.nobody
  /// The expiry, in microseconds since 1970.
  public var end: Int64

  /// Stands for a test of the connection to the mail server, which sends nothing.
  package static let probe = Mail(to: "", subject: "", text: "", end: 0)

  public init(to: String, subject: String, text: String, end: Int64) {
    self.to = to
    self.subject = subject
    self.text = text
    self.end = end
  }

  /// Returns the headers and body with CRLF line endings. `name` forms the Message-ID, so a resent
  /// email must reuse it.
  public func message(from sender: String, name: String, at time: Int64) -> [UInt8] {
    let domain = sender.split(separator: "@").last ?? "castle"
    var lines = [
      "From: \(mailbox(sender))", "To: \(to)", "Subject: \(Self.header(subject))",
      "Date: \(CivilTime.header(time).replacing("GMT", with: "+0000"))",
      "Message-ID: <\(name)@\(domain)>", "Auto-Submitted: auto-generated", "MIME-Version: 1.0",
    ]
    if let html {
      // The hash keeps the boundary out of the text.
      let boundary = "=_" + Hex.encode(SHA256.of(text.utf8).prefix(12))
      lines += [
        "Content-Type: multipart/alternative; boundary=\"\(boundary)\"", "", "--\(boundary)",
      ]
      lines += Self.part(text, type: "plain") + ["--\(boundary)"]
      lines += Self.part(html, type: "html") + ["--\(boundary)--"]
    } else {
      lines += Self.part(text, type: "plain")
    }
    return Array((lines.joined(separator: "\r\n") + "\r\n").utf8)
  }

  /// Returns the sender's address with its display name (RFC 5322, 3.4).
  private func mailbox(_ address: String) -> String {
    guard !senderName.isEmpty else { return address }
    let encoded = Self.header(senderName)
    // Encoded words must not be quoted.
    guard encoded == senderName else { return "\(encoded)\r\n <\(address)>" }
    let escaped = senderName.replacing("\\", with: "\\\\").replacing("\"", with: "\\\"")
    return "\"\(escaped)\" <\(address)>"
  }

  /// Returns the content headers and the lines of one body.
  private static func part(_ text: String, type: String) -> [String] {
    let head = "Content-Type: text/\(type); charset=utf-8"
    let lines = text.split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
    if lines.allSatisfy({ isPlain($0) && $0.utf8.count <= lineMax }) {
      return [head, "Content-Transfer-Encoding: 7bit", ""] + lines
    }
    let code = Array(Base64.encode(Array(text.utf8)).utf8)
    return [head, "Content-Transfer-Encoding: base64", ""]
      + stride(from: 0, to: code.count, by: codePerLine).map {
        String(decoding: code[$0..<min($0 + codePerLine, code.count)], as: UTF8.self)
      }
  }

  /// Returns a header's value, as encoded words (RFC 2047) unless it is plain ASCII.
  private static func header(_ text: String) -> String {
    guard !isPlain(text) || text.contains("=?") || text.utf8.count > 200 else { return text }
    var words: [[UInt8]] = [[]]
    for scalar in text.unicodeScalars {
      let bytes = scalar.properties.generalCategory == .control ? [0x20] : Array(scalar.utf8)
      if words[words.count - 1].count + bytes.count > bytesPerWord { words.append([]) }
      words[words.count - 1] += bytes
    }
    return words.map { "=?utf-8?B?\(Base64.encode($0))?=" }.joined(separator: "\r\n ")
  }

  private static func isPlain(_ text: String) -> Bool {
    text.utf8.allSatisfy { (0x20..<0x7F).contains($0) }
  }

  /// The longest line (RFC 5322, 2.1.1).
  private static let lineMax = 998
  /// The longest line of Base64 (RFC 2045, 6.8).
  private static let codePerLine = 76
  /// The bytes of an encoded word that keep the first line of a subject within 76 characters.
  private static let bytesPerWord = 39
}
