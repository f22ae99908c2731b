// KeyTerms: an API key's signature algorithm and restrictions.
//
// Raw values are stored: add new ones, but never renumber.
// Not here: verifying signatures (Gateway), who may create keys (Engine).

import Wire

/// The algorithm used to sign requests.
public enum KeyKind: UInt8, Sendable, CaseIterable {
  /// HMAC-SHA256 with a shared secret.
  case hmac = 0
  case ed25519 = 1
  /// PKCS#1 v1.5 with SHA-256.
  case rsa = 2
}

/// The signature algorithm, label and restrictions of an API key.
public struct KeyTerms: Hashable, Sendable {
  public var kind: KeyKind
  /// SubjectPublicKeyInfo (DER), at most `CommandCodec.Limit.publicKey` bytes; empty for `.hmac`.
  public var publicKey: [UInt8]
  /// A human-readable label of up to 64 bytes.
  public var label: String
  /// Up to `rangesMax` distinct IP ranges from which the key may be used. Empty allows any address.
  public var addresses: [AddressRange]
  /// The expiry time in microseconds since 1970, or 0 for never.
  public var end: Int64

  public init(
    kind: KeyKind = .hmac, publicKey: [UInt8] = [], label: String = "",
    addresses: [AddressRange] = [], end: Int64 = 0
  ) {
    self.kind = kind
    self.publicKey = publicKey
    self.label = label
    self.addresses = addresses
    self.end = end
  }

  /// An unrestricted HMAC key, the only kind before `Behaviour.publicKeys`.
  public static let plain = KeyTerms()

  /// The maximum number of IP ranges per key.
  public static let rangesMax = 10

  /// Whether all fields are within their limits and consistent.
  public var isValid: Bool {
    (kind == .hmac) == publicKey.isEmpty && publicKey.count <= CommandCodec.Limit.publicKey
      && label.utf8.count <= CommandCodec.Limit.label
      && label.utf8.allSatisfy { $0 >= 0x20 && $0 != 0x7F }
      && addresses.count <= Self.rangesMax && end >= 0
      && addresses.indices.allSatisfy { !addresses[..<$0].contains(addresses[$0]) }
  }
}

extension Command {
  /// The lowest behaviour version at which the command may enter the log. Older binaries cannot
  /// decode it.
  public var behaviour: UInt32 {
    switch self {
    case .createKey(let create) where create.terms != .plain: Behaviour.publicKeys
    case .setCountdown: Behaviour.countdowns
    case .endListening: Behaviour.endedListenKeys
    case .people(.setCredentials(let set)) where set.confirmedStep != 0: Behaviour.accountRecovery
    case .people(.addService): Behaviour.strictApprovals
    case .cancelReplace(let replace) where replace.mode == .allOrNothing: Behaviour.atomicReplace
    case .addSymbol(let symbol) where symbol.isHalted: Behaviour.symbolCorrections
    case .money(.clearReversal): Behaviour.custodyChecks
    case .people, .money: Behaviour.people
    case .moveWithdrawal(let move) where move.state == .sending: Behaviour.people
    case .proven(let proven): max(Behaviour.people, proven.command.behaviour)
    default: Behaviour.first
    }
  }
}

extension ByteWriter {
  package mutating func keyTerms(_ terms: KeyTerms) {
    u8(terms.kind.rawValue)
    blob16(terms.publicKey)
    text(terms.label)
    addressRanges(terms.addresses)
    i64(terms.end)
  }

  mutating func addressRanges(_ ranges: [AddressRange]) {
    u8(UInt8(clamping: ranges.count))
    for range in ranges {
      u128(range.first.bits)
      u8(range.length)
    }
  }
}

extension ByteReader {
  /// Reads key terms. Plain terms are never encoded, and are rejected so that each key has one
  /// encoding.
  package mutating func keyTerms() throws(WireError) -> KeyTerms {
    guard let kind = KeyKind(rawValue: try u8()) else { throw .invalid("kind of key") }
    var terms = KeyTerms(
      kind: kind, publicKey: try blob16(limit: CommandCodec.Limit.publicKey),
      label: try text(limit: CommandCodec.Limit.label))
    terms.addresses = try addressRanges()
    terms.end = try i64()
    guard terms != .plain else { throw .invalid("terms of a key") }
    return terms
  }

  mutating func addressRanges() throws(WireError) -> [AddressRange] {
    let count = Int(try u8())
    guard count <= KeyTerms.rangesMax else {
      throw .tooLong(length: count, limit: KeyTerms.rangesMax)
    }
    var ranges: [AddressRange] = []
    for _ in 0..<count {
      let first = IPAddress(bits: try u128())
      guard let range = AddressRange(first, length: try u8()), range.first == first else {
        throw .invalid("address range")
      }
      ranges.append(range)
    }
    return ranges
  }
}
