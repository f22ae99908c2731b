// AddressFormat: verifies the checksum of a blockchain address or an IBAN.
//
// A network lists the kinds that it accepts, such as `segwit:bc,base58check:0,base58check:5`.
// Sources: BIP 173 (bech32), BIP 350 (bech32m), EIP-55.
// Not here: regular expressions and tags (NetworkPatterns).

import Schema
import Support
import Wire

/// One kind of address.
package enum AddressFormat: Hashable, Sendable {
  /// A segregated witness address with this prefix: bech32 for witness version 0, bech32m for later ones.
  case segwit(prefix: String)
  /// Any text with this checksum and, if one is given, this prefix.
  case bech32(prefix: String?)
  case bech32m(prefix: String?)
  /// These version bytes followed by a 20-byte hash, or any payload if `version` is `nil`.
  case base58check(version: [UInt8]?)
  /// An Ethereum address. One whose letters all have the same case carries no checksum.
  case eip55
  /// A bank account. It cannot be combined with other kinds.
  case iban

  /// The accepted kinds, for error messages.
  package static let syntax =
    "segwit:PREFIX, bech32[:PREFIX], bech32m[:PREFIX], base58check[:VERSION] or eip55, or be iban"

  /// Parses a comma-separated list in lower case. Returns `nil` if any element is invalid.
  package static func list(_ text: String) -> [AddressFormat]? {
    if text == "iban" { return [.iban] }
    let parts = text.split(separator: ",")
    let formats = parts.compactMap { AddressFormat($0) }
    return formats.count == parts.count ? formats : nil
  }

  private init?(_ text: Substring) {
    let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
    let detail = parts.count > 1 ? String(parts[1]) : nil
    guard detail != "" else { return nil }
    switch (parts[0], detail) {
    case ("segwit", let prefix?): self = .segwit(prefix: prefix)
    case ("bech32", _): self = .bech32(prefix: detail)
    case ("bech32m", _): self = .bech32m(prefix: detail)
    case ("base58check", nil): self = .base58check(version: nil)
    case ("base58check", let number?):
      let bytes: [UInt8]? =
        number.hasPrefix("0x") ? Hex.decode(number.utf8.dropFirst(2)) : UInt8(number).map { [$0] }
      guard let bytes, !bytes.isEmpty else { return nil }
      self = .base58check(version: bytes)
    case ("eip55", nil), ("eip-55", nil): self = .eip55
    default: return nil
    }
  }

  package func accepts(_ address: String) -> Bool {
    switch self {
    case .segwit(let prefix):
      guard let text = Bech32(address), text.prefix == prefix else { return false }
      // Litecoin reserves these witness versions for MWEB, so a payment to them never reaches a wallet.
      let isReserved =
        ["ltc", "tltc", "rltc"].contains(prefix) && [8, 9].contains(text.values.first)
      return text.isWitnessProgram && !isReserved
    case .bech32(let prefix), .bech32m(let prefix):
      guard let text = Bech32(address), prefix == nil || text.prefix == prefix else { return false }
      return text.isModified == (self == .bech32m(prefix: prefix))
    case .base58check(let version):
      guard let payload = Self.base58Payload(address) else { return false }
      guard let version else { return true }
      return payload.starts(with: version) && payload.count == version.count + 20
    case .iban: return IBAN.isValid(address)
    case .eip55: return EIP55.bytes(of: address) != nil
    }
  }

  /// Returns the bytes before the checksum, or `nil` if the text or its checksum is invalid.
  private static func base58Payload(_ address: String) -> [UInt8]? {
    let alphabet = Array("123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz".utf8)
    var number: [UInt8] = []
    for character in address.utf8 {
      guard var carry = alphabet.firstIndex(of: character) else { return nil }
      for index in number.indices.reversed() {
        carry += Int(number[index]) * 58
        number[index] = UInt8(truncatingIfNeeded: carry)
        carry >>= 8
      }
      if carry > 0 { number.insert(UInt8(carry), at: 0) }
    }
    let zeros = address.utf8.prefix { $0 == alphabet[0] }.count
    let bytes = [UInt8](repeating: 0, count: zeros) + number
    let payload = Array(bytes.dropLast(4))
    guard !payload.isEmpty, SHA256.of(SHA256.of(payload)).prefix(4) == bytes.suffix(4) else {
      return nil
    }
    return payload
  }
}

/// Text with a valid bech32 or bech32m checksum.
private struct Bech32 {
  private static let alphabet = Array("qpzry9x8gf2tvdw0s3jn54khce6mua7l".utf8)
  private static let generator: [UInt32] = [
    0x3B6A_57B2, 0x2650_8E6D, 0x1EA1_19FA, 0x3D42_33DD, 0x2A14_62B3,
  ]

  let prefix: String
  /// The 5-bit values between the prefix and the checksum.
  let values: [UInt8]
  /// Whether the checksum is bech32m.
  let isModified: Bool

  init?(_ text: String) {
    let lower = text.lowercased()
    let bytes = Array(lower.utf8)
    guard text == lower || text == text.uppercased(),
      text.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F }),
      let separator = bytes.lastIndex(of: UInt8(ascii: "1")), separator > 0
    else { return nil }
    let (head, tail) = (bytes[..<separator], bytes[(separator + 1)...])
    let data = tail.compactMap { Self.alphabet.firstIndex(of: $0) }.map { UInt8($0) }
    guard data.count == tail.count, data.count >= 6 else { return nil }
    let high: [UInt8] = head.map { $0 >> 5 }
    let low: [UInt8] = head.map { $0 & 31 }
    var check: UInt32 = 1
    for value in [high, [0], low, data].joined() {
      let top = check >> 25
      check = ((check & 0x1FF_FFFF) << 5) ^ UInt32(value)
      for bit in 0..<5 where (top >> UInt32(bit)) & 1 == 1 { check ^= Self.generator[bit] }
    }
    guard check == 1 || check == 0x2BC8_30A3 else { return nil }
    prefix = String(decoding: head, as: UTF8.self)
    values = Array(data.dropLast(6))
    isModified = check != 1
  }

  /// Whether the values are a witness version and a program of a valid length, with the checksum for that version.
  var isWitnessProgram: Bool {
    guard let version = values.first, let last = values.last, version <= 16,
      isModified == (version > 0)
    else { return false }
    let (length, padding) = ((values.count - 1) * 5).quotientAndRemainder(dividingBy: 8)
    guard padding < 5, Int(last).isMultiple(of: 1 << padding) else { return false }
    return version == 0 ? length == 20 || length == 32 : (2...40).contains(length)
  }
}

extension Network {
  /// Returns whether the address has one of the network's formats. Any address does if the network declares none.
  package func hasFormat(_ address: String) -> Bool {
    addressFormat.isEmpty
      || AddressFormat.list(addressFormat)?.contains { $0.accepts(address) } == true
  }

  /// Returns whether this is the zero address, which has no key, and the network rejects it.
  package func rejectsAsZero(_ address: String) -> Bool {
    rejectsAsZero(address, at: Behaviour.minimum)
  }
}
