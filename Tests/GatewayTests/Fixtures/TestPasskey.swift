// TestPasskey: a browser and an authenticator with one Ed25519 passkey.

import Support
import Testing
import Wire

@testable import Gateway

final class TestPasskey {
  let id = Random.bytes(16)
  var key = SigningKey()
  var origin = "http://localhost:8081"
  var party = "localhost"
  var signCount: UInt8 = 0
  /// The authenticator's flags. Bit 0 means that the user was present.
  var flags: UInt8 = 0x01

  private var data: [UInt8] { SHA256.of(party.utf8) + [flags, 0, 0, 0, signCount] }

  private func clientData(_ type: String, _ challenge: JSONValue?) -> [UInt8] {
    Array(
      #"{"type":"webauthn.\#(type)","challenge":"\#(challenge?.text ?? "")","origin":"\#(origin)"}"#
        .utf8)
  }

  /// Returns the body that registers the passkey, given the response to `passkeys/start`.
  func registration(_ options: Response, name: String = "Laptop") -> String {
    var data = data + [UInt8](repeating: 0, count: 16) + [0, 16] + id
    data[32] |= 0x40
    data += [0xA4, 0x01, 0x01, 0x03, 0x27, 0x20, 0x06, 0x21, 0x58, 0x20] + key.der.suffix(32)
    let attestation = [0xA1, 0x68] + Array("authData".utf8) + [0x58, UInt8(data.count)] + data
    let client = Base64URL.encode(clientData("create", options.json["challenge"]))
    return
      #"{"name":"\#(name)","clientDataJSON":"\#(client)","attestationObject":"\#(Base64URL.encode(attestation))"}"#
  }

  /// Returns the `X-Castle-Passkey` header that answers a rejection's challenge.
  func answer(_ rejection: Response, type: String = "get") -> String {
    #expect(rejection.status == 401 && rejection.json["passkey"] != nil, "\(rejection.text)")
    let client = clientData(type, rejection.json["passkey"]?["challenge"])
    return [id, data, client, key.sign(data + SHA256.of(client))].map(Base64URL.encode).joined(
      separator: ".")
  }
}
