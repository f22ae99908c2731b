// RowReader+Decoding: scans that decode their rows, and stop at the first error.

import Wire

extension RowReader {
  /// Like `scan`, but `body` can throw.
  func visit(
    from: [UInt8], upTo: [UInt8], reverse: Bool = false,
    _ body: (_ key: [UInt8], _ value: [UInt8]) throws -> Bool
  ) throws {
    var failure: (any Error)?
    try scan(from: from, upTo: upTo, reverse: reverse) { key, value in
      do { return try body(key, value) } catch { failure = error }
      return false
    }
    if let failure { throw failure }
  }

  /// Returns up to `limit` decoded rows with `from <= key < upTo`, in key order or reversed.
  /// `isLocal` restricts the scan to the rows that `scanLocal` returns.
  func collect<Value>(
    from: [UInt8], upTo: [UInt8], reverse: Bool, limit: Int, isLocal: Bool = false,
    _ decode: (_ key: [UInt8], _ value: [UInt8]) throws(WireError) -> Value
  ) throws -> [Value] {
    var values: [Value] = []
    var failure: WireError?
    guard limit > 0 else { return values }
    func take(_ key: [UInt8], _ value: [UInt8]) -> Bool {
      do throws(WireError) {
        values.append(try decode(key, value))
        return values.count < limit
      } catch {
        failure = error
        return false
      }
    }
    if isLocal {
      try scanLocal(from: from, upTo: upTo, reverse: reverse, take)
    } else {
      try scan(from: from, upTo: upTo, reverse: reverse, take)
    }
    if let failure { throw failure }
    return values
  }

  /// Decodes and returns all rows whose key starts with `prefix`, in key order.
  func collect<Value>(
    prefix: [UInt8], limit: Int = .max,
    _ decode: (_ key: [UInt8], _ value: [UInt8]) throws(WireError) -> Value
  ) throws -> [Value] {
    try collect(from: prefix, upTo: RowKey.after(prefix), reverse: false, limit: limit, decode)
  }

  /// Decodes all rows whose key starts with `prefix`, one after another.
  func each<Value>(
    _ prefix: [UInt8], _ decode: (_ key: [UInt8], _ value: [UInt8]) throws(WireError) -> Value,
    _ body: (Value) throws(WireError) -> Void
  ) throws {
    var failure: WireError?
    try scan(prefix: prefix) { key, value in
      do throws(WireError) {
        try body(decode(key, value))
        return true
      } catch {
        failure = error
        return false
      }
    }
    if let failure { throw failure }
  }
}
