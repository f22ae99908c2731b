// StateReadingTests: exctl rejects a state whose funds do not add up, or that has diverged.

import Raft
import Schema
import Storage
import TestSupport
import Testing
import Wire

@testable import Replica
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

  @Test func `a recovery rejects a fenced state`() throws {
    let folder = TemporaryDirectory("fence")
    var machine = StateMachine()
    var rows = RowBatch()
    machine.collectRows(into: &rows)
    // Version 1 of the record, with no samples and a fence.
    rows.put(ReplicaRows.recordKey, [0, 1, 0, 0, 1] + Array(1...40))
    let store = try StateStore.open(path: folder.path)
    try store.write(rows)
    try store.flush()
    store.close()
    #expect(message { try StateReading.agreedContents(folder.path) }.contains("has diverged"))
  }
}
