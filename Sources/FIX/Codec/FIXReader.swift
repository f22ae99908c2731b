// FIXReader: splits a byte stream into FIX messages and verifies their length and checksum.
//
// Invariants: the messages do not depend on how the bytes were split; an oversized message is
// rejected from its header, before its body is buffered.
// Not here: fields (FIXMessage).

/// Frames incoming bytes. After an error the stream cannot be resynchronised.
public struct FIXReader: Sendable {
  /// The maximum size of a client's message in bytes, from BeginString to CheckSum.
  public static var messageBytesMax: Int { 8192 }

  private static let begin = Array("8=FIX.4.4\u{1}9=".utf8)
  /// The size of `10=nnn` and its separator.
  static var trailerBytes: Int { 7 }
  /// Allows for a BodyLength that is padded with zeros.
  private static var lengthDigitsMax: Int { 12 }

  private let bytesMax: Int
  private var buffer: [UInt8] = []
  private var start = 0

  public init(bytesMax: Int = messageBytesMax) { self.bytesMax = bytesMax }

  /// Whether no unread bytes are buffered.
  public var isEmpty: Bool { start == buffer.count }

  public mutating func append(_ bytes: UnsafeRawBufferPointer) {
    buffer.removeFirst(start)
    start = 0
    buffer.append(contentsOf: bytes)
  }

  /// Returns the next message, or `nil` if it is incomplete.
  public mutating func next() throws(FIXError) -> FIXMessage? {
    guard let body = try body(), body.upperBound + Self.trailerBytes <= buffer.count else {
      return nil
    }
    let end = body.upperBound
    guard buffer[end - 1] == Byte.soh, buffer[end] == UInt8(ascii: "1"),
      buffer[end + 1] == Byte.zero, buffer[end + 2] == Byte.equals
    else {
      throw .garbled(.bodyLength, "is \(body.count), but CheckSum (10) does not follow there")
    }
    let sum = buffer[start..<end].withUnsafeBytes { $0.reduce(0 as UInt8, &+) }
    guard buffer[end + 3] == Byte.zero + sum / 100, buffer[end + 4] == Byte.zero + sum / 10 % 10,
      buffer[end + 5] == Byte.zero + sum % 10, buffer[end + 6] == Byte.soh
    else { throw .garbled(.checkSum, "is wrong; expected \(String(1000 + Int(sum)).dropFirst())") }
    start = end + Self.trailerBytes
    return FIXMessage(body: Array(buffer[body]))
  }

  /// Returns the range that the next message's body occupies, or `nil` if its header is incomplete.
  private func body() throws(FIXError) -> Range<Int>? {
    let begin = Self.begin
    for offset in 0..<min(begin.count, buffer.count - start)
    where buffer[start + offset] != begin[offset] {
      throw offset < begin.count - 2
        ? .garbled(.beginString, "must be the first field, with the value FIX.4.4")
        : .garbled(.bodyLength, "must be the second field")
    }
    let first = start + begin.count
    var (position, length) = (first, 0)
    while position < buffer.count, buffer[position] != Byte.soh {
      let digit = buffer[position] &- Byte.zero
      guard digit < 10, position - first < Self.lengthDigitsMax else {
        throw .garbled(.bodyLength, "must be a number of at most \(Self.lengthDigitsMax) digits")
      }
      length = length * 10 + Int(digit)
      position += 1
    }
    guard position < buffer.count else { return nil }
    guard length > 0 else { throw .garbled(.bodyLength, "must be a positive number") }
    guard position + 1 - start + length + Self.trailerBytes <= bytesMax else {
      throw .garbled(.bodyLength, "is \(length), but a message may have at most \(bytesMax) bytes")
    }
    return position + 1..<position + 1 + length
  }
}
