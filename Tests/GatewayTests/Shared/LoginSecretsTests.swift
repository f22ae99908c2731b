// LoginSecretsTests: unit tests of passwords, codes, links, tokens and cookies.

import Schema
import Support
import Testing
import Wire

@testable import CustomerAPI
@testable import Gateway

@Suite struct LoginSecretsTests {
  static let old = [Array("a cluster secret of the tests".utf8)]
  static let new = [Array("a newer secret of the tests".utf8)]
  static let secrets = ClusterSecrets(old, genesisHash: [1, 2, 3])
  static let vault = Vault(secrets)
  /// A vault during cluster secret rotation, which knows both the old and the new secret.
  static let renewed = Vault(
    ClusterSecrets(old, next: new, genesisHash: [1, 2, 3]) {
      ClusterSecrets(new, genesisHash: [1, 2, 3]).wanted
    })
  static let stranger = Vault(
    ClusterSecrets([Array("another cluster".utf8)], genesisHash: [1, 2, 3]))
  static let now: Int64 = 1_795_252_320_000_000

  static func user(version: UInt32 = 1) -> User {
    var user = User(
      id: UserID(7), name: .none, state: .active, createdAt: 0)
    user.version = version
    return user
  }

  // MARK: Codes

  @Test(arguments: [
    (59, 287_082), (1_111_111_109, 81_804), (1_111_111_111, 50_471), (1_234_567_890, 5_924),
    (2_000_000_000, 279_037), (20_000_000_000, 353_130),
  ])
  func `codes match the vectors of RFC 6238`(seconds: Int64, code: UInt32) {
    let factor = TOTP(secret: Array("12345678901234567890".utf8))
    #expect(factor.code(of: seconds / 30) == code)
    #expect(factor.step(of: code, at: seconds * 1_000_000) == seconds / 30)
  }

  @Test func `accepts a code 30 seconds before and after its time`() {
    let factor = TOTP.generate()
    let step = Self.now / 30_000_000
    for (distance, counts) in [(-2, false), (-1, true), (0, true), (1, true), (2, false)] {
      let code = factor.code(of: step + Int64(distance))
      #expect((factor.step(of: code, at: Self.now) == step + Int64(distance)) == counts)
    }
  }

  @Test(arguments: ["123456", " 123 456 ", "123-456", "１２３４５６", "123\u{00A0}456\n", "١٢٣٤٥٦"])
  func `accepts codes in the forms that users type`(typed: String) {
    #expect(LoginCode(typed) == .digits(123_456))
  }

