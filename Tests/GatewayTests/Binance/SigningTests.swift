// SigningTests: signatures over raw bytes, API keys and request ids.

import Market
import Schema
import Support
import Testing
import Wire

@testable import Gateway

@Suite struct SigningTests {
  static let order = "symbol=LTCBTC&side=BUY&type=LIMIT&timeInForce=GTC"
  static let rest = "quantity=1&price=0.1&recvWindow=5000&timestamp=1499827319559"
  static let whole = "c8db56825ae71d6d79447849e617115f4a920fa2acdcab2b053c4b2838bd6b71"

  func code(_ payload: String) -> String {
    Hex.encode(HMACKey(secret: Array(RESTFixture.secret.utf8)).sign(Array(payload.utf8)[...]))
  }

  @Test func `reproduces the documented signatures`() {
    #expect(code(Self.order + "&" + Self.rest) == Self.whole)
    #expect(
      code(Self.order + Self.rest)
        == "0fd168b8ddb4876a0358a8d14d0c9f3da0e9b20c5d52b2a00fcf7d1c602f9a77")
    let unicode = "symbol=%EF%BC%91%EF%BC%92%EF%BC%93%EF%BC%94%EF%BC%95%EF%BC%96"
    #expect(
      code(unicode + "&side=BUY&type=LIMIT&timeInForce=GTC&" + Self.rest)
        == "e1353ec6b14d888f1164ae9af8228a3dbd508bc82eb867db8ab6046442f33ef3")
    #expect(
      code(
        "apiKey=\(RESTFixture.apiKey)&price=52000.00&quantity=0.01000000&recvWindow=100&side=SELL"
          + "&symbol=BTCUSDT&timeInForce=GTC&timestamp=1645423376532&type=LIMIT")
        == "aa1b5712c094bc4e57c05a1a5c1fd8d88dcd628338ea863fec7b88e59fe2db24")
  }

  @Test func `HMAC follows RFC 4231, including long keys`() {
    func code(_ key: [UInt8], _ text: String) -> String {
      Hex.encode(HMACKey(secret: key).sign(Array(text.utf8)[...]))
    }
    #expect(
      code([UInt8](repeating: 0x0B, count: 20), "Hi There")
        == "b0344c61d8db38535ca8afceaf0bf12b881dc200c9833da726e9376c2e32cff7")
    #expect(
      code(
        [UInt8](repeating: 0xAA, count: 131),
        "Test Using Larger Than Block-Size Key - Hash Key First")
        == "60e431591ee0b67f0d8a26aacbf5b77f8e0bc6213728c5140546040f0ee37f54")
  }

  @Test func `query, body and a mix of both are accepted as signed`() {
    let mixed = "0fd168b8ddb4876a0358a8d14d0c9f3da0e9b20c5d52b2a00fcf7d1c602f9a77"
    let all = Self.order + "&" + Self.rest
    for (query, body) in [
      (all + "&signature=" + Self.whole, ""), ("", all + "&signature=" + Self.whole),
      ("signature=" + Self.whole + "&" + all, ""), (all, "signature=" + Self.whole),
      (Self.order + "&signature=" + Self.whole + "&" + Self.rest, ""),
      (all + "&signature=" + Self.whole.uppercased(), ""),
      (Self.order, Self.rest + "&signature=" + mixed),
    ] {
      var fixture = RESTFixture()
      let action = fixture.handle(
        HTTPRequest(
          method: "POST", path: "/api/v3/order", query: Array(query.utf8), body: Array(body.utf8),
          apiKey: RESTFixture.apiKey))
      #expect(action.request != nil, "\(query) | \(body): \(action.response?.failure ?? "")")
    }
  }

  @Test func `rejects a signature over different bytes, even if they decode the same`() {
    let all = Self.order + "&" + Self.rest
    for (parameters, signature) in [
      (all, String(Self.whole.dropLast()) + "2"), (all, String(Self.whole.dropLast())),
      (all, Self.whole + "00"), (all, "no hexadecimal digits"),
      (all, "%63" + Self.whole.dropFirst()),
      (all.replacing("LTCBTC", with: "LTC%42TC"), Self.whole),
      (all.replacing("price=0.1", with: "price=0.2"), Self.whole),
    ] {
      var fixture = RESTFixture()
      let action = fixture.handle(
        RESTFixture.request("POST", "/api/v3/order", parameters + "&signature=" + signature))
      #expect(
        action.response?.failure == "400 -1022 Signature for this request is not valid.",
        "\(parameters) \(signature)")
    }
  }

  @Test func `distinguishes missing and empty signatures from wrong ones`() {
    var fixture = RESTFixture()
    let all = Self.order + "&" + Self.rest
    #expect(
      fixture.handle(RESTFixture.request("POST", "/api/v3/order", all)).response?.failure
        == "400 -1102 Mandatory parameter 'signature' was not sent, was empty/null, or malformed.")
    #expect(
      fixture.handle(RESTFixture.request("POST", "/api/v3/order", all + "&signature=")).response?
        .failure
        == "400 -1105 Parameter 'signature' was empty.")
  }

  @Test func `checks a key's format, existence, revocation and permissions`() {
    let format = "401 -2014 API-key format invalid."
    let rejected = "401 -2015 Invalid API-key, IP, or permissions for action."
    for (key, path, method, expected) in [
      (nil, "/api/v3/account", "GET", format), ("", "/api/v3/account", "GET", format),
      ("short", "/api/v3/account", "GET", format),
      (String(repeating: "-", count: 64), "/api/v3/account", "GET", format),
      (RESTFixture.revokedKey, "/api/v3/account", "GET", rejected),
      (RESTFixture.readOnlyKey, "/api/v3/order", "POST", rejected),
    ] {
      var fixture = RESTFixture()
      let request = RESTFixture.request(
        method, path, RESTFixture.sign("timestamp=\(RESTFixture.timestamp)"), key: key)
      #expect(fixture.handle(request).response?.failure == expected, "\(key ?? "no key")")
    }
  }

  @Test func `a revoked key cannot read through a lagging node`() throws {
    var fixture = RESTFixture()
    let action = fixture.signed("GET", "/api/v3/account")
    guard
      case .keyChanged(var key)? = fixture.definitions.first(where: { event in
        if case .keyChanged(let key) = event { key.apiKey == RESTFixture.apiKey } else { false }
      })
    else {
      Issue.record("the fixture has no such key")
      return
    }
    #expect(action.result(from: try fixture.model())?.status == 200)
    key.revoked = true
    #expect(
      action.result(from: try fixture.model([[.keyChanged(key)]]))?.failure
        == "401 -2015 Invalid API-key, IP, or permissions for action.")
  }

  /// Returns a fixture in which the fixture's key has the given terms.
  private func fixture(_ terms: KeyTerms) -> RESTFixture {
    var fixture = RESTFixture()
    guard var key = fixture.catalog.directory.key(named: RESTFixture.apiKey) else { return fixture }
    key.terms = terms
    _ = fixture.catalog.fold(.keyChanged(key))
    return fixture
  }

  @Test func `enforces a key's allowed addresses and expiry`() throws {
    let rejected = "401 -2015 Invalid API-key, IP, or permissions for action."
    func failure(_ terms: KeyTerms, from address: String = "1.2.3.4") -> String? {
      var fixture = fixture(terms)
      var request = RESTFixture.request(
        "GET", "/api/v3/account", RESTFixture.sign("timestamp=\(RESTFixture.timestamp)"))
      request.address = ClientAddress(address)
      return fixture.handle(request).response?.failure
    }
    let terms = KeyTerms(
      addresses: [try #require(AddressRange("1.2.3.0/24")), try #require(AddressRange("::1"))])
    for address in ["1.2.3.4", "::ffff:1.2.3.9", "::1"] {
      #expect(failure(terms, from: address) == nil, "\(address)")
    }
    for address in ["1.2.4.4", "::2", "", "socket"] {
      #expect(failure(terms, from: address) == rejected, "\(address)")
    }
    #expect(failure(KeyTerms(end: RESTFixture.start + 1)) == nil)
    #expect(failure(KeyTerms(end: RESTFixture.start)) == rejected)
  }

  @Test func `verifies a public key signature off the event loop before acting`() throws {
    for signer in [PublicKeyTests.ed25519, PublicKeyTests.rsa] {
      let key = try PublicKey(text: Array(signer.pem.utf8))
      var fixture = fixture(KeyTerms(kind: key.kind, publicKey: key.der))
      let order = Self.order + "&" + Self.rest
      let code = Base64.encode(signer.sign(order))
      let escaped = code.replacing("+", with: "%2B").replacing("/", with: "%2f")
        .replacing("=", with: "%3D")
      for signature in [code, escaped] {
        let request = RESTFixture.request(
          "POST", "/api/v3/order", order + "&signature=" + signature)
        guard case .offload(.signature, let verify, let busy) = fixture.handle(request) else {
          Issue.record("not checked aside")
          continue
        }
        #expect(verify().request != nil)
        #expect(busy.error == ErrorCode.overloaded)
      }
      let other = RESTFixture.request(
        "POST", "/api/v3/order",
        order.replacing("price=0.1", with: "price=0.2") + "&signature=" + code)
      guard case .offload(.signature, let verify, _) = fixture.handle(other) else {
        Issue.record("not checked aside")
        continue
      }
      #expect(verify().response?.failure == "400 -1022 Signature for this request is not valid.")
      for wrong in [Self.whole + "=", "none!"] {
        let request = RESTFixture.request("POST", "/api/v3/order", order + "&signature=" + wrong)
        #expect(
          fixture.handle(request).response?.failure
            == "400 -1022 Signature for this request is not valid.", "\(wrong)")
      }
    }
  }

  @Test func `retries an unknown key after one read barrier before rejecting it`() {
    var fixture = RESTFixture()
    let request = RESTFixture.request(
      "GET", "/api/v3/account", RESTFixture.sign("timestamp=\(RESTFixture.timestamp)"),
      key: RESTFixture.unknownKey)
    #expect(fixture.handle(request).isBarrier)
    #expect(
      fixture.handle(request, isRetry: true).response?.failure
        == "401 -2015 Invalid API-key, IP, or permissions for action.")
    #expect(fixture.limiter.charge(0, "1.2.3.4", at: fixture.time) == 21)
  }

  @Test func `a request id depends on the signed bytes, not on the signature`() {
    var fixture = RESTFixture()
    func id(_ fixture: inout RESTFixture, _ method: String, _ path: String, _ text: String)
      -> RequestID?
    {
      fixture.handle(RESTFixture.request(method, path, text)).request?.header.requestID
    }
    let cancel = "symbol=LTCBTC&orderId=1&timestamp=\(RESTFixture.timestamp)"
    let first = id(&fixture, "DELETE", "/api/v3/order", RESTFixture.sign(cancel))
    #expect(first != nil)
    #expect(id(&fixture, "DELETE", "/api/v3/order", RESTFixture.sign(cancel)) == first)
    let upper = RESTFixture.sign(cancel).replacing(#/signature=(.*)/#) {
      "signature=" + $0.output.1.uppercased()
    }
    #expect(id(&fixture, "DELETE", "/api/v3/order", upper) == first)
    let other = id(
      &fixture, "DELETE", "/api/v3/order", RESTFixture.sign(cancel + "&recvWindow=5000"))
    #expect(other != nil && other != first)
    let elsewhere = "symbol=LTCBTC&timestamp=\(RESTFixture.timestamp)"
    #expect(id(&fixture, "DELETE", "/api/v3/openOrders", RESTFixture.sign(elsewhere)) != nil)
  }

  @Test
  func `only the signed bytes identify a request, whether in the query or the body`() {
    let text = Array("a=1&signature=00".utf8)
    let query = SignedBytes(query: text, body: [])
    let body = SignedBytes(query: [], body: text)
    #expect(
      query.requestID(key: 1, method: "POST", path: "/x")
        == body.requestID(key: 1, method: "POST", path: "/x"))
    #expect(
      query.requestID(key: 1, method: "POST", path: "/x")
        != query.requestID(key: 2, method: "POST", path: "/x"))
    #expect(
      query.requestID(key: 1, method: "POST", path: "/x")
        != query.requestID(key: 1, method: "POS", path: "T/x"))
  }
}
