// SMTPReplyTests: which replies of a mail server end the attempts to send an email.

import Testing

@testable import Remote

struct SMTPReplyTests {
  @Test(arguments: [
    "550 5.1.1 <sender@author.example>: Recipient address rejected: User unknown in relay recipient table",
    "501 5.1.3 Bad recipient address syntax", "556 5.1.10 The domain accepts no mail",
    "550-5.2.1 The account is disabled", "550 No such user",
  ]) func `an unknown recipient is permanent`(reply: String) {
    #expect(SMTPReply.isPermanent(reply, isToRecipient: true))
    #expect(!SMTPReply.isPermanent(reply, isToRecipient: false))
  }

  @Test(arguments: ["552 5.3.4 Message too big", "554 5.6.0 Malformed header"])
  func `an invalid message is permanent`(reply: String) {
    #expect(SMTPReply.isPermanent(reply, isToRecipient: false))
  }

  @Test(arguments: [
    "451 4.3.5 Server configuration problem", "450 4.1.1 Unverified address",
    "454 Throttling failure: Daily message quota exceeded", "530 5.7.0 Must issue STARTTLS first",
    "554 5.7.1 <a@b.example>: Relay access denied", "550 relay not permitted",
    "554 5.7.1 <a@b.example>: Recipient address rejected: Access denied",
    "550 5.1.1 <v@castle.example>: Sender address rejected: undeliverable",
    "550 Sender verify failed", "550 Relay denied", "550 Too many messages, try again later",
    "553 sorry, that domain isn't in my list of allowed rcpthosts (#5.7.1)",
    "550 SMTP AUTH is required", "550 5.4.5 Daily user sending limit exceeded",
    "554 Message rejected: Email address is not verified", "5", "",
  ]) func `a temporary reply, or one that may be about the client, is not`(reply: String) {
    #expect(!SMTPReply.isPermanent(reply, isToRecipient: true))
    #expect(!SMTPReply.isPermanent(reply, isToRecipient: false))
  }
}
