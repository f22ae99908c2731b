// MailAddressTests: the addresses with which customers can sign up, and their form on the wire.

import Remote
import Support
import Testing

@Suite struct MailAddressTests {
  @Test(arguments: [
    "o'brien@example.com", "r&d@example.com", "a=b/c@example.com", "!#$%*+?^_`{|}~@example.com",
    "jürgen@example.com", "ada@müller.example", "用户@例子.example",
  ])
  func `an ordinary address is valid`(address: String) { #expect(MailAddress.isValid(address)) }

  @Test(arguments: [
    "brien@o'example.com", "a,b@example.com", "<a>@example.com", "a(b)@example.com",
    "a@b@example.com", "@example.com",
    "a@", "a\r\nb@example.com", "a\u{85}b@example.com", "a\u{202E}b@example.com",
    "a\u{3164}b@example.com",
    "=?utf-8?q?a=40b?=@example.com", "a@\u{301}@example.com",
  ])
  func `text that a server could read as another address is invalid`(address: String) {
    #expect(!MailAddress.isValid(address))
  }

  @Test func `an international domain is sent in ASCII`() {
    #expect(SMTPClient.withASCIIDomain("jürgen@müller.example") == "jürgen@xn--mller-kva.example")
    #expect(SMTPClient.withASCIIDomain("Ada@Example.com") == "Ada@Example.com")
  }
}
