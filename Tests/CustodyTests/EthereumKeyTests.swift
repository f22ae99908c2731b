// EthereumKeyTests: mnemonics, derivation, encoding and signatures, with the vectors of BIP 32, BIP 39 and EIP-155.
//
// Not here: the comparison with eth-account, which covers every transaction of Tests/Cluster/test_ethereum*.py.

import Support
import Testing
import Wire

@testable import excustody

@Suite struct EthereumKeyTests {
  private static let sentence = String(repeating: "abandon ", count: 11) + "about"

  private func bytes(_ value: UInt8, _ count: Int) -> [UInt8] {
    Array(repeating: value, count: count)
  }

  @Test func `the words and the seed are those of BIP 39`() throws {
    let file = Mnemonic.wordList.map { $0 + "\n" }.joined()
    #expect(
      Hex.encode(SHA256.of(file.utf8))
        == "2f5eed53a4727b4bf8880d8f3f199efc90e58503646d9ff8eff3a2ed3b24dbda")
    #expect(
      Mnemonic(entropy: bytes(0x7F, 16)).words.joined(separator: " ")
        == "legal winner thank year wave sausage worth useful legal winner thank yellow")
    #expect(
      Mnemonic(entropy: bytes(0xFF, 32)).words == Array(repeating: "zoo", count: 23) + ["vote"])
    #expect(
      try Hex.encode(Mnemonic(Self.sentence).seed(passphrase: "TREZOR"))
        == "c55257c360c07c72029aebc1b53c05ed0362ada38ead3e3e9efa3708e5349553"
        + "1f09a6987599d18264c1e1c92f2cf141630c7a3c4ab7c81b2f001698e7463b04")
  }

  @Test(arguments: [16, 20, 24, 28, 32])
  func `words are read in any case and spacing`(count: Int) throws {
    let words = Mnemonic(entropy: Array(SHA256.of([UInt8(count)]).prefix(count))).words
    #expect(try Mnemonic(" " + words.joined(separator: ",\r\n\t").uppercased()).words == words)
  }

  @Test(arguments: [
    ("abuot", "word 12 is not"), ("", "has 11 words"), ("abandon", "checksum is wrong"),
  ])
  func `an error names no word`(last: String, problem: String) {
    let message = failure { try Mnemonic(Self.sentence.replacing("about", with: last)) }
    #expect(message.contains(problem) && !message.contains("ab"))
  }

  @Test func `keys derive as in BIP 32 and BIP 44`() throws {
    let path = [ExtendedKey.hardened, 1, ExtendedKey.hardened + 2, 2, 1_000_000_000]
    let key = path.reduce(ExtendedKey(seed: Array(0..<16))) { $0.child($1) }
    #expect(
      Hex.encode(key.compressedPublicKey)
        == "022a471424da5e657499d1ff51cb43c47481a03b1e77f951fe64cec9f5a48f7011")
    let keys = Keyring(try Mnemonic(Self.sentence))
    keys.derive(1)
    #expect(keys.deposits[0].description == "0x9858EfFD232B4033E47d90003D41EC34EcaEda94")
  }

  @Test func `the example of EIP-155 has its hash and signature`() {
    func numbers(_ values: Wei...) -> [[UInt8]] { values.map { RLP.number($0.word) } }
    let fields =
      numbers(9, 20_000_000_000, 21_000) + [RLP.string(bytes(0x35, 20))]
      + numbers(1_000_000_000_000_000_000, 0, 1, 0, 0)
    let hash = Keccak256.of(RLP.list(fields))
    #expect(Hex.encode(hash) == "daf5a779ae972f972197303d7b574746c7ef83eadac0f2791ad23db92e4c8e53")
    let (parity, r, s) = ExtendedKey(secret: bytes(0x46, 32), chainCode: []).sign(hash)
    #expect(parity == 0)
    #expect(Hex.encode(r) == "28ef61340bd939bc2195fe537567866003e1a15d3c71ff63e1590620aa636276")
    #expect(Hex.encode(s) == "67cbe9d8997f761aecb703304b3800ccf555c9f3dc64214b297fb1966a3b6d83")
  }

  @Test func `lengths are encoded correctly at their boundaries`() {
    #expect(RLP.string([0x7F]) == [0x7F] && RLP.string([0x80]) == [0x81, 0x80])
    for (count, prefix) in [(55, "b7"), (56, "b838"), (256, "b90100")] {
      #expect(Hex.encode(RLP.string(bytes(1, count)).dropLast(count)) == prefix)
    }
  }
}
