// OutcomeRows: the row format of recorded outcomes. The outcomes of one entry share one or a few
// rows.
//
// Key: prefix 0x02, shard u16, entry index u64, part number u32.
// Value: version u8, entry timestamp i64, then the outcomes. Each outcome is the request id, a u16
// with the lengths of three packed numbers (NumberPacker), those numbers (deadline relative to the
// timestamp, account, reply size), and the reply.
// From `Behaviour.boundedWork` on, a long value continues in further rows, whose keys end with a chunk number u16.
// Invariants: decoding is bounded and never traps. Outcomes are read in place, without copying.
// Not here: grouping outcomes into rows, and deleting rows (OutcomeTable).

import Schema
import Wire

enum OutcomeRows {
  static let prefix = RowKey.start(0x02).bytes
  static let keyBytes = 15
  /// The size limit of a row. An outcome that would exceed it starts a new row.
  static let rowBytesMax = 4096
  /// The size at which a value with one long reply is split.
  static let chunkBytes = 64 << 10
  static let headBytes = 9
  /// The maximum size of an outcome, excluding its reply.
  static let outcomeBytes = 32 + 2 + 3 * 8
  private static let version: UInt8 = 3
  private static let replyBytesMax = ReplyCodec.bytesMax

  /// A decoded outcome. `reply` points into the row.
  struct Outcome {
    var id: RequestID
    var deadline: Int64
    var account: AccountID
    var reply: UnsafeRawBufferPointer
  }

  static func key(_ index: UInt64, _ part: UInt32, into packer: inout Packer) {
    packer.block(atMost: keyBytes) {
      $0.storeBytes(of: 0x02, as: UInt8.self)
      $0.storeBytes(of: 0, toByteOffset: 1, as: UInt16.self)
      $0.storeBytes(of: index.bigEndian, toByteOffset: 3, as: UInt64.self)
      $0.storeBytes(of: part.bigEndian, toByteOffset: 11, as: UInt32.self)
      return keyBytes
    }
  }

  /// Returns the key of a chunk, given that of chunk 0.
  static func key(_ first: [UInt8], chunk: Int) -> [UInt8] {
    chunk == 0
      ? first : first + [UInt8(truncatingIfNeeded: chunk >> 8), UInt8(truncatingIfNeeded: chunk)]
  }

  static func name(key: [UInt8]) throws(WireError) -> (index: UInt64, part: UInt32) {
    var reader = ByteReader(key)
    guard try reader.raw(prefix.count) == prefix else { throw .invalid("outcome row") }
    let name = (index: try reader.u64(), part: try reader.u32())
    try reader.finish()
    return name
  }

  /// Writes the row header and returns its size.
  static func store(_ stamp: Int64, _ memory: UnsafeMutableRawPointer) -> Int {
    memory.storeBytes(of: version, as: UInt8.self)
    memory.storeBytes(of: stamp.bigEndian, toByteOffset: 1, as: Int64.self)
    return headBytes
  }

  /// Writes an outcome and returns its size. `stamp` is the entry timestamp.
  @inline(__always)
  static func store(
    _ id: RequestID, _ stamp: Int64, _ deadline: Int64, _ account: AccountID,
    _ reply: UnsafeRawBufferPointer, _ memory: UnsafeMutableRawPointer
  ) -> Int {
    memory.storeBytes(of: id.words.0.bigEndian, as: UInt64.self)
    memory.storeBytes(of: id.words.1.bigEndian, toByteOffset: 8, as: UInt64.self)
    memory.storeBytes(of: id.words.2.bigEndian, toByteOffset: 16, as: UInt64.self)
    memory.storeBytes(of: id.words.3.bigEndian, toByteOffset: 24, as: UInt64.self)
    var numbers = NumberPacker(memory, at: 34)
    numbers.put(deadline &- stamp)
    numbers.put(account.value)
    numbers.put(Int64(reply.count))
    let lengths = UInt16(truncatingIfNeeded: numbers.lengths)
    memory.storeBytes(of: lengths.bigEndian, toByteOffset: 32, as: UInt16.self)
    if let start = reply.baseAddress {
      (memory + numbers.end).copyMemory(from: start, byteCount: reply.count)
    }
    return numbers.end + reply.count
  }

  /// Calls `body` with each outcome in a row's value, and the entry timestamp.
  static func forEach(
    in value: [UInt8], _ body: (Outcome, Int64) throws(WireError) -> Void
  ) throws(WireError) {
    let fault: WireError? = value.withUnsafeBytes { bytes in
      var reader = RawReader(bytes)
      do throws(WireError) {
        guard try reader.u8() == version else { throw .invalid("outcome row version") }
        let stamp = try reader.i64()
        guard EntryPayload.stamps.contains(stamp) else { throw .invalid("outcome row timestamp") }
        while reader.left > 0 { try body(try outcome(&reader, stamp), stamp) }
        return nil
      } catch {
        return error
      }
    }
    if let fault { throw fault }
  }

  @inline(__always)
  private static func id(_ start: UnsafeRawPointer) -> RequestID {
    RequestID(
      start.big(UInt64.self, 0), start.big(UInt64.self, 8), start.big(UInt64.self, 16),
      start.big(UInt64.self, 24))
  }

  /// Reads an outcome. `stamp` is the entry timestamp.
  private static func outcome(
    _ reader: inout RawReader, _ stamp: Int64
  ) throws(WireError) -> Outcome {
    let id = id(try reader.take(32))
    var numbers = NumberLengths(UInt64(try reader.u16()))
    let deadline = stamp &+ (try numbers.signed(&reader))
    let account = AccountID(try numbers.next(&reader))
    let count = Int(try numbers.short(&reader))
    try numbers.finish()
    guard count <= replyBytesMax else { throw .tooLong(length: count, limit: replyBytesMax) }
    return Outcome(
      id: id, deadline: deadline, account: account,
      reply: UnsafeRawBufferPointer(start: try reader.take(count), count: count))
  }
}
