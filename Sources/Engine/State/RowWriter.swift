// RowWriter: writes rarely changed rows immediately and keeps the state hash in step.
//
// Not here: frequently changed rows, which are encoded once per collection (Exchange+Collect).

import Schema
import Wire

/// The pending rows and the state hash.
struct RowWriter: ~Copyable {
  /// Rows written or deleted since the last `collectRows`.
  var batch = RowBatch()
  /// The sum of the hashes of all logical rows, mod 2^128.
  var stateHash: UInt128 = 0

  /// Writes a row and returns its hash. `old` is the hash of the row that it replaces, or 0.
  @discardableResult
  mutating func write(_ key: [UInt8], _ value: [UInt8], replacing old: UInt128) -> UInt128 {
    let hash = RowHash.of(key: key, value: value)
    stateHash = stateHash &- old &+ hash
    batch.put(key, value)
    return hash
  }

  /// Replaces a row unless it is unchanged. `nil` means that the row is absent.
  mutating func write(_ key: [UInt8], _ new: [UInt8]?, insteadOf old: [UInt8]?) {
    if new == old { return }
    let hash = old.map { RowHash.of(key: key, value: $0) } ?? 0
    if let new { write(key, new, replacing: hash) } else { delete(key, hash: hash) }
  }

  /// Deletes the row that has this hash.
  mutating func delete(_ key: [UInt8], hash: UInt128) {
    stateHash &-= hash
    batch.delete(key)
  }
}

extension RowReader {
  /// Calls `body` with the key, value and hash of each row of a kind, and returns the sum of the hashes.
  func sumHashes(
    _ kind: UInt8, _ body: ([UInt8], [UInt8], UInt128) throws(WireError) -> Void
  ) throws -> UInt128 {
    var sum: UInt128 = 0
    var fault: WireError?
    try scan(prefix: RowKeys.of(kind)) { key, value in
      let hash = RowHash.of(key: key, value: value)
      sum &+= hash
      do throws(WireError) {
        try body(key, value, hash)
        return true
      } catch {
        fault = error
        return false
      }
    }
    if let fault { throw fault }
    return sum
  }
}
