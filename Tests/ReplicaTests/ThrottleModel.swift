// ThrottleModel: the throttles of a cluster around one model of the outcome table, without Raft.
//
// An admitted write is recorded at once and expires after `lifetime` seconds.

import Schema

@testable import Replica

struct ThrottleModel {
  typealias Usage = OutcomeTable.Usage

  var throttles: [WriteThrottle]
  var lifetime = WriteThrottle.lifetime
  var lacksSpace = false
  private(set) var table = Usage()
  private var recorded = Usage()
  private var usage: [UInt64: Usage] = [:]
  /// The outcomes that expire in each second.
  private var expiring: [Int: (total: Usage, outcomes: [(account: UInt64, bytes: Int)])] = [:]
  private var intervals = 0

  init(slots: Int, nodes: Int = 3) {
    var settings = ReplicaSettings()
    settings.duplicatesMax = slots
    settings.duplicateBytesMax = slots * 350
    throttles = Array(repeating: WriteThrottle(settings), count: nodes)
    advance()
  }

  /// Submits a write whose reply has `bytes` bytes. Returns whether it was admitted.
  mutating func submit(_ kind: WriteClass, from account: UInt64, at node: Int, bytes: Int = 100)
    -> Bool
  {
    let own = usage[account] ?? Usage()
    guard
      throttles[node].admit(
        WriteThrottle.Write(account: AccountID(account), kind: kind), table: table, own: own,
        pending: 0, lacksSpace: lacksSpace)
    else { return false }
    let second = intervals / 10 + lifetime
    table.add(1, bytes)
    recorded.add(1, bytes)
    usage[account, default: Usage()].add(1, bytes)
    expiring[second, default: (Usage(), [])].total.add(1, bytes)
    expiring[second]?.outcomes.append((account, bytes))
    return true
  }

  /// Advances time by one interval, which is a tenth of a second.
  mutating func advance() {
    intervals += 1
    let second = intervals / 10
    for (account, bytes) in expiring.removeValue(forKey: second)?.outcomes ?? [] {
      table.add(-1, -bytes)
      usage[account]?.add(-1, -bytes)
    }
    let (expiring, nodes) = (expiring, throttles.count)
    for node in throttles.indices {
      throttles[node].update(
        Int64(intervals) * WriteThrottle.interval, table: table, recorded: recorded, nodes: nodes,
        publisherDebt: 0, expiring: { expiring[second + $0]?.total ?? Usage() })
    }
  }

  /// Offers `rate` writes for one second, in turn from `accounts` and at `nodes`. Returns the
  /// number admitted.
  mutating func flood(
    _ kind: WriteClass = .order, rate: Int, accounts: Int = 4, nodes: Int = 3, bytes: Int = 100
  ) -> Int {
    var admitted = 0
    for number in 0..<rate {
      let account = UInt64(2000 + number / nodes % accounts)
      if submit(kind, from: account, at: number % nodes, bytes: bytes) { admitted += 1 }
      if (number + 1) % (rate / 10) == 0 { advance() }
    }
    return admitted
  }
}
