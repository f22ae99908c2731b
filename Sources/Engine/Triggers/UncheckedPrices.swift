// UncheckedPrices: the prices of one symbol that have not been checked for triggers yet.
//
// They get rows only if the check spans log entries. A row holds the prices of one block of numbers.
// Invariant: between commands, the rows hold exactly the remaining prices.
// Not here: the check (SymbolTriggers).

import Schema
import Wire

/// The prices that counted for stops at one moment. See `Exchange.nextPriceNumber`.
struct NumberedPrices {
  var number: Int64
  var prices: StopPrices
}

/// A queue of prices, without consecutive duplicates.
struct UncheckedPrices {
  private static let blockLength: Int64 = 256

  private var prices: [NumberedPrices] = []
  private var next = 0
  private var rows: [(block: Int64, value: [UInt8])] = []

  var first: NumberedPrices? { next < prices.count ? prices[next] : nil }
  var second: NumberedPrices? { next + 1 < prices.count ? prices[next + 1] : nil }

  mutating func append(_ new: NumberedPrices) {
    if prices.last?.prices != new.prices { prices.append(new) }
  }

  /// Removes the first price. Call `store` before the command ends, unless none remains.
  mutating func removeFirst(_ symbol: SymbolIndex, _ writer: inout RowWriter) {
    next += 1
    if next == prices.count { removeAll(symbol, &writer) }
  }

  mutating func removeAll(_ symbol: SymbolIndex, _ writer: inout RowWriter) {
    prices.removeAll(keepingCapacity: true)
    next = 0
    if !rows.isEmpty { store(symbol, &writer) }
  }

  /// Writes the rows that have changed.
  mutating func store(_ symbol: SymbolIndex, _ writer: inout RowWriter) {
    var (old, rest) = (exchange(&rows, with: [])[...], prices[next...])
    while let row = old.first, first.map({ row.block < $0.number / Self.blockLength }) ?? true {
      writer.write(Self.key(symbol, row.block), nil, insteadOf: old.removeFirst().value)
    }
    while let block = rest.first.map({ $0.number / Self.blockLength }) {
      let own = rest.prefix { $0.number / Self.blockLength == block }
      rest.removeFirst(own.count)
      // Version 2 has two prices for each number.
      let hasPairs = own.contains { $0.prices.low != $0.prices.high }
      var value = ByteWriter(capacity: 1 + 17 * own.count)
      value.u8(hasPairs ? 2 : 1)
      for one in own {
        value.u8(UInt8(one.number % Self.blockLength))
        value.i64(one.prices.low)
        if hasPairs { value.i64(one.prices.high) }
      }
      writer.write(Self.key(symbol, block), value.bytes, insteadOf: old.popFirst()?.value)
      rows.append((block, value.bytes))
    }
  }

  private static func key(_ symbol: SymbolIndex, _ block: Int64) -> [UInt8] {
    RowKeys.of(RowKind.uncheckedPrices, UInt64(block), SymbolTable.id(symbol).value)
  }

  fileprivate mutating func load(_ block: Int64, _ value: [UInt8]) throws(WireError) {
    guard (0..<Int64.max / Self.blockLength).contains(block) else { throw .invalid("price row") }
    var reader = ByteReader(value)
    let hasPairs = try reader.rowVersion(upTo: 2) == 2
    repeat {
      let (number, low) = (block * Self.blockLength + Int64(try reader.u8()), try reader.i64())
      let high = hasPairs ? try reader.i64() : low
      guard low > 0, high >= low, number > prices.last?.number ?? 0 else {
        throw .invalid("price row")
      }
      prices.append(NumberedPrices(number: number, prices: StopPrices(low: low, high: high)))
    } while reader.left > 0
    rows.append((block, value))
  }
}

extension Exchange {
  /// Loads the prices, which must precede the orders.
  mutating func loadUncheckedPrices(_ rows: any RowReader) throws {
    try each(rows, RowKind.uncheckedPrices) { exchange, key, value, _ throws(WireError) in
      var reader = ByteReader(key)
      try reader.keyStart(RowKind.uncheckedPrices)
      let block = try reader.i64()
      guard let symbol = exchange.symbols.index(of: SymbolID(try reader.u32())) else {
        throw .invalid("price row")
      }
      try reader.finish()
      exchange.triggers.open(symbol)
      try exchange.triggers[symbol].prices.load(block, value)
    }
  }
}
