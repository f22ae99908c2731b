// Genesis: parses the JSON file that defines a new cluster's name, assets, symbols and discount.
//
// Invariants: equivalent files produce the same hash and commands on every node, regardless of
// formatting or encoding; peers reject a node whose hash differs.
// Not here: loading the file and finding an existing cluster's hash (Node), applying the commands
// (Engine).

import Gateway
import Schema
import Support
import Wire

/// A one-line description of why a genesis is invalid.
public struct GenesisError: Error, Equatable, Sendable, CustomStringConvertible {
  /// For example `genesis: symbols[0].tickSize is missing`.
  public let description: String

  init(_ reason: String) { description = "genesis: \(reason)" }
}

/// Parses and validates genesis files.
public enum Genesis {
  /// The maximum size of a genesis, in bytes.
  public static let bytesMax = 1 << 20

  /// The highest commission that needs no confirmation: 1 %, in units of 10^-8. A higher one is
  /// usually a percentage without its percent sign, since 0.1 means 10 %.
  public static let usualFeeMax: Int64 = 1_000_000

  /// The field that confirms commissions above `usualFeeMax`.
  private static let feeConfirmation = "allowHighFees"

  /// The default genesis: a demo exchange with BTCUSDT and ETHUSDT.
  public static let standard = [UInt8](
    """
    {
      "clusterId": "castle-demo",
      "assets": [
        {"name": "BTC", "scale": 8},
        {"name": "ETH", "scale": 8},
        {"name": "USDT", "scale": 8}
      ],
      "symbols": [
        {
          "name": "BTCUSDT", "base": "BTC", "quote": "USDT",
          "tickSize": "0.01", "stepSize": "0.00001", "minNotional": "5",
          "makerFee": "0.001", "takerFee": "0.001"
        },
        {
          "name": "ETHUSDT", "base": "ETH", "quote": "USDT",
          "tickSize": "0.01", "stepSize": "0.0001", "minNotional": "5",
          "makerFee": "0.001", "takerFee": "0.001"
        }
      ]
    }

    """.utf8)

  /// A parsed genesis.
  public struct Contents: Sendable {
    public var clusterID: String
    /// The SHA-256 of `text`, by which nodes identify their cluster.
    public var hash: [UInt8]
    /// The canonical text, as written by `GenesisText`.
    public var text: [UInt8]
    /// The commands of the first log entry, starting with the genesis mark.
    public var commands: [Command]
    /// Set if a commission above `usualFeeMax` is not confirmed, or a scale is null. This stops a new cluster only, so
    /// that existing ones still start.
    public var likelyMistake: GenesisError?

    init(clusterID: String, hash: [UInt8], text: [UInt8], commands: [Command]) {
      self.clusterID = clusterID
      self.hash = hash
      self.text = text
      self.commands = commands
    }

    /// Creates the contents for a node that joins an existing cluster: only the genesis mark and
    /// hash.
    public init(bootstrappedElsewhere hash: [UInt8]) {
      let mark = Command.genesis(GenesisMark(clusterID: "", hash: hash))
      self.init(clusterID: "", hash: hash, text: [], commands: [mark])
    }

    /// Returns a copy whose genesis hash is replaced by `hash`, the one the cluster was
    /// bootstrapped with.
    public func named(_ hash: [UInt8]) -> Contents {
      var renamed = self
      renamed.hash = hash
      renamed.commands[0] = .genesis(GenesisMark(clusterID: clusterID, hash: hash))
      return renamed
    }
  }

  /// Parses a genesis in UTF-8. Rejects unknown fields, duplicate names and references to unknown
  /// assets.
  public static func read(_ file: [UInt8]) throws(GenesisError) -> Contents {
    let strict: [UInt8]
    do throws(PlainText.Undecodable) {
      strict = RelaxedJSON.removed(from: try PlainText(file))
    } catch {
      throw GenesisError("the text \(error)")
    }
    do throws(AdminFailure) {
      return try read(withPlainReferences(try json(strict)))
    } catch {
      throw GenesisError(error.message)
    }
  }

  /// Formats a hash as 64 hexadecimal digits, as shown in handshake errors.
  public static func hex(_ hash: [UInt8]) -> String { Hex.encode(hash) }

  private static func json(_ text: [UInt8]) throws(AdminFailure) -> JSONValue {
    if let problem = RelaxedJSON.problem(in: text) { throw AdminFailure(400, problem) }
    do throws(JSONValue.Failure) {
      return try JSONValue.parse(text, bytesMax: bytesMax)
    } catch {
      let line = 1 + text.prefix(error.offset).count { $0 == 0x0A }
      throw AdminFailure(400, "line \(line): not JSON: \(error.reason)")
    }
  }

