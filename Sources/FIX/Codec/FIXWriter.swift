// FIXWriter: writes the session-independent part of messages, one message per line.
//
// A line starts with MsgType and has neither header nor trailer, so one rendering serves every
// session that receives the message.
// Invariant: control characters in values become spaces, so text can never add a field or message.
// Not here: headers and checksums (FIXOutput).

import Schema
import Wire

/// Appends fields to a reusable buffer.
public struct FIXWriter: Sendable {
  private(set) var buffer = PackedBytes()
  private var clock = FIXTime()

  public init() {}

  /// The number of bytes written.
  public var count: Int { buffer.count }

  /// A copy of the lines.
  public var bytes: [UInt8] { buffer[0..<buffer.count] }

  /// Removes all lines and keeps the capacity.
  public mutating func removeAll() { buffer.removeAll() }

  /// Writes a message whose fields `body` writes.
  @inline(__always)
  public mutating func message(_ type: StaticString, _ body: (inout FIXWriter) -> Void) {
    code(.msgType, type)
    body(&self)
    buffer.pack(atMost: 1) { $0.u8(Byte.newline) }
  }

  /// Writes a constant, such as an enumerated value.
  @inline(__always)
  public mutating func code(_ tag: FIXTag, _ value: StaticString) {
    field(tag, atMost: value.utf8CodeUnitCount) {
      $0.update(from: value.utf8Start, count: value.utf8CodeUnitCount)
      return value.utf8CodeUnitCount
    }
  }

  public mutating func flag(_ tag: FIXTag, _ value: Bool) { code(tag, value ? "Y" : "N") }

  @inline(__always)
  public mutating func int(_ tag: FIXTag, _ value: Int64) {
    field(tag, atMost: 21) { memory in
      memory[0] = UInt8(ascii: "-")
      let sign = value < 0 ? 1 : 0
      return sign + Digits.write(value.magnitude, to: memory + sign)
    }
  }

  /// Writes `units` of 10^-scale with eight decimals, like the other APIs.
  public mutating func decimal(_ tag: FIXTag, _ units: Int64, scale: Int) {
    // Most reports have several zeros.
    guard units != 0 else { return code(tag, "0.00000000") }
    var unit: UInt64 = 1
    for _ in 0..<scale { unit &*= 10 }
    let whole = units.magnitude / unit
    var fraction = units.magnitude % unit
    for _ in min(scale, 8)..<8 { fraction *= 10 }
    for _ in 8..<max(scale, 8) { fraction /= 10 }
    field(tag, atMost: 30) { memory in
      memory[0] = UInt8(ascii: "-")
      var count = units < 0 ? 1 : 0
      count += Digits.write(whole, to: memory + count)
      memory[count] = UInt8(ascii: ".")
      Digits.write(fraction, width: 8, to: memory + count + 1)
      return count + 9
    }
  }

  /// Writes a time in microseconds since 1970.
  public mutating func time(_ tag: FIXTag, _ time: Int64) {
    var clock = clock
    field(tag, atMost: FIXTime.bytes) {
      clock.write(time, to: $0)
      return FIXTime.bytes
    }
    self.clock = clock
  }

  public mutating func text(_ tag: FIXTag, _ value: String) {
    var value = value
    value.withUTF8 { text(tag, raw: UnsafeRawBufferPointer($0)) }
  }

  public mutating func text(_ tag: FIXTag, _ value: ShortText) {
    value.withBytes { text(tag, raw: $0) }
  }

  /// Writes a received value, unless it is `nil`.
  public mutating func copy(_ tag: FIXTag, _ value: ArraySlice<UInt8>?) {
    value?.withUnsafeBytes { text(tag, raw: $0) }
  }

  /// Copies a rendered report, adding its event number if `mark` is given.
  mutating func report(_ line: UnsafeRawBufferPointer, _ mark: EventMark?) {
    buffer.pack(atMost: line.count) { $0.raw(line) }
    if let mark {
      // The format of `EventMark.description`, without its allocations.
      field(.eventNumber, atMost: 62) { memory in
        var count = Digits.write(mark.number.index, to: memory)
        func add(_ part: UInt64) {
          memory[count] = UInt8(ascii: "-")
          count += 1 + Digits.write(part, to: memory + count + 1)
        }
        add(UInt64(mark.number.ordinal))
        if let time = mark.time { add(time.magnitude) }
        return count
      }
    }
    buffer.pack(atMost: 1) { $0.u8(Byte.newline) }
  }

  /// Writes ErrorCode and Text.
  mutating func error(_ error: FIXError) {
    int(.errorCode, Int64(error.code))
    text(.text, error.text)
  }

  /// Writes a Reject of the message with this sequence number and type.
  mutating func reject(_ error: FIXError, of message: FIXMessage) {
    self.message("3") {
      if let number = message[.msgSeqNum]?.number { $0.int(.refSeqNum, number) }
      if let tag = error.tag { $0.int(.refTagID, Int64(tag)) }
      $0.copy(.refMsgType, message[.msgType])
      $0.int(.sessionRejectReason, error.reason.rawValue)
      $0.error(error)
    }
  }

  /// Returns the lines that `body` writes.
  static func lines(_ body: (inout FIXWriter) -> Void) -> [UInt8] {
    var writer = FIXWriter()
    body(&writer)
    return writer.bytes
  }

  /// Writes text. FIX does not allow empty values, so an empty text omits the field.
  private mutating func text(_ tag: FIXTag, raw value: UnsafeRawBufferPointer) {
    guard !value.isEmpty else { return }
    field(tag, atMost: value.count) { memory in
      for (offset, byte) in value.enumerated() { memory[offset] = byte < 0x20 ? 0x20 : byte }
      return value.count
    }
  }

  /// Writes a field whose value `body` writes. `body` returns the value's size.
  @inline(__always)
  private mutating func field(
    _ tag: FIXTag, atMost size: Int, _ body: (UnsafeMutablePointer<UInt8>) -> Int
  ) {
    // A tag has at most five digits.
    buffer.pack(atMost: size + 7) { packer in
      packer.block(atMost: size + 7) { raw in
        let memory = raw.assumingMemoryBound(to: UInt8.self)
        var count = Digits.write(UInt64(tag.rawValue), to: memory)
        memory[count] = Byte.equals
        count += 1 + body(memory + count + 1)
        memory[count] = Byte.soh
        return count + 1
      }
    }
  }
}
