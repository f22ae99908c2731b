// UserVerificationTests: a passkey that has verified its user must do so again to release funds.
//
// Not here: the other checks of a passkey's response (PasskeyTests).

import Schema
import Testing
import Wire

@testable import Gateway

@Suite struct UserVerificationTests {
  /// The authenticator's flags for a touch, and for a touch with a PIN.
  private static let (touch, pin): (UInt8, UInt8) = (0x01, 0x05)
  private static let unverified = "error.passkeyUnverified"

  /// When a passkey verifies its user.
  enum History: CaseIterable {
    case never, atRegistration, atLogin
  }

  private func register(_ funds: FundsFixture, flags: UInt8) throws -> TestPasskey {
    let passkey = TestPasskey()
    passkey.flags = flags
    let body = #"{"password":"\#(CustomerFixture.password)","code":"\#(funds.code())"}"#
    let options = funds.send("POST", "passkeys/start", body)
    try #require(funds.send("POST", "passkeys", passkey.registration(options)).status == 200)
    return passkey
  }

  /// Sends a request with a passkey. Returns the `userVerification` option and the key of any error.
  private func sign(
    _ passkey: TestPasskey, _ flags: UInt8, _ send: (String?) -> Response
  ) -> [String?] {
    let challenge = send(nil)
    passkey.flags = flags
    let response = send(passkey.answer(challenge))
    #expect(response.status < 300 || field(response, "key") != nil, "\(response.text)")
    return [field(challenge, "passkey", "userVerification"), field(response, "key")]
  }

  private func sender(_ funds: FundsFixture, _ path: String, _ body: String) -> (String?) ->
    Response
  {
    { funds.customers.send("POST", path, body, by: funds.ada, passkey: $0) }
  }

  @Test(arguments: History.allCases)
  func `a withdrawal needs verification once the passkey has shown it`(history: History) throws {
    let funds = try FundsFixture()
    let passkey = try register(
      funds, flags: history == .atRegistration ? Self.pin : Self.touch)
    let payee = try funds.payee()
    let login = sender(
      funds, "login", #"{"name":"ada@example.com","password":"\#(CustomerFixture.password)"}"#)
    let flags = history == .atLogin ? Self.pin : Self.touch
    #expect(sign(passkey, flags, login) == ["preferred", nil])

    let withdraw = sender(funds, "withdrawals", #"{"payee":\#(payee),"amount":"0.1"}"#)
    let key = sender(funds, "keys", #"{"permissions":["withdraw"],"addresses":["203.0.113.7"]}"#)
    let isKnown = history != .never
    for send in [withdraw, key] {
      #expect(
        sign(passkey, Self.touch, send)
          == (isKnown ? ["required", Self.unverified] : ["preferred", nil]))
    }
    #expect(sign(passkey, Self.pin, withdraw)[1] == nil)
    #expect(sign(passkey, Self.touch, withdraw) == ["required", Self.unverified])
    #expect(sign(passkey, Self.touch, sender(funds, "keys", "{}")) == ["preferred", nil])
    for path in ["passkeys/start", "factor", "factor/codes"] {
      let send = sender(funds, path, #"{"password":"\#(CustomerFixture.password)"}"#)
      #expect(sign(passkey, Self.touch, send) == ["required", Self.unverified], "\(path)")
    }
  }

  @Test func `a passkey that cannot verify keeps working beside one that must`() throws {
    let funds = try FundsFixture()
    let passkeys = try [Self.touch, Self.pin].map { try register(funds, flags: $0) }
    let withdraw = sender(funds, "withdrawals", #"{"payee":\#(try funds.payee()),"amount":"0.1"}"#)
    #expect(
      passkeys.map { sign($0, Self.touch, withdraw) } == [
        ["preferred", nil], ["preferred", Self.unverified],
      ])
  }

  @Test func `an operator's approvals and withdrawals need verification`() throws {
    let admin = try AdminFixture()
    let (ann, ben) = (
      try admin.addOperator("ann", "admin,treasury"), try admin.addOperator("ben", "admin")
    )
    let passkey = TestPasskey()
    passkey.flags = Self.pin
    let options = admin.post(
      "passkeys/start", #"{"password":"\#(AdminFixture.password)"}"#, as: ann,
      code: try admin.code(of: "ann"))
    #expect(admin.post("passkeys", passkey.registration(options), as: ann).status == 200)
    let terms = #""account":"alice","asset":"BTC","amount":"1""#
    #expect(admin.post("withdrawals/request", #"{\#(terms),"address":"a","id":"w"}"#).status == 200)
    #expect(admin.post("policy", #"{"others":1}"#).status == 200)
    let numbers = try (0..<2).map { _ in
      let code = try admin.code(of: "ben")
      let proposed = admin.post("keys", #"{"account":"alice"}"#, as: ben, code: code)
      return try #require(field(proposed, "proposal"))
    }
    for (path, body) in [
      ("withdrawals/approve", #"{"id":"w"}"#), ("proposals/\(numbers[0])/approve", "{}"),
      ("withdrawals", #"{\#(terms),"id":"x"}"#),
      ("keys", #"{"account":"alice","permissions":["withdraw"],"addresses":["203.0.113.7"]}"#),
      ("passkeys/start", #"{"password":"\#(AdminFixture.password)"}"#),
      ("withdrawals/request", #"{\#(terms),"address":"a","id":"y"}"#),
    ] {
      let send = { admin.send("POST", path, body, as: ann, passkey: $0) }
      #expect(sign(passkey, Self.touch, send) == ["required", Self.unverified], "\(path)")
      #expect(sign(passkey, Self.pin, send) == ["required", nil], "\(path)")
    }
    let refuse = { admin.send("POST", "proposals/\(numbers[1])/refuse", as: ann, passkey: $0) }
    #expect(sign(passkey, Self.touch, refuse) == ["preferred", nil])
  }
}
