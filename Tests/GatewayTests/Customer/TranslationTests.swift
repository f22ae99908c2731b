// TranslationTests: the choice of a language, and translated and branded emails.
//
// Not here: the message files' keys (Tests/Web/unit), errors (ErrorIdentityTests),
// reading the operator's files (NodeTests).

import Schema
import Testing
import Wire

@testable import Gateway

@Suite struct TranslationTests {
  @Test(arguments: [
    ("", "", "en"), ("de-AT,de;q=0.9,en;q=0.8", "", "de"), ("fr, ES ; q=0.5, de;q=0.4", "", "es"),
    ("de;q=0", "", "en"), ("pt", "", "pt-BR"), ("de", "castle-language=es", "es"),
    ("de", "castle-language=xx", "de"),
    ("*;q=nan,;;,", "", "en"),
  ])
  func `the cookie wins over the browser's preferences`(
    accepted: String, cookie: String, expected: String
  ) {
    var headers = BrowserHeaders(cookies: [cookie])
    headers.languages = accepted
    #expect(Translations(offering: ["en", "de", "es", "pt-BR"]).language(for: headers) == expected)
  }

  @Test func `a missing message comes from the base language, and then from English`() {
    let own = [
      "en": ["a": "1", "b": "1", "c": "{x} {y}"], "pt": ["a": "2", "b": "2"], "pt-BR": ["a": "3"],
    ]
    let messages = Translations(own, offering: ["pt-BR"]).messages(in: "")
    #expect(
      ["a", "b", "c"].map { messages.text($0, ["x": "{y}", "y": "z"]) } == ["3", "2", "{y} z"])
  }

  @Test func `a customer gets emails in the language of the sign-up, until they choose another`()
    throws
  {
    let (customers, ada) = (try CustomerFixture(mails: true), TestBrowser())
    try customers.open(.open)
    ada.languages = "de-DE"
    customers.send("POST", "signup", #"{"name":"ada@example.com"}"#, by: ada)
    #expect(customers.venue.mails.last?.subject == "Castle: Konto eröffnen")
    let token = try customers.mailed("ada@example.com", "signup")
    customers.send(
      "POST", "signup/confirm", #"{"token":"\#(token)","password":"\#(CustomerFixture.password)"}"#,
      by: ada)
    #expect(field(customers.send("GET", "me", by: ada), "language") == "de")
    #expect(customers.send("PUT", "profile", #"{"language":"fr"}"#, by: ada).code == "input")
    #expect(customers.send("PUT", "profile", #"{"language":"ES_mx"}"#, by: ada).status == 200)
    customers.send("POST", "recover", #"{"name":"ada@example.com"}"#, by: ada)
    #expect(customers.venue.mails.last?.subject == "Castle: Restablece tu contraseña")
  }

  @Test func `a branded email keeps a customer's text as text, and a subject within its header`()
    throws
  {
    var composer = MailComposer(
      venue: "Börse <&>", site: CustomerFixture.site, vault: LoginSecretsTests.vault,
      translations: .builtIn)
    (composer.style.accent, composer.style.logoPath) = ("#7a1fa2", "/web/logo.png")
    var profile = Profile(login: "ada@example.com")
    profile.phishingWord = #"<a href="x">"#
    var mail = composer.password(
      profile, User(id: UserID(1), name: .none, state: .active, createdAt: 0), at: 0)
    let html = try #require(mail.html)
    #expect(
      html.contains("Börse &lt;&amp;&gt;") && html.contains("#7a1fa2")
        && html.contains("example/web/logo.png"))
    #expect(html.split(separator: "<a ").count == 2)
    mail.subject += "\r\nBcc: eve@example.com" + String(repeating: "é", count: 100)
    let lines = String(decoding: mail.message(from: "a@b.c", name: "n", at: 0), as: UTF8.self)
      .split(separator: "\r\n")
    #expect(lines.allSatisfy { !$0.hasPrefix("Bcc") && $0.count <= 78 && $0.allSatisfy(\.isASCII) })
  }
}
