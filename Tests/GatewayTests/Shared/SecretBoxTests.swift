// SecretBoxTests: encrypted secrets round-trip, and any other input fails to decrypt.

import Support
import Testing
import Wire

@testable import Gateway

@Suite struct SecretBoxTests {
  let box = SecretBox(clusterKey: Array("a cluster key of the tests".utf8))
  let secret = Array(RESTFixture.secret.utf8)

  @Test func `an encrypted secret decrypts, and its ciphertext differs every time`() {
    let first = box.seal(secret)
    let second = box.seal(secret)
    #expect(first != second)
    #expect(first.count <= 256)
    #expect(box.open(first) == secret)
    #expect(box.open(second) == secret)
    #expect(box.open(box.seal([])) == [])
  }

  @Test func `detects every flipped bit`() {
    let sealed = box.seal(secret)
    for position in sealed.indices {
      for bit in 0..<8 {
        var changed = sealed
        changed[position] ^= 1 << UInt8(bit)
        #expect(box.open(changed) == nil, "byte \(position), bit \(bit)")
      }
    }
  }

  @Test func `rejects a truncated or extended ciphertext`() {
    let sealed = box.seal(secret)
    for count in 0..<sealed.count { #expect(box.open(Array(sealed.prefix(count))) == nil) }
    #expect(box.open(sealed + [0]) == nil)
  }

  @Test func `another cluster key cannot decrypt`() {
    let other = SecretBox(clusterKey: Array("a cluster key of the testz".utf8))
    #expect(other.open(box.seal(secret)) == nil)
    #expect(other.signer(box.seal(secret)) == nil)
  }

  @Test func `re-encrypts values with the current secret`() throws {
    let (old, new) = (LoginSecretsTests.old, LoginSecretsTests.new)
    func box(_ secrets: ClusterSecrets) -> SecretBox { SecretBox(secrets, for: "tests") }
    let bare = box(ClusterSecrets(old, genesisHash: [1]))
    let before = box(ClusterSecrets(old, next: new, genesisHash: [1]))
    let name = ClusterSecrets(new, genesisHash: [1]).wanted
    let during = box(ClusterSecrets(old, next: new, genesisHash: [1]) { name })
    let after = box(ClusterSecrets(new, genesisHash: [1]) { name })
    // Stored values of earlier releases have no fingerprint.
    let unnamed = bare.seal(secret, isKept: false)
    #expect(unnamed.first == 1)
    for sealed in [unnamed, before.seal(secret)] {
      #expect(bare.open(sealed) == secret && during.open(sealed) == secret)
      #expect(after.open(sealed) == nil && after.renewed(sealed) == nil)
      let moved = try #require(during.renewed(sealed))
      #expect(after.open(moved) == secret && bare.open(moved) == nil)
      #expect(during.renewed(moved) == moved)
    }
  }

  @Test func `the cached signer produces the same signature as the secret`() {
    let sealed = box.seal(secret)
    let text = Array("some text".utf8)
    let expected = HMACKey(secret: secret).sign(text[...])
    #expect(box.signer(sealed)?.sign(text[...]) == expected)
    #expect(box.signer(sealed)?.sign(text[...]) == expected)
  }

  @Test func `random text is alphanumeric and does not repeat`() {
    let texts = (0..<200).map { _ in Random.alphanumeric(22) }
    #expect(Set(texts).count == 200)
    for text in texts {
      #expect(text.utf8.count == 22)
      #expect(text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber) })
    }
    #expect(Random.alphanumeric(0).isEmpty)
    #expect(Random.bytes(32) != Random.bytes(32))
  }
}
