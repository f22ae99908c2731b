// EthereumValues: addresses, amounts and assets, and their encoding in calls.

import Support
import Wire

/// An amount in the chain's smallest unit: wei, or that of a token.
typealias Wei = Int128

extension Wei {
  /// Larger amounts are read as this one, so that a few can be added. Castle's largest, at scale 0, is smaller.
  static let limit: Wei = 1 << 123
  /// The largest sum, and so the largest balance in the journal.
  static let sumMax: Wei = 1 << 125

  init(bigEndianBytes bytes: some Sequence<UInt8>) {
    self = bytes.reduce(0) { $0 >= Self.limit >> 8 ? Self.limit : $0 << 8 | Wei($1) }
  }

  /// Adds without overflowing, because a token can report any number of transfers.
  mutating func add(_ amount: Wei) {
    self = Swift.min(Self.sumMax, Swift.max(-Self.sumMax, self + amount))
  }

  /// The amount as a 32-byte word.
  var word: [UInt8] {
    precondition(self >= 0, "negative amount")
    return [UInt8](repeating: 0, count: 16) + withUnsafeBytes(of: bigEndian, Array.init)
  }
}

extension Sequence<Wei> {
  /// The sum, which saturates at `Wei.sumMax`.
  var sum: Wei { reduce(into: 0) { $0.add($1) } }
}

/// An account or a contract.
struct EthereumAddress: Hashable, CustomStringConvertible {
  static let zero = EthereumAddress(last20: Wei(0).word)

  let bytes: [UInt8]

  init(last20 bytes: some Collection<UInt8>) { self.bytes = Array(bytes.suffix(20)) }

  /// Returns `nil` if the text or its checksum is invalid.
  init?(_ text: String) {
    guard let bytes = EIP55.bytes(of: text) else { return nil }
    self.bytes = bytes
  }

  /// The checksummed text.
  var description: String { EIP55.text(of: bytes) }
  var json: JSONValue { .data(bytes) }
  var word: [UInt8] { [UInt8](repeating: 0, count: 12) + bytes }
}

/// The destination, value and input of a transaction.
struct Call: Equatable {
  var to: EthereumAddress
  var value: Wei = 0
  var input: [UInt8] = []
}

/// The transfer that a transaction asks for. The receipt shows whether it happened.
struct Intent: Hashable {
  var asset: String
  var to: EthereumAddress
  var amount: Wei
}

/// ETH or an ERC-20 token, with its limits.
struct EthereumAsset: Equatable {
  /// The selector of `transfer(address,uint256)`.
  private static let transfer: [UInt8] = [0xA9, 0x05, 0x9C, 0xBB]

  var name: String
  /// The token's contract, or `nil` for ETH.
  var contract: EthereumAddress?
  var decimals = 18
  var collectMin: Wei = 0
  var hotMin: Wei = 0
  var hotMax: Wei?

  var isToken: Bool { contract != nil }
  /// The token as the setting `tokens` names it.
  var definition: String { "\(name):\(contract ?? .zero):\(decimals)" }
  /// The smallest amount in Castle's units that the chain can carry.
  var step: Units { units(1, roundingUp: true) }
  private var whole: Wei { (0..<decimals).reduce(1) { product, _ in product * 10 } }

  /// Converts to units of 10^-8, up to `Amount.limit`.
  func units(_ amount: Wei, roundingUp: Bool = false) -> Units {
    let (coins, rest) = max(-wei(Amount.limit), min(amount, wei(Amount.limit)))
      .quotientAndRemainder(dividingBy: whole)
    return coins * Amount.one + (rest * Amount.one + (roundingUp ? whole - 1 : 0)) / whole
  }

  /// Converts from units of 10^-8, rounding down.
  func wei(_ units: Units) -> Wei {
    let (coins, rest) = units.quotientAndRemainder(dividingBy: Amount.one)
    return coins * whole + rest * whole / Amount.one
  }

  func text(_ amount: Wei) -> String {
    // Castle's decimals would show a smaller amount as 0.
    guard amount > 0, units(amount) == 0 else { return "\(Amount.text(units(amount))) \(name)" }
    return "0.\(String(whole + amount).dropFirst()) \(name)"
  }

  func call(paying amount: Wei, to recipient: EthereumAddress) -> Call {
    contract.map { Call(to: $0, input: Self.transfer + recipient.word + amount.word) }
      ?? Call(to: recipient, value: amount)
  }

  /// Returns the transfer if this is exactly the call that `call(paying:to:)` makes for it.
  func intent(of made: Call) -> Intent? {
    var intent = Intent(asset: name, to: made.to, amount: made.value)
    if isToken, made.input.count == 68 {
      intent.to = EthereumAddress(last20: made.input[..<36])
      intent.amount = Wei(bigEndianBytes: made.input[36...])
    }
    return call(paying: intent.amount, to: intent.to) == made ? intent : nil
  }
}

extension JSONValue {
  static func data(_ bytes: [UInt8]) -> JSONValue { .string("0x" + Hex.encode(bytes)) }
  static func quantity(_ number: some BinaryInteger) -> JSONValue {
    .string("0x" + String(number, radix: 16))
  }

  /// The bytes of a string such as `0x01ff`.
  var data: [UInt8]? {
    text.flatMap { $0.utf8.starts(with: "0x".utf8) ? Hex.decode($0.utf8.dropFirst(2)) : nil }
  }

  /// The number in a string such as `0x1ff`.
  var quantity: Wei? {
    guard let text, text.hasPrefix("0x"), (3...66).contains(text.utf8.count) else { return nil }
    let digits = (text.utf8.count.isMultiple(of: 2) ? "" : "0") + text.dropFirst(2)
    return Hex.decode(digits.utf8).map { Wei(bigEndianBytes: $0) }
  }

  /// A quantity so small that two can be multiplied: a height, a nonce, an amount of gas or its price.
  var count: Int64? { quantity.flatMap { $0 < Self.countLimit ? Int64($0) : nil } }

  func data(at name: String) throws -> [UInt8] { try require(self[name]?.data, name) }
  func quantity(at name: String) throws -> Wei { try require(self[name]?.quantity, name) }
  func count(at name: String) throws -> Int64 { try require(self[name]?.count, name) }
  func hash(at name: String) throws -> String { "0x" + Hex.encode(try data(at: name, count: 32)) }
  func address(at name: String) throws -> EthereumAddress {
    EthereumAddress(last20: try data(at: name, count: 20))
  }

  func data(at name: String, count: Int) throws -> [UInt8] {
    try require(self[name]?.data.flatMap { $0.count == count ? $0 : nil }, name)
  }
}
