// Listing a symbol halted, and correcting its tick and step size while it has no orders.

import Schema
import Testing
import Wire

@testable import Engine
@testable import EngineSupport

@Suite struct SymbolCorrectionTests {
  private func world() -> World {
    var world = World()
    world.begin()
    return world
  }

  private func listing(halted: Bool) -> Command {
    var symbol = AddSymbol(
      name: "NEW", base: "BASE", quote: "QUOTE", filters: World.filters(), makerRate: 0,
      takerRate: 0)
    symbol.isHalted = halted
    return .addSymbol(symbol)
  }

  private func resize(tick: Int64, step: Int64) -> Command {
    .setSymbolFilters(
      SetSymbolFilters(symbol: World.first, filters: World.filters(tick: tick, step: step)))
  }

  @Test func `a symbol listed as halted accepts orders only after it is resumed`() {
    var world = world()
    #expect(world.run(listing(halted: true)) == .symbol(World.third))
    let order = World.limit(0, .buy, 100, at: 10_000, id: "a", symbol: World.third)
    #expect(world.run(order).rejection == .marketClosed)
    world.run(.setSymbolStatus(SetSymbolStatus(symbol: World.third, status: .trading)))
    #expect(world.run(order).placed != nil)
  }

  @Test func `tick and step size can change freely only while no order is open`() {
    var world = world()
    #expect(world.run(resize(tick: 100, step: 10)) == .done)
    #expect(world.run(World.limit(0, .buy, 100, at: 10_050, id: "a")).rejection == .filterPrice)
    #expect(world.run(resize(tick: 50, step: 20)) == .done)
    #expect(world.run(World.limit(0, .buy, 110, at: 10_050, id: "a")).rejection == .filterLotSize)
    #expect(world.run(World.limit(0, .buy, 100, at: 10_050, id: "a")).placed != nil)
    #expect(world.run(resize(tick: 100, step: 20)).rejection == .invalidDefinition)
    #expect(world.run(resize(tick: 50, step: 40)).rejection == .invalidDefinition)
    #expect(world.run(World.cancel(0, order: 1)).rejection == nil)
    #expect(world.run(resize(tick: 100, step: 40)) == .done)
  }

  @Test(arguments: [false, true])
  func `only a halted listing uses the new command layout`(halted: Bool) {
    let header = CommandHeader(
      requestID: RequestID(0, 0, 0, 1), key: .admin, timestamp: 0, deadline: .max)
    let request = Request(header: header, command: listing(halted: halted))
    var writer = ByteWriter(capacity: 256)
    CommandCodec.encode(request, into: &writer)
    #expect(writer.bytes[3] == (halted ? 3 : 2))
    #expect(CommandCodec.roundTrips(request))
  }
}
