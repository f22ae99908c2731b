// RetryTable: the retries of executed requests, which wait for their first reply to be read from
// the state store.
//
// Invariants:
//   * A retry that cannot be answered ends as unknown. It is never executed or reported as shed.
//   * One account's retries take at most their share of the table.
// Not here: finding the row (OutcomeTable), and the thread that reads it (Node).

import Schema
import Wire

/// A request to read the first reply to a retried write from the stored rows.
public struct OutcomeRead: Sendable {
  /// The ticket of the retry.
  public let ticket: UInt64
  let request: RequestID
  let row: OutcomeTable.Row

  /// The index of the entry that executed the request.
  package var index: UInt64 { row.index }

  /// Returns the response to the retry. The outcome is unknown if a row is missing, unreadable or corrupt.
  public func completion(reading read: ([UInt8]) throws -> [UInt8]?) -> Completion {
    var completion = Completion(ticket: ticket, outcome: .unknown)
    var (value, hash): ([UInt8], UInt128) = ([], 0)
    for chunk in 0..<Int(row.chunks) {
      let key = OutcomeRows.key(row.key, chunk: chunk)
      guard let bytes = try? read(key) else { return completion }
      value += bytes
      hash &+= RowHash.of(key: key, value: bytes)
    }
    guard hash == row.hash else { return completion }
    try? OutcomeRows.forEach(in: value) { outcome, stamp throws(WireError) in
      guard outcome.id == request else { return }
      let reply = try ReplyCodec.decode(Array(outcome.reply), at: stamp)
      completion = Completion(
        ticket: ticket, outcome: .reply(reply, index: row.index, stamp: stamp))
    }
    return completion
  }
}

/// The retries that are waiting for a stored reply.
struct RetryTable {
  private let limit: Int
  private let accountLimit: Int
  /// The new reads. They wait for the end of the iteration, which emits the rows that they need.
  private var held: [OutcomeRead] = []
  /// The account of each waiting ticket, and the number of waiting tickets of each account.
  private var accounts: [UInt64: AccountID] = [:]
  private var counts: [AccountID: Int] = [:]
  /// The tickets in arrival order, with monotonic times. Answered ones stay until they are oldest.
  private var arrivals: [(ticket: UInt64, since: Int64)] = []

  init(limit: Int, accountLimit: Int) {
    self.limit = limit
    self.accountLimit = accountLimit
  }

  /// Adds a retry. Returns `false` if the table or the account's share is full.
  mutating func add(_ read: OutcomeRead, of account: AccountID, since: Int64) -> Bool {
    guard accounts.count < limit, counts[account, default: 0] < accountLimit else { return false }
    accounts[read.ticket] = account
    counts[account, default: 0] += 1
    held.append(read)
    arrivals.append((read.ticket, since))
    return true
  }

  /// Moves the new reads into `reads`.
  mutating func release(into reads: inout [OutcomeRead]) {
    guard !held.isEmpty else { return }
    reads += held
    held.removeAll()
  }

  /// Removes a ticket. Returns `false` if it was not waiting.
  mutating func remove(_ ticket: UInt64) -> Bool {
    guard let account = accounts.removeValue(forKey: ticket) else { return false }
    let left = counts[account, default: 1] - 1
    counts[account] = left == 0 ? nil : left
    return true
  }

  /// Removes and returns the tickets that arrived before `moment`.
  mutating func takeOlder(than moment: Int64) -> [UInt64] {
    let end = arrivals.firstIndex { $0.since >= moment && accounts[$0.ticket] != nil }
    let oldest = arrivals[..<(end ?? arrivals.count)].map(\.ticket)
    arrivals.removeFirst(oldest.count)
    let late = oldest.filter { remove($0) }
    if !late.isEmpty { held = held.filter { accounts[$0.ticket] != nil } }
    return late
  }
}
