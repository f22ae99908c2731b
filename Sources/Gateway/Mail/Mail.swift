// Mail: an email to one recipient, and its wire format (RFC 5322).
//
// Invariant: the only user input in the headers is the address, which `LoginName.isMailAddress` has
// validated.
// Not here: the contents (MailComposer), sending (Node).

import Schema
import Support
import Wire

/// A plain-text email.
public struct Mail: Hashable, Sendable {
  public var to: String
  /// The subject line: ASCII, without line breaks.
  public var subject: String
  public var text: String
  /// The number of the audit record that this email reports; `nil` for an email that a user
  /// requested.
  public var record: UInt64?
  /// The recipient of a notification.
  public var user = UserID.nobody
  /// The expiry, in microseconds since 1970.
  public var end: Int64

  public init(to: String, subject: String, text: String, record: UInt64? = nil, end: Int64) {
    self.to = to
    self.subject = subject
    self.text = text
    self.record = record
    self.end = end
  }

  /// Returns the headers and body with CRLF line endings. `name` forms the Message-ID, so a resent
  /// email must reuse it.
  public func message(from sender: String, name: String, at time: Int64) -> [UInt8] {
    let domain = sender.split(separator: "@").last ?? "castle"
    var lines = [
      "From: \(sender)", "To: \(to)", "Subject: \(subject)",
      "Date: \(CivilTime.header(time).replacing("GMT", with: "+0000"))",
      "Message-ID: <\(name)@\(domain)>", "Auto-Submitted: auto-generated", "MIME-Version: 1.0",
      "Content-Type: text/plain; charset=utf-8",
    ]
    if text.utf8.allSatisfy({ $0 < 0x80 }) {
      lines += ["Content-Transfer-Encoding: 7bit", ""]
      lines += text.split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
    } else {
      lines += ["Content-Transfer-Encoding: base64", ""]
      let code = Array(Base64.encode(Array(text.utf8)).utf8)
      lines += stride(from: 0, to: code.count, by: Self.codePerLine).map {
        String(decoding: code[$0..<min($0 + Self.codePerLine, code.count)], as: UTF8.self)
      }
    }
    return Array((lines.joined(separator: "\r\n") + "\r\n").utf8)
  }

  /// The longest line of Base64 (RFC 2045, 6.8).
  private static let codePerLine = 76
}
