// FIXOutput: adds a session's header and trailer to messages, and groups them for writing.
//
// Binance's Python connector loses a message that is split between two reads of 4,096 bytes. Each
// chunk therefore holds whole messages and must be sent as one TLS record.
// Invariants: sequence numbers are consecutive; a chunk exceeds `chunkBytesMax` only if it is a
// single message.
// Not here: message bodies (FIXWriter).

import Wire

/// The framed messages that wait to be written to a connection.
public struct FIXOutput: Sendable {
  public static var chunkBytesMax: Int { 4096 }

  private var buffer = PackedBytes()
  /// The start of every chunk except the first.
  private var cuts: [Int] = []
  /// The fields from SenderCompID to the tag of MsgSeqNum.
  private var names: [UInt8] = []
  private var sequence: UInt32 = 0
  private var clock = FIXTime()

  /// The defaults suit a server that does not know its client's CompID yet.
  public init(sender: String = "SPOT", target: String = "UNKNOWN") {
    address(from: sender, to: target)
  }

  /// The number of bytes waiting.
  public var count: Int { buffer.count }

  /// Sets the CompIDs, which must be printable.
  mutating func address(from sender: String, to target: String) {
    names = Array("49=\(sender)\u{1}56=\(target)\u{1}34=".utf8)
  }

  /// Frames each line that a `FIXWriter` wrote. `time` is in microseconds since 1970.
  public mutating func append(lines: UnsafeRawBufferPointer, at time: Int64) {
    var start = 0
    while let end = lines[start...].firstIndex(of: Byte.newline) {
      append(UnsafeRawBufferPointer(rebasing: lines[start..<end]), at: time)
      start = end + 1
    }
  }

  /// Frames one line without its terminator.
  mutating func append(_ line: UnsafeRawBufferPointer, at time: Int64) {
    guard let typeEnd = line.firstIndex(of: Byte.soh), let source = line.baseAddress else { return }
    sequence &+= 1
    let (sequence, names, start) = (UInt64(sequence), names, buffer.count)
    let length = line.count + names.count + Digits.count(sequence) + FIXTime.bytes + 5
    var clock = clock
    buffer.pack(atMost: length + 40) { packer in
      packer.block(atMost: length + 40) { raw in
        let memory = raw.assumingMemoryBound(to: UInt8.self)
        var count = 0
        func put(_ bytes: UnsafeRawPointer, _ size: Int) {
          (raw + count).copyMemory(from: bytes, byteCount: size)
          count += size
        }
        func put(_ text: StaticString) { put(text.utf8Start, text.utf8CodeUnitCount) }
        put("8=FIX.4.4\u{1}9=")
        count += Digits.write(UInt64(length), to: memory + count)
        memory[count] = Byte.soh
        count += 1
        put(source, typeEnd + 1)
        put(names, names.count)
        count += Digits.write(sequence, to: memory + count)
        put("\u{1}52=")
        clock.write(time, to: memory + count)
        count += FIXTime.bytes
        // The separator after MsgType is copied again, to end SendingTime.
        put(source + typeEnd, line.count - typeEnd)
        let sum = UnsafeBufferPointer(start: memory, count: count).reduce(0 as UInt8, &+)
        put("10=")
        Digits.write(UInt64(sum), width: 3, to: memory + count)
        memory[count + 3] = Byte.soh
        return count + 4
      }
    }
    self.clock = clock
    let chunk = cuts.last ?? 0
    if start > chunk, buffer.count - chunk > Self.chunkBytesMax { cuts.append(start) }
  }

  /// Returns a Logout for a connection that never becomes a session.
  public static func logout(_ text: String, at time: Int64) -> [UInt8] {
    var output = FIXOutput()
    let line = FIXWriter.lines { $0.message("5") { $0.text(.text, text) } }
    line.withUnsafeBytes { output.append(lines: $0, at: time) }
    return output.buffer[0..<output.count]
  }

  /// Passes each chunk to `write` and empties the output.
  public mutating func drain(_ write: (UnsafeRawBufferPointer) -> Void) {
    guard buffer.count > 0 else { return }
    var start = 0
    cuts.append(buffer.count)
    for end in cuts {
      buffer.withBytes(start..<end, write)
      start = end
    }
    cuts.removeAll(keepingCapacity: true)
    // Do not keep the memory of a burst for the life of the connection.
    if buffer.count > 1 << 16 { buffer = PackedBytes() } else { buffer.removeAll() }
  }
}
