// MailHandlers: the admin route that tests email delivery.
//
// Not here: email templates (CustomerAPI), the SMTP client (Remote).

import Gateway
import Schema

/// The routes for testing email delivery.
struct MailHandlers: AdminHandlers {
  let context: AdminContext

  /// Sends a test email to `{address}`. Returns `{address, warning?}` once the mail server accepts
  /// it.
  func testMail() throws(AdminRequestError) -> Action {
    let composer = try context.requireAuthenticator().composer
    let address = try context.readBody { fields throws(AdminFailure) in try fields.text("address") }
    guard let composer else {
      throw .failure(AdminFailure(409, "this node has no mail server: start it with --mail-url"))
    }
    guard let name = LoginName(address), name.isMailAddress else {
      throw .failure(AdminFailure(400, "address must be an email address"))
    }
    return .mail(composer.test(name, at: context.time), isAwaited: true) { receipt in
      if let reason = receipt.failure {
        return .respond(
          AdminResponse.error(AdminFailure(502, "the email was not accepted: \(reason)")))
      }
      return .respond(
        .json { w in
          w.object { w in
            w.field("address", name.text)
            if let warning = receipt.warning { w.field("warning", warning) }
          }
        })
    }
  }
}
