// GenesisText: the canonical text of a genesis. Its SHA-256 identifies a new cluster.
//
// The layout matches the default genesis, whose hash therefore stays the same. The text is itself a
// valid genesis.
// Invariant: the canonical text of a genesis never changes.
// Not here: validation (Genesis).

import Support

/// Writes the canonical text of a genesis that contains only known fields.
struct GenesisText {
  /// These fields come first. The others follow in alphabetical order.
  private static let first = [
    "clusterId", "assets", "symbols", "name", "base", "quote", "tickSize", "stepSize",
    "minNotional", "makerFee", "takerFee",
  ]
  /// These fields hold names, which must not be normalised as numbers even if they are all digits.
  private static let names: Set = ["clusterId", "name", "base", "quote", "asset"]
  /// The maximum number of fields per line.
  private static let rowMax = 3

  private(set) var text = ""

  /// Returns the canonical text.
  static func of(_ genesis: JSONValue) -> [UInt8] {
    var writer = GenesisText()
    writer.write(genesis, "", indent: "", perRow: 1)
    return Array((writer.text + "\n").utf8)
  }

  /// `name` is the name of the field that holds the value.
  private mutating func write(
    _ value: JSONValue, _ name: String, indent: String, perRow: Int = rowMax
  ) {
    switch value {
    case .null: text += "null"
    case .bool(let flag): text += flag ? "true" : "false"
    case .number(let word), .string(let word):
      let plain = Self.names.contains(name) ? word : Self.plain(word)
      text += name == "scale" ? plain : "\"\(plain)\""
    case .array(let elements):
      text += "[\n"
      for (i, element) in elements.enumerated() {
        text += indent + "  "
        write(element, name, indent: indent + "  ")
        text += i + 1 < elements.count ? ",\n" : "\n"
      }
      text += indent + "]"
    case .object(let fields): write(Self.ordered(fields), indent: indent, perRow: perRow)
    }
  }

  private mutating func write(_ fields: [JSONValue.Field], indent: String, perRow: Int) {
    let isRow = perRow > 1 && fields.count <= perRow
    text += "{"
    for (i, field) in fields.enumerated() {
      if !isRow, i.isMultiple(of: perRow) { text += "\n" + indent + "  " }
      text += "\"\(field.name)\": "
      write(field.value, field.name, indent: indent + "  ")
      if i + 1 < fields.count { text += isRow || !(i + 1).isMultiple(of: perRow) ? ", " : "," }
    }
    text += isRow ? "}" : "\n" + indent + "}"
  }

  /// Sorts the fields, dropping nulls and empty arrays.
  private static func ordered(_ fields: [JSONValue.Field]) -> [JSONValue.Field] {
    func rank(_ field: JSONValue.Field) -> Int { first.firstIndex(of: field.name) ?? first.count }
    return fields.filter { $0.value != .null && $0.value != .array([]) }
      .sorted { (rank($0), $0.name) < (rank($1), $1.name) }
  }

  /// Normalises a number by removing a plus sign and redundant zeros.
  private static func plain(_ number: String) -> String {
    if let integer = Int64(number) { return String(integer) }
    let halves = number.split(separator: ".", omittingEmptySubsequences: false)
    let whole = halves[0].drop { $0 == "0" }
    let fraction = String(
      (halves.count > 1 ? halves[1] : "").reversed().drop { $0 == "0" }.reversed())
    return (whole.isEmpty ? "0" : whole) + (fraction.isEmpty ? "" : "." + fraction)
  }
}
