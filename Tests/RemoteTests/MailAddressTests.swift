// MailAddressTests: the SMTP client accepts the addresses with which customers can sign up.

import Remote
import Testing

@Suite struct MailAddressTests {
  @Test func `an apostrophe is allowed only before the at sign`() {
    #expect(SMTPClient.isAddress("o'brien@example.com"))
    #expect(!SMTPClient.isAddress("brien@o'example.com"))
  }
}
