// PublicKeyTests: parsing user-supplied public keys and verifying signatures with them.

import Schema
import Testing
import Wire

@testable import Gateway

@Suite struct PublicKeyTests {
  static let ed25519 = SigningKey()
  static let rsa = SigningKey(rsa: 2048)

  func read(_ text: String) throws -> PublicKey { try PublicKey(text: Array(text.utf8)) }

  func rejectionReason(_ text: String) -> String? {
    do {
      _ = try PublicKey(text: Array(text.utf8))
      return nil
    } catch {
      return error.reason
    }
  }

  @Test func `parses a key from any of its text forms`() throws {
    for (key, kind) in [(Self.ed25519, KeyKind.ed25519), (Self.rsa, .rsa)] {
      let pem = key.pem
      let clean = try read(pem)
      #expect(clean.kind == kind)
      let body = pem.split(separator: "\n").dropFirst().dropLast().joined()
      for text in [
        pem.replacing("\n", with: "\r\n"), "\u{FEFF}" + pem, "  \n\n" + pem + " \n",
        String(pem.dropLast()), pem.replacing("\n", with: "\n  "), body, body + "\n",
      ] {
        #expect(try read(text) == clean, "\(text)")
      }
    }
  }

  @Test func `rejects an invalid public key with the cause and without echoing it`() {
    let secret = "MC4CAQAwBQYDK2VwBCIEIJbFm"
    for name in ["PRIVATE KEY", "RSA PRIVATE KEY", "ENCRYPTED PRIVATE KEY", "OPENSSH PRIVATE KEY"] {
      let reason = rejectionReason(SigningKey.pem(name, secret)) ?? ""
      #expect(reason.contains("contains a private key"))
      #expect(!reason.contains(secret))
    }
    let body = Self.rsa.pem.split(separator: "\n")[1]
    for (text, cause) in [
      ("", "no public key"), ("hello", "no public key"), (String(body), "no public key"),
      ("-----BEGIN PUBLIC KEY", "no public key"), (secret, "no public key"),
      (SigningKey.pem("RSA PUBLIC KEY", "AAAA"), "PKCS#1"), ("ssh-ed25519 AAAA me", "SSH"),
      (SigningKey(rsa: 1024).pem, "1024 bits"), (String(repeating: "A", count: 20_000), "too long"),
    ] {
      #expect(
        rejectionReason(text)?.contains(cause) == true,
        "\(text.prefix(40)): \(rejectionReason(text) ?? "")")
    }
  }

  @Test func `verifies only the key holder's signature over the exact bytes`() throws {
    let keys = PublicKeys()
    func holds(_ key: PublicKey, _ message: String, _ signature: [UInt8]) -> Bool {
      PublicSignature(
        keys: keys, kind: key.kind, publicKey: key.der, message: Array(message.utf8),
        signature: signature
      ).isValid()
    }
    for (signer, other) in [(Self.ed25519, SigningKey()), (Self.rsa, SigningKey(rsa: 2048))] {
      let key = try read(signer.pem)
      let signature = signer.sign("a=1")
      #expect(holds(key, "a=1", signature))
      #expect(holds(key, "", signer.sign("")))
      #expect(!holds(key, "a=2", signature))
      #expect(!holds(key, "a=1", other.sign("a=1")))
      #expect(!holds(key, "a=1", []))
      #expect(!holds(key, "a=1", signature + [0]))
      #expect(!holds(key, "a=1", Array(signature.dropLast())))
    }
  }
}
