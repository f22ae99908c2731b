// Sample: a value with its encoding, and the corrupted inputs that are derived from it.
//
// Not here: the values (CommandSamples, EventSamples, ReplySamples, RowSamples).

import Schema
import Wire

/// One value in one binary layout.
struct Sample: Sendable {
  let name: String
  let bytes: [UInt8]
  /// Whether the value is within the layout's limits, so that `bytes` must decode.
  let isValid: Bool
  /// Returns whether the input decodes to the sample's value.
  let matches: @Sendable ([UInt8]) -> Bool
  /// Decodes the input and encodes the result. Returns `nil` if the input is rejected.
  let reencode: @Sendable ([UInt8]) -> [UInt8]?

  static let all = commands + events + replies + rows + books

  /// Creates a sample. `downgrade` converts the encoding to a layout that is no longer written.
  init<Value: Equatable & Sendable>(
    _ name: String, _ value: Value, isValid: Bool = true,
    downgrade: ([UInt8]) -> [UInt8] = { $0 }, encode: @escaping @Sendable (Value) -> [UInt8],
    decode: @escaping @Sendable ([UInt8]) throws -> Value
  ) {
    self.name = name
    self.isValid = isValid
    bytes = downgrade(encode(value))
    matches = { (try? decode($0)) == value }
    reencode = { (try? decode($0)).map(encode) }
  }

  /// Returns a `downgrade` that sets the version byte at `offset` and removes the last fields.
  static func version(_ version: UInt8, at offset: Int, dropping count: Int) -> ([UInt8]) -> [UInt8]
  {
    { Array($0[..<offset] + [version] + $0[(offset + 1)...].dropLast(count)) }
  }

  /// The line of Golden/layouts.txt: the name, the encoding, the numbers of accepted and of all
  /// corrupted inputs, and a hash of the values that they decode to.
  var goldenLine: String {
    let inputs = corruptedInputs
    var (accepted, results) = (0, ByteWriter())
    for input in inputs {
      let result = reencode(input)
      results.blob32(result ?? [])
      if result != nil { accepted += 1 }
    }
    let hash = Hex.encode(SHA256.of(results.bytes).prefix(8))
    return "\(name) \(Hex.encode(bytes)) \(accepted)/\(inputs.count) \(hash)"
  }

  /// Every length limit of a string or byte array.
  private static let limits = [
    20, 32, 40, 64, 80, 96, 128, 160, 200, 256, 300, 400, 480, 512, 560, 1024, 2048,
  ]

  /// The encoding truncated, extended, with one byte changed, or with one string resized.
  private var corruptedInputs: [[UInt8]] {
    var inputs = [bytes + [0]]
    // Long samples exist for their list counts, and shorter samples cover their fields.
    guard bytes.count <= 400 else { return inputs }
    for (offset, byte) in bytes.enumerated() {
      inputs.append(Array(bytes[..<offset]))
      // Kinds and versions are in the first five bytes, so those take every small value.
      let values: [UInt8] = offset < 5 ? Array(0...60) : [0, byte &- 1, byte &+ 1, 8, 16, 0xFF]
      for value in values where value != byte {
        var input = bytes
        input[offset] = value
        inputs.append(input)
      }
      inputs += resizingString(at: offset)
    }
    return inputs
  }

  /// If a length-prefixed string of letters starts at `offset`, resizes it to each limit and to one
  /// byte more.
  private func resizingString(at offset: Int) -> [[UInt8]] {
    guard offset + 2 < bytes.count, bytes[offset] == 0, bytes[offset + 1] > 0 else { return [] }
    let end = offset + 2 + Int(bytes[offset + 1])
    let letters = UInt8(ascii: "a")...UInt8(ascii: "z")
    guard end <= bytes.count, bytes[(offset + 2)..<end].allSatisfy({ letters.contains($0 | 0x20) })
    else { return [] }
    return Self.limits.flatMap { [$0, $0 + 1] }.map { length in
      var writer = ByteWriter()
      writer.raw(bytes[..<offset])
      writer.blob16([UInt8](repeating: letters.lowerBound, count: length))
      return writer.bytes + bytes[end...]
    }
  }
}
