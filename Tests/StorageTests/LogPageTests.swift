// LogPageTests: exported and archived log pages decode to the same entries or are rejected.

import Raft
import Storage
import Support
import TestSupport
import Testing
import Wire

@Suite struct LogPageTests {
  static let genesis = [UInt8](repeating: 7, count: 32)

  static func page(_ count: Int, _ random: inout SeededRandom) -> LogPage {
    var (term, index) = (Term(3), LogIndex(41))
    let after = EntryID(term: term, index: index)
    let entries = (0..<count).map { _ in
      (term, index) = (Term(term.value + random.next() % 2), index.next)
      let payload = random.bytes(Int(random.next() % 50))
      return Entry(id: EntryID(term: term, index: index), kind: .command, payload: payload)
    }
    return LogPage(genesisHash: genesis, exchange: 0xabcd, after: after, entries: entries)
  }

  @Test(arguments: [0, 1, 40]) func `a page of entries round-trips`(_ count: Int) throws {
    var random = SeededRandom(UInt64(count))
    let page = Self.page(count, &random)
    #expect(try LogPage(decoding: page.encoded) == page)
    let packed = Gzip.compress(page.encoded, effort: 6)
    #expect(Gzip.expand(packed, bytesMax: LogPage.bytesMax) == page.encoded)
  }

  @Test func `every corrupt byte and truncation is detected`() throws {
    var random = SeededRandom(5)
    let bytes = Self.page(8, &random).encoded
    for position in bytes.indices {
      var damaged = bytes
      damaged[position] ^= 1 << UInt8(random.next() % 8)
      #expect(throws: WireError.self) { try LogPage(decoding: damaged) }
      #expect(throws: WireError.self) { try LogPage(decoding: Array(bytes[..<position])) }
    }
    let packed = Gzip.compress(bytes, effort: 6)
    #expect(Gzip.expand(Array(packed.dropLast()), bytesMax: bytes.count) == nil)
    #expect(Gzip.expand(packed, bytesMax: bytes.count - 1) == nil)
  }
}
