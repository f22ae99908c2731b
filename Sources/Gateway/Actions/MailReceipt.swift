// The result of a mail that a request waits for.

/// Reports whether the mail server accepted a mail.
public struct MailReceipt: Sendable {
  /// Why the mail was not accepted; `nil` if it was.
  public var failure: String?
  /// A configuration problem that did not prevent the mail from being accepted.
  public var warning: String?

  public init(failure: String? = nil, warning: String? = nil) {
    self.failure = failure
    self.warning = warning
  }

  /// `failure` without e-mail addresses and link tokens. A server's reply may quote the recipient or the message.
  public var redactedFailure: String? {
    failure?.split(separator: " ")
      .map { $0.contains("@") ? "<address>" : $0.contains("/#") ? "<link>" : String($0) }
      .joined(separator: " ")
  }
}
