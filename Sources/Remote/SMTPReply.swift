// SMTPReply: decides whether a server has refused one message for good.
//
// A 5xx reply after RCPT or the message is often about the client instead: its login, its sender address, a permission
// to relay or its quota. It then affects every message until an operator acts, so only known replies count.
// Not here: the connection (SMTPTransfer), retries (Gateway's Outbox).

enum SMTPReply {
  /// Returns whether `reply` says that the recipient or the message can never be accepted. `isToRecipient` tells
  /// whether it answers RCPT.
  static func isPermanent(_ reply: String, isToRecipient: Bool) -> Bool {
    let words = reply.lowercased().split(separator: " ")
    guard let code = Int(reply.prefix(3)), code / 100 == 5 else { return false }
    // Servers check the sender late, and some then use a recipient's codes. A quoted address proves nothing.
    let text = words.filter { !$0.contains("@") }.joined(separator: " ")
    guard !aboutClient.contains(where: { text.contains($0) }) else { return false }
    let status = reply.dropFirst(4).prefix { $0 != " " }
    guard status.hasPrefix("5.") else {
      return isToRecipient && [501, 550, 551, 553].contains(code)
        && unknownRecipient.contains { text.contains($0) }
    }
    return aboutMessage.contains(status) || status.hasPrefix("5.6.")
      || isToRecipient && aboutRecipient.contains(status)
  }

  private static let aboutClient = [
    "sender", "relay access", "relaying", "relay not", "to relay", "auth", "client", "helo",
    "quota",
    "limit exceeded", "blocked",
  ]
  /// Without an enhanced status code, servers use the same reply codes for relaying and rate limits.
  private static let unknownRecipient = [
    "no such user", "no such recipient", "no such mailbox", "no mailbox here", "user unknown",
    "unknown user", "unknown recipient", "user not found", "mailbox not found",
  ]
  /// Enhanced status codes (RFC 3463 and 7505): a mailbox or domain that is unknown, malformed, moved or disabled.
  private static let aboutRecipient: [Substring] = [
    "5.1.1", "5.1.2", "5.1.3", "5.1.6", "5.1.10", "5.2.1",
  ]
  /// The message is too long.
  private static let aboutMessage: [Substring] = ["5.2.3", "5.3.4"]
}
