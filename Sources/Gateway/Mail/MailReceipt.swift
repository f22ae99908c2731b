// MailReceipt: the result of sending an email, for a request that waits for it.

/// Reports whether the mail server accepted an email.
public struct MailReceipt: Sendable {
  /// Why the email was not accepted; `nil` if it was.
  public var failure: String?
  /// A configuration problem that did not prevent the email from being accepted.
  public var warning: String?

  public init(failure: String? = nil, warning: String? = nil) {
    self.failure = failure
    self.warning = warning
  }

  /// `failure` without email addresses and link tokens. A server's reply may quote the recipient or the message.
  public var redactedFailure: String? {
    failure?.split(separator: " ")
      .map { $0.contains("@") ? "<address>" : $0.contains("/#") ? "<link>" : String($0) }
      .joined(separator: " ")
  }
}