  private static func read(_ json: JSONValue) throws(AdminFailure) -> Contents {
    var fields = try AdminFields(json)
    let clusterID = try fields.text("clusterId")
    guard isClusterID(clusterID) else {
      throw fields.invalid("clusterId", "must be 1 to 64 of A-Z, a-z, 0-9, '.', '_' and '-'")
    }
    let assetValues = try fields.optionalElements("assets") ?? []
    let symbolValues = try fields.optionalElements("symbols") ?? []
    let discountValue = fields.value("discount")
    let allowsHighFees = try fields.optionalFlag(feeConfirmation) ?? false
    try fields.finish()

    let text = GenesisText.of(withoutConfirmation(json))
    let hash = SHA256.of(text)
    var commands: [Command] = [.genesis(GenesisMark(clusterID: clusterID, hash: hash))]
    // The engine numbers assets and symbols from 1, in the order of the commands.
    var scales: [String: Int] = [:]
    var assetIDs: [String: AssetID] = [:]
    for (i, value) in assetValues.enumerated() {
      var item = try AdminFields(value, prefix: "assets[\(i)].")
      let asset = try SymbolDefinition.asset(&item)
      try item.finish()
      guard scales.updateValue(Int(asset.scale), forKey: asset.name) == nil else {
        throw item.invalid("name", "is duplicated: \(asset.name)")
      }
      assetIDs[asset.name] = AssetID(UInt32(i) + 1)
      commands.append(.addAsset(asset))
    }
    let discount = try discountValue.map { value throws(AdminFailure) in
      try Self.discount(value) { assetIDs[$0] }
    }
    var names: Set<String> = []
    var offers: [Command] = []
    var limits: [Command] = []
    for (i, value) in symbolValues.enumerated() {
      var item = try AdminFields(value, prefix: "symbols[\(i)].")
      // A running cluster reads its file again at each start, so no form that it has accepted may become an error.
      var symbol = try SymbolDefinition.symbol(&item) { scales[$0].map { AmountUnit(scale: $0) } }
      // The symbols are added before the behaviour version is set, which a slippage limit needs.
      if symbol.filters.rules.slippageLimit != 0 {
        let set = SetSymbolFilters(symbol: SymbolID(UInt32(i) + 1), filters: symbol.filters)
        limits.append(.setSymbolFilters(set))
        symbol.filters.rules.slippageLimit = 0
      }
      if try item.optionalFlag("discount") ?? false {
        guard discount != nil else {
          throw item.invalid("discount", "is true, but the genesis names no discount asset")
        }
        let offer = SetSymbolDiscount(symbol: SymbolID(UInt32(i) + 1), isOffered: true)
        offers.append(.setSymbolDiscount(offer))
      }
      try item.finish()
      guard names.insert(symbol.name).inserted else {
        throw item.invalid("name", "is duplicated: \(symbol.name)")
      }
      commands.append(.addSymbol(symbol))
    }
    if let discount { commands.append(.setDiscount(discount)) }
    commands += offers
    // The leader lowers this to the newest version that all members support.
    commands.append(.setBehaviour(SetBehaviour(version: Behaviour.newest)))
    commands += limits
    var contents = Contents(clusterID: clusterID, hash: hash, text: text, commands: commands)
    contents.likelyMistake =
      nullScale(in: assetValues) ?? (allowsHighFees ? nil : highFee(in: commands))
    return contents
  }

  /// Returns the genesis with every reference to an asset spelled as assets are named, so that its hash does not
  /// depend on case or spacing.
  private static func withPlainReferences(_ json: JSONValue) -> JSONValue {
    switch json {
    case .array(let elements): .array(elements.map(withPlainReferences))
    case .object(let fields):
      .object(
        fields.map { field in
          guard ["base", "quote", "asset"].contains(field.name),
            case .string(let name) = field.value
          else { return .init(name: field.name, value: withPlainReferences(field.value)) }
          return .init(name: field.name, value: .string(PastedText.word(name).uppercased()))
        })
    default: json
    }
  }

  /// Returns the genesis without its `allowHighFees` field. That field is not part of the genesis
  /// hash, so adding it to a file does not change the cluster's identity.
  private static func withoutConfirmation(_ json: JSONValue) -> JSONValue {
    guard case .object(let fields) = json else { return json }
    return .object(fields.filter { $0.name != feeConfirmation })
  }

  private static func nullScale(in assets: [JSONValue]) -> GenesisError? {
    assets.firstIndex { $0["scale"] == .null }.map {
      GenesisError(
        "assets[\($0)].scale is null, and a scale can never be changed; give the number of decimal places, 0 to 8"
      )
    }
  }

  private static func highFee(in commands: [Command]) -> GenesisError? {
    for case .addSymbol(let symbol) in commands {
      for (field, rate) in [("makerFee", symbol.makerRate), ("takerFee", symbol.takerRate)]
      where rate > usualFeeMax {
        return GenesisError(
          "\(field) of \(symbol.name) is a commission of \(percent(rate)) % (0.001 means 0.1 %); "
            + "correct it, or add \"\(feeConfirmation)\": true next to clusterId")
      }
    }
    return nil
  }

  /// Formats a commission rate as a percentage, without trailing zeros or the percent sign.
  public static func percent(_ rate: Int64) -> String {
    var text = Decimal.text(rate, scale: 6, decimals: 6)
    while text.hasSuffix("0") { text.removeLast() }
    return text.hasSuffix(".") ? String(text.dropLast()) : text
  }

  /// Parses `{"asset", "factor"}`: the discount asset, and the multiplier on standard commission
  /// paid in it.
  private static func discount(
    _ value: JSONValue, idOf: (String) -> AssetID?
  ) throws(AdminFailure) -> DiscountSettings {
    var fields = try AdminFields(value, prefix: "discount.")
    let name = try fields.text("asset")
    guard let asset = idOf(name) else {
      throw fields.invalid("asset", "is not a known asset: \(name)")
    }
    let factor = try SymbolDefinition.factor(&fields)
    try fields.finish()
    return DiscountSettings(asset: asset, factor: factor)
  }

  private static func isClusterID(_ text: String) -> Bool {
    AdminNames.isName(text)
  }
}

/// Validates names chosen by operators.
enum AdminNames {
  /// Returns whether `text` matches `[A-Za-z0-9._-]{1,64}`.
  static func isName(_ text: String) -> Bool {
    (1...64).contains(text.utf8.count)
      && text.utf8.allSatisfy { byte in
        switch byte {
        case 0x30...0x39, 0x41...0x5A, 0x61...0x7A: true
        case UInt8(ascii: "."), UInt8(ascii: "_"), UInt8(ascii: "-"): true
        default: false
        }
      }
  }
}
