// MatchWorkload: loads a workload file of flash1-dev/matching-engine-benchmark.
//
// The file is little-endian: an 8-byte magic number, version (u32, 1), count (u32), then 40-byte
// records. Each has a type (0 new, 1 cancel, 2 modify), side, immediate-or-cancel flag, 1 unused
// byte, quantity (u32), sequence number, order ID, price in ticks and 8 unused bytes.
// Not here: generating workloads.

import ArgumentParser
import CMatch
import Glibc

/// The workload's messages, in the layout that the C interface expects.
final class MatchWorkload {
  private static let recordBytes = 40
  private static let headerBytes = 16

  let messages: UnsafeMutableBufferPointer<cm_message>

  var count: Int { messages.count }

  deinit { messages.deallocate() }

  /// Reads the workload file at `path`.
  ///
  /// - Throws: `ValidationError` if the file is unreadable or is not a valid workload.
  init(path: String) throws {
    let bytes = try Self.read(path)
    let count = try bytes.withUnsafeBytes { raw in
      guard raw.count >= Self.headerBytes, raw.starts(with: "100_WBEM".utf8),
        raw.loadUnaligned(fromByteOffset: 8, as: UInt32.self) == 1
      else { throw ValidationError("\(path) is not a version 1 workload file") }
      return Int(raw.loadUnaligned(fromByteOffset: 12, as: UInt32.self))
    }
    guard bytes.count == Self.headerBytes + count * Self.recordBytes else {
      throw ValidationError("\(path) should hold \(count) records, but has \(bytes.count) bytes")
    }
    messages = .allocate(capacity: count)
    try bytes.withUnsafeBytes { raw in
      for index in 0..<count {
        let start = Self.headerBytes + index * Self.recordBytes
        let record = UnsafeRawBufferPointer(rebasing: raw[start...].prefix(Self.recordBytes))
        messages.initializeElement(at: index, to: try Self.message(record))
      }
    }
  }

  private static func message(_ raw: UnsafeRawBufferPointer) throws -> cm_message {
    let quantity = raw.loadUnaligned(fromByteOffset: 4, as: UInt32.self)
    let sequence = raw.loadUnaligned(fromByteOffset: 8, as: UInt64.self)
    let id = raw.loadUnaligned(fromByteOffset: 16, as: UInt64.self)
    let price = raw.loadUnaligned(fromByteOffset: 24, as: Int64.self)
    var message = cm_message()
    message.kind = cm_kind(UInt32(raw[0]))
    switch message.kind {
    case CM_NEW:
      (message.order.order_id, message.order.sequence_number) = (id, sequence)
      (message.order.price_ticks, message.order.quantity) = (price, quantity)
      (message.order.side, message.order.ioc) = (raw[1], raw[2])
    case CM_CANCEL:
      (message.cancel.order_id, message.cancel.sequence_number) = (id, sequence)
    case CM_MODIFY:
      (message.change.order_id, message.change.sequence_number) = (id, sequence)
      (message.change.new_price_ticks, message.change.new_quantity) = (price, quantity)
      message.change.side = raw[1]
    default: throw ValidationError("a record of the workload has the unknown type \(raw[0])")
    }
    return message
  }

  private static func read(_ path: String) throws -> [UInt8] {
    guard let file = fopen(path, "rb") else {
      throw ValidationError("cannot open \(path): \(String(cString: strerror(errno)))")
    }
    defer { fclose(file) }
    var status = stat()
    fstat(fileno(file), &status)
    return [UInt8](unsafeUninitializedCapacity: status.st_size) { buffer, count in
      count = fread(buffer.baseAddress, 1, buffer.count, file)
    }
  }
}
