// TableTests: compares the compact tables of definitions, fingerprints and orders with simple
// models.

import TestSupport
import Testing
import Wire

@testable import Engine
@testable import EngineSupport
@testable import Schema

@Suite struct TableTests {
  @Test(arguments: seeds(1...5))
  func `the word map agrees with a dictionary`(seed: UInt64) {
    var random = SeededRandom(test: seed)
    var map = FingerprintMap(bits: 2)
    var model: [UInt64: UInt64] = [:]
    for _ in 0..<3_000 {
      // Mix adjacent and random keys. The table treats 0 and 1 as the same.
      let key = UInt64(random.chance(50) ? random.pick(1...400) : random.pick(1...Int64.max))
      let word = UInt64(random.pick(0...9))
      map.set(key, word)
      model[key] = word
      #expect(map.count == model.count)
    }
    for (key, word) in model { #expect(map[key] == word) }
    for _ in 0..<1_000 {
      let key = UInt64(random.pick(1...1_000))
      #expect(map[key] == model[key])
    }
  }

  @Test func `the word map stores a zero fingerprint separately`() {
    var map = FingerprintMap()
    #expect(map[0] == nil)
    map.set(0, 7)
    #expect(map[0] == 7 && map.count == 1)
  }

  @Test func `definition rows return the last value stored`() {
    var random = SeededRandom(test: 11)
    var rows = DefinitionRows()
    var model: [[UInt8]] = []
    for step in 0..<6_000 {
      let count = Int(random.pick(0...(step % 50 == 0 ? Int64(DefinitionRows.bytesMax) : 300)))
      let row = (0..<count).map { UInt8(truncatingIfNeeded: $0 &+ step) }
      if model.isEmpty || random.chance(60) {
        rows.append(row)
        model.append(row)
      } else {
        let number = Int(random.pick(0...Int64(model.count - 1)))
        // Half of the replacements keep their length, as when a key is revoked.
        let same = random.chance(50) ? model[number].map { $0 &+ 1 } : row
        rows.replace(number, same)
        model[number] = same
      }
    }
    #expect(rows.count == model.count)
    for (number, row) in model.enumerated() { #expect(rows[number] == row) }
  }

  @Test func `repeatedly replacing a row does not grow memory`() {
    var rows = DefinitionRows()
    for number in 0..<100 { rows.append([UInt8](repeating: UInt8(number), count: 44)) }
    let pages = rows.pageCount
    for step in 0..<100_000 {
      // Vary the length across a multiple of four, as toggling an account's switch does.
      let row = [UInt8](repeating: UInt8(truncatingIfNeeded: step), count: 44 + step % 4)
      rows.replace(step % 7, row)
      if step % 997 == 0 { #expect(rows[step % 7] == row) }
    }
    #expect(rows.pageCount == pages)
    for number in 7..<100 {
      #expect(rows[number] == [UInt8](repeating: UInt8(number), count: 44))
    }
  }

  @Test(arguments: seeds(1...10))
  func `an order stored in parts is reassembled unchanged`(seed: UInt64) {
    var random = SeededRandom(test: seed)
    var slab = OrderSlab()
    var model: [Int32: OrderView] = [:]
    for step in 0..<2_000 {
      var view = Self.validOrder(CodecTests.view(&random), OrderID(Int64(step)))
      if random.chance(50) {
        // An unconditional order has no data stored outside the table.
        view.extras = .none
        view.strategyID = 0
        view.strategyType = 0
        view.quoteOrderQuantity = 0
        view.workingAt = view.createdAt
      }
      if model.isEmpty || random.chance(50) {
        let record = OrderRecord(
          view.id, view.side, price: 1, remaining: 1, account: AccountIndex(7),
          symbol: SymbolIndex(8))
        let slot = slab.add(record, view, priority: 1, fingerprint: UInt64(step))
        model[slot] = view
      } else if let slot = model.keys.sorted().randomElement(using: &random) {
        if random.chance(50), let old = model[slot] {
          view.id = old.id
          view.side = old.side
          slab[view: slot] = view
          model[slot] = view
        } else if random.chance(50) {
          slab[view: slot].extras.amendments &+= 1
          slab[view: slot].executed &+= 1
          model[slot]?.extras.amendments &+= 1
          model[slot]?.executed &+= 1
        } else {
          _ = slab.remove(slot)
          model[slot] = nil
        }
      }
    }
    for (slot, view) in model { #expect(slab[view: slot] == view) }
  }

  /// Returns a valid order, with rates within their limit and the test's account and symbol.
  private static func validOrder(_ view: OrderView, _ id: OrderID) -> OrderView {
    var view = view
    view.id = id
    view.account = AccountID(AccountIndex(7), SerialIDs())
    view.symbol = SymbolTable.id(SymbolIndex(8))
    view.makerRate = Int64(UInt64(bitPattern: view.makerRate) % UInt64(Amounts.rateMax + 1))
    view.takerRate = Int64(UInt64(bitPattern: view.takerRate) % UInt64(Amounts.rateMax + 1))
    return view
  }
}
