// Mnemonic: the English words of BIP 39 from which all Ethereum keys derive.
//
// Invariant: no error contains a word.

import COpenSSL
import Glibc
import Support
import Wire

/// A list of words with a valid checksum.
struct Mnemonic {
  let words: [String]

  /// Encodes 16 to 32 bytes, in steps of 4.
  init(entropy: [UInt8]) {
    let bytes = entropy + SHA256.of(entropy)
    let indexes = Self.regrouped(bytes.map { Int($0) }, from: 8, to: 11)
    words = indexes.prefix(entropy.count * 3 / 4).map { Self.wordList[$0] }
  }

  /// Parses words in any case, separated by whitespace, commas or semicolons.
  init(_ text: String) throws {
    let words = text.lowercased().split { $0.isWhitespace || $0 == "," || $0 == ";" }.map(
      String.init)
    let indexes = try words.enumerated().map { position, word in
      guard let index = Self.wordList.firstIndex(of: word) else {
        throw CustodyError(
          "word \(position + 1) is not in the English list of BIP 39; write only the words, without numbers"
        )
      }
      return index
    }
    guard [12, 15, 18, 21, 24].contains(words.count) else {
      throw CustodyError("it has \(words.count) words, but needs 12, 15, 18, 21 or 24")
    }
    let bytes = Self.regrouped(indexes, from: 11, to: 8).prefix(words.count * 4 / 3)
    self.init(entropy: bytes.map { UInt8($0) })
    guard self.words == words else {
      throw CustodyError(
        "its checksum is wrong; compare the words and their order with your backup")
    }
  }

  init(file: String) throws {
    // A core dump would contain the keys.
    var none = rlimit()
    setrlimit(__rlimit_resource_t(RLIMIT_CORE.rawValue), &none)
    let text = try InputFile.secretText(file, what: "mnemonic-file")
    do {
      try self.init(text.lines.joined(separator: " "))
    } catch {
      throw CustodyError("mnemonic-file \(file): \(error)")
    }
  }

  /// Returns the seed for BIP 32. Only the published test vectors have a passphrase.
  func seed(passphrase: String = "") -> [UInt8] {
    let (sentence, salt) = (words.joined(separator: " "), Array(("mnemonic" + passphrase).utf8))
    var seed = [UInt8](repeating: 0, count: 64)
    let status = PKCS5_PBKDF2_HMAC(
      sentence, -1, salt, Int32(salt.count), 2_048, EVP_sha512(), 64, &seed)
    precondition(status == 1, "OpenSSL cannot compute PBKDF2")
    return seed
  }

  /// Splits the bits of `values` into groups of another width, and drops an incomplete last group.
  private static func regrouped(_ values: [Int], from width: Int, to newWidth: Int) -> [Int] {
    var (groups, pending, count) = ([Int](), 0, 0)
    for value in values {
      (pending, count) = (pending << width | value, count + width)
      while count >= newWidth {
        count -= newWidth
        groups.append(pending >> count)
        pending &= (1 << count) - 1
      }
    }
    return groups
  }
}