  @Test(arguments: ["", "12345", "1234567", "12345a", "abcd-efgh", "１２３４５"])
  func `rejects malformed codes`(typed: String) { #expect(LoginCode(typed) == nil) }

  @Test func `finds the index of each recovery code, however it is typed`() throws {
    let codes = RecoveryCodes.generate()
    #expect(codes.texts.count == 8 && Set(codes.texts).count == 8)
    for (place, text) in codes.texts.enumerated() {
      #expect(text.count == 29)
      let plain = text.replacing("-", with: "")
      for typed in [text, plain.lowercased(), " \(text) ", plain.replacing("O", with: "0")] {
        guard case .recovery(let code) = LoginCode(typed) else {
          Issue.record("\(typed) is no code")
          continue
        }
        #expect(RecoveryCodes.index(of: code, in: codes.hashes) == UInt8(place))
      }
    }
  }

  // MARK: Passwords

  @Test func `unknown devices get 25 wrong passwords a second, after a burst`() {
    let slots = LoginConcurrencyLimit()
    let counts = [0, 1_000_000].map { (time: Int64) in
      (0..<2_000).count { _ in
        guard slots.admitsStranger(at: time) else { return false }
        slots.noteFailure(at: time)
        return true
      }
    }
    #expect(counts == [1_000, 25])
  }

  @Test func `only the correct password matches its verifier`() throws {
    let slots = LoginConcurrencyLimit()
    let place = try #require(slots.take(isKnown: false))
    let job = PasswordJob.fresh("correct horse, 7 batteries", place)
    let verifier = PasswordVerifier(job, hash: try #require(job.run()), Self.vault)
    let stored = try #require(PasswordVerifier(stored: verifier.stored))
    #expect(stored == verifier)
    #expect(verifier.stored.count <= UserSecrets.verifierMax)
    func hash(_ password: String, _ verifier: PasswordVerifier) throws -> PasswordHash {
      try #require(PasswordJob(password, against: verifier, place).run())
    }
    let right = try hash("correct horse, 7 batteries", stored)
    #expect(stored.matches(right, Self.vault))
    #expect(stored.matches(right, Self.renewed))
    #expect(!stored.matches(right, Self.stranger))
    #expect(try !stored.matches(hash("correct horse, 7 Batteries", stored), Self.vault))
    #expect(try !PasswordVerifier.placeholder.matches(hash("", .placeholder), Self.vault))
    #expect(PasswordVerifier(stored: []) == nil)
  }

  @Test func `reserves half of the login slots for known devices`() {
    let slots = LoginConcurrencyLimit()
    var held = (0..<100).compactMap { _ in slots.take(isKnown: false) }
    #expect(held.count == 32)
    held += (0..<100).compactMap { _ in slots.take(isKnown: true) }
    #expect(held.count == 64)
    held.removeAll()
    #expect(slots.take(isKnown: false) != nil)
  }

  @Test(arguments: [
    ("short", "12 characters"), ("aaaaaaaaaaaaaaaa", "different"), ("1qaz2wsx3edc", "too common"),
    ("QWERTYuiop123", "too common"), ("Ada.Lovelace-1815", "your name"),
    (String(repeating: "abcdefgh", count: 40), "256 bytes"), ("Password123!", "common word"),
    ("P@ssw0rd2026!", "common word"), ("2026Sunshine!!", "common word"),
    ("Welcome1Welcome1", "common word"), ("dragondragon7", "common word"),
    ("$unshine123456789", "common word"), ("123456789012!", "pattern"),
    ("Bitcoin#2026", "common word"),
  ])
  func `rejects weak passwords with a reason`(password: String, reason: String) throws {
    let name = try #require(LoginName("ada.lovelace@example.com"))
    let violation = try #require(PasswordRules.violation(to: password, of: name))
    #expect(InputError.password(violation).details.text.contains(reason), "\(violation)")
  }

  @Test(arguments: [
    "correct horse, 7 batteries", "пароль из слов", "  blanks count  ", "日本語のパスワードです。",
    "dragon#8274019365", "830572946158", "Tr0ub4dor&3xyz", "my password is long",
  ])
  func `accepts long passwords`(password: String) throws {
    let name = try #require(LoginName("ada@example.com"))
    #expect(PasswordRules.violation(to: password, of: name) == nil)
  }

  // MARK: Names

  @Test func `normalises login names and rejects malformed ones`() throws {
    let name = try #require(LoginName("ada@example.com"))
    #expect(LoginName(" Ada@Example.COM\n") == name)
    #expect(name.isMailAddress)
    #expect(Self.vault.hash(of: name) != Self.stranger.hash(of: name))
    for typed in ["", "  ", "a b", "a\u{0}b", "a\nb", String(repeating: "a", count: 255)] {
      #expect(LoginName(typed) == nil)
    }
    for typed in ["ann", "a@b@c", "a@", "@b", "a\r\nbcc:x@y", "a;b@example.com", "a,b@c"] {
      #expect(LoginName(typed)?.isMailAddress != true)
    }
  }

  // MARK: Links

  @Test func `a link is valid until it expires or the credentials change`() throws {
    let user = Self.user()
    let token = Link(.password, for: user, at: Self.now).token(Self.vault)
    let link = try #require(
      Link(" https://castle.example/#password=\(token)\n", Self.vault, at: Self.now))
    #expect(link.purpose == .password && link.isValid(for: user))
    #expect(!link.isValid(for: Self.user(version: 2)))
    #expect(Link(token, Self.vault, at: Self.now + Link.Purpose.password.life) == nil)
    #expect(Link(token, Self.renewed, at: Self.now) != nil)
    #expect(Link(token, Self.stranger, at: Self.now) == nil)
    for index in token.indices {
      var changed = token
      changed.replaceSubrange(index...index, with: token[index] == "A" ? "B" : "A")
      #expect(Link(changed, Self.vault, at: Self.now) == nil)
    }
  }

  // MARK: Encryption

  @Test func `personal data decrypts only with that user's key`() throws {
    let (seal, key) = PersonalDataCipher.generate(Self.vault)
    var profile = Profile(login: "ada@example.com")
    profile.name = "Ada \"the first\""
    let again = try #require(PersonalDataCipher(UserSecrets(key: key), Self.vault))
    #expect(again.profile(seal.seal(profile)) == profile)
    let device = Device(address: "203.0.113.7", program: "Fire\nfox\u{0}é")
    #expect(device.program == "Firefox")
    #expect(again.device(seal.seal(device)) == device)
    #expect(PersonalDataCipher.generate(Self.vault).seal.profile(seal.seal(profile)).login.isEmpty)
    #expect(PersonalDataCipher(UserSecrets(key: key), Self.stranger) == nil)
    #expect(PersonalDataCipher(nil, Self.vault) == nil)
  }

  // MARK: Tokens and cookies

  @Test func `a token matches only its own session`() throws {
    let secret = Random.bytes(SessionToken.secretBytes)
    let session = Session(
      id: KeyID(openedIn: 88), user: UserID(7), scope: .customer,
      token: SessionToken.hash(of: secret), openedAt: 0, usedAt: 0)
    let token = SessionToken(session: session.id, secret: secret)
    #expect(token.text.count == 43 && token.csrf.count == 22)
    #expect(SessionToken(token.text) == token)
    #expect(token.matches(session))
    #expect(!SessionToken(session: session.id, secret: Random.bytes(24)).matches(session))
    #expect(!SessionToken(session: KeyID(openedIn: 89), secret: secret).matches(session))
    #expect(SessionToken(String(repeating: "A", count: 43)) == nil)
  }

  @Test func `a device cookie is valid only for the name that logged in`() throws {
    let (ada, bob) = (try #require(LoginName("ada")), try #require(LoginName("bob")))
    let cookie = DeviceCookie(for: ada, Self.vault)
    #expect(DeviceCookie(cookie.text, for: ada, Self.vault)?.subject == cookie.subject)
    #expect(DeviceCookie(cookie.text, for: bob, Self.vault) == nil)
    #expect(DeviceCookie(cookie.text, for: ada, Self.stranger) == nil)
  }

  @Test func `cookies are bound to the host, and duplicates are ignored`() throws {
    let cookies = try #require(Cookies(.secure))
    let token = SessionToken(session: KeyID(openedIn: 1), secret: Random.bytes(24))
    let loginHeaders = cookies.loginHeaders(
      token, DeviceCookie(for: try #require(LoginName("ada")), Self.vault))
    #expect(loginHeaders.count == 2)
    for (_, value) in loginHeaders {
      for term in ["__Host-", "; Secure", "; HttpOnly", "; SameSite=Strict", "; Path=/"] {
        #expect(value.contains(term))
      }
    }
    let sent = "__Host-castle=\(token.text)"
    #expect(cookies.token(BrowserHeaders(cookies: ["a=b; \(sent)"])) == token)
    #expect(cookies.token(BrowserHeaders(cookies: [sent, sent])) == nil)
    #expect(cookies.token(BrowserHeaders(cookies: ["castle=\(token.text)"])) == nil)
    #expect(
      try #require(Cookies(.loopback)).loginHeaders(
        token, DeviceCookie(for: try #require(LoginName("ada")), Self.vault))[0].1.hasPrefix(
          "castle="))
    #expect(Cookies(.refused) == nil)
  }

  @Test func `rejects cross-site requests`() throws {
    let site = SiteCheck(publicURL: PublicURL("https://castle.example"))
    let token = SessionToken(session: KeyID(openedIn: 1), secret: Random.bytes(24))
    let good = BrowserHeaders(
      csrf: token.csrf, origin: "https://castle.example", host: "castle.example",
      fetchSite: "same-origin")
    func passes(_ method: String, _ change: (inout BrowserHeaders) -> Void = { _ in }) -> Bool {
      var headers = good
      change(&headers)
      do {
        try site.check(method, headers, token)
        return true
      } catch { return false }
    }
    #expect(passes("POST") && passes("GET") && passes("GET") { $0.csrf = nil })
    #expect(
      passes("POST") {
        $0.origin = nil
        $0.fetchSite = nil
      })
    for method in ["POST", "PUT", "DELETE"] {
      #expect(!passes(method) { $0.csrf = nil })
      #expect(!passes(method) { $0.csrf = "none" })
    }
    for method in ["GET", "POST"] {
      #expect(!passes(method) { $0.origin = "https://evil.example" })
      #expect(!passes(method) { $0.origin = "null" })
      #expect(!passes(method) { $0.fetchSite = "cross-site" })
      #expect(!passes(method) { $0.fetchSite = "same-site" })
    }
  }

  @Test(arguments: [
    ("plain", "plain"), ("=1+1", "'=1+1"), ("+a", "'+a"), ("-a", "'-a"), ("@a", "'@a"),
    ("\ta", "'\ta"), ("a,b", "\"a,b\""), ("a\"b", "\"a\"\"b\""), ("", ""),
  ])
  func `statement text cannot become a spreadsheet formula`(text: String, cell: String) {
    #expect(CSV.cell(text) == cell)
  }

  @Test func `a QR code has its three finder patterns`() throws {
    let code = try #require(QRCode(TOTP.generate().uri(venue: "castle", name: "ada@example.com")))
    #expect(code.rows.allSatisfy { $0.count == code.rows.count })
    #expect(code.rows[0].hasPrefix("1111111") && code.rows[0].hasSuffix("1111111"))
    #expect(code.rows.last?.hasPrefix("1111111") == true)
  }
}
