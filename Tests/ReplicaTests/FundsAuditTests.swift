// FundsAuditTests: the audit finds every changed or negative balance.

import Schema
import Storage
import Testing
import Wire

@testable import Replica

@Suite struct FundsAuditTests {
  private static func store(_ balances: [(account: AccountID, asset: UInt32, Int64, Int64)])
    -> MemoryStore
  {
    var batch = RowBatch()
    for (account, asset, free, locked) in balances {
      var value = ByteWriter()
      value.u8(1)
      value.i64(free)
      value.i64(locked)
      batch.put(EngineRows.balanceKey(account: account, asset: AssetID(asset)), value.bytes)
    }
    let store = MemoryStore()
    store.write(batch)
    return store
  }

  @Test(arguments: 1...20 as ClosedRange<UInt64>)
  func `one unit too many or too few in any balance is found`(seed: UInt64) throws {
    var random = SeededRandom(seed)
    var balances: [(account: AccountID, asset: UInt32, Int64, Int64)] = []
    for asset in [7, 2, 4] as [UInt32] {
      var total: Int64 = 0
      for account in 1001...1010 as ClosedRange<UInt64> {
        let (free, locked) = (Int64(1 + random.next() >> 8), Int64(1 + random.next() >> 8))
        balances.append((AccountID(account), asset, free, locked))
        total += free + locked
      }
      balances.append((.custody, asset, -total, 0))
    }
    #expect(try FundsAudit.problems(in: Self.store(balances)) == [])
    let (place, change) = (Int(random.next() % 33), seed % 2 == 0 ? 1 : -1 as Int64)
    balances[place].2 += change
    #expect(
      try FundsAudit.problems(in: Self.store(balances))
        == ["the balances of asset \(balances[place].asset) sum to \(change) units instead of 0"])
  }

  @Test func `a negative balance is found although the sum is zero`() throws {
    let store = Self.store([(AccountID(1001), 1, -5, 0), (AccountID(1002), 1, 5, 0)])
    #expect(
      try FundsAudit.problems(in: store) == ["account 1001 has a negative balance of asset 1"])
  }
}
