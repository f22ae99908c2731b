// LoginAccessTests: where passwords and cookies may be sent, and parsing the exchange's public URL.

import Gateway
import Support
import Testing
import Wire

@Suite struct LoginAccessTests {
  @Test(arguments: [
    ("https://castle.example", "https://castle.example"),
    (" HTTPS://Castle.Example:443/ ", "https://castle.example"),
    ("https://castle.example:8443", "https://castle.example:8443"),
    ("http://127.0.0.1:8081", "http://127.0.0.1:8081"), ("http://localhost:80", "http://localhost"),
    ("https://[2001:db8::1]", "https://[2001:db8::1]"),
  ])
  func `normalises a public URL to a browser origin`(text: String, origin: String) {
    #expect(PublicURL(text)?.origin == origin)
    #expect(PublicURL(text)?.isSecure == origin.hasPrefix("https"))
  }

  /// Stored identities contain this text, so it must never change.
  @Test(arguments: [
    (" HTTPS://ID.Example:443/ ", "https://id.example"),
    ("https://id.example:0443/Realms/A//", "https://id.example/Realms/A"),
    ("https://id.example:80/a/.well-known/openid-configuration", "https://id.example:80/a"),
    ("https://id_1.example./a%2fb/../c|d@e%", "https://id_1.example./a%2fb/../c|d@e%"),
    ("https://XN--brse-5qa.example", "https://xn--brse-5qa.example"),
    ("https://[2001:DB8:0::1]:8443", "https://[2001:db8:0::1]:8443"),
    ("http://LocalHost:80/a", "http://localhost/a"), ("http://[::1]:443", "http://[::1]:443"),
  ])
  func `an issuer has one spelling`(text: String, issuer: String) {
    #expect(ProviderURL(issuer: text)?.description == issuer)
  }

  @Test(arguments: [
    "", "castle.example", "ftp://castle.example", "https://", "https://a/shop", "https://a?b",
    "https://user@a", "https://a:0", "https://a b", "https://a#b", "https://::1", "https://a:x",
  ])
  func `rejects an invalid public URL`(text: String) { #expect(PublicURL(text) == nil) }

  @Test func `allows logins only over TLS or on loopback`() throws {
    let secure = try #require(PublicURL("https://castle.example"))
    let plain = try #require(PublicURL("http://castle.example"))
    let cases: [(listen: String, certificate: Bool, url: PublicURL?, access: LoginAccess)] = [
      ("127.0.0.1:8081", false, nil, .loopback), ("127.0.0.1:8081", true, nil, .secure),
      ("127.0.0.1:8081", false, secure, .secure), ("0.0.0.0:8081", false, nil, .refused),
      ("0.0.0.0:8081", false, plain, .refused), ("0.0.0.0:8081", false, secure, .secure),
      ("10.0.0.7:8081", true, nil, .secure), ("127.0.0.1:8081 0.0.0.0:443", false, nil, .refused),
    ]
    for (listen, certificate, url, access) in cases {
      let found = LoginAccess(
        listen: try listen.split(separator: " ").map { try #require(NodeAddress(String($0))) },
        hasCertificate: certificate, publicURL: url)
      #expect(found == access, "\(listen)")
      #expect(found.isAllowed == (access != .refused))
    }
  }
}
