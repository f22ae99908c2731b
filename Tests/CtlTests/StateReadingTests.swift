// StateReadingTests: `snapshot verify` audits the funds of a snapshot and of its trial restore.

import Raft
import Schema
import Storage
import TestSupport
import Testing
import Wire

@testable import exctl

@Suite struct StateReadingTests {
  @Test func `a state whose balances do not sum to zero is rejected`() throws {
    let folder = TemporaryDirectory("audit")
    let state: String
    do {
      state = try DataDirectory.open(
        path: folder.path, node: NodeID(1), genesisHash: Array(repeating: 1, count: 32),
        randomIncarnation: 1
      ).statePath
    }
    var value = ByteWriter()
    value.u8(1)
    value.i64(5)
    value.i64(0)
    var rows = RowBatch()
    rows.put(EngineRows.balanceKey(account: AccountID(1001), asset: AssetID(1)), value.bytes)
    let store = try StateStore.open(path: state)
    try store.write(rows)
    try store.flush()
    store.close()

    let problem = "the funds audit failed: the balances of asset 1 sum to 5 units instead of 0"
    #expect(message { try StateReading.totals(state) }.contains(problem))
    #expect(message { try StateReading.audit(dataDirectory: folder.path) }.contains(problem))
  }
}
