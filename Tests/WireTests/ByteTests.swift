// ByteTests: values round-trip through the writer and reader, which never reads past the end.

import Testing
import Wire

@Suite struct ByteTests {
  @Test func `exactly the hexadecimal digits have a value`() {
    for byte in UInt8.min...UInt8.max {
      #expect(Hex.value(byte) == UInt8(String(Unicode.Scalar(byte)), radix: 16), "byte \(byte)")
    }
  }

  @Test func `every value type round-trips`() throws {
    var writer = ByteWriter()
    writer.u8(0xAB)
    writer.bool(true)
    writer.u16(0xBEEF)
    writer.u32(0xDEAD_BEEF)
    writer.u64(UInt64.max - 1)
    writer.i64(Int64.min)
    writer.u128(UInt128.max - 5)
    writer.blob16([1, 2, 3])
    writer.blob32([])
    writer.text("Größe")
    var reader = ByteReader(writer.bytes)
    #expect(try reader.u8() == 0xAB)
    #expect(try reader.bool())
    #expect(try reader.u16() == 0xBEEF)
    #expect(try reader.u32() == 0xDEAD_BEEF)
    #expect(try reader.u64() == UInt64.max - 1)
    #expect(try reader.i64() == Int64.min)
    #expect(try reader.u128() == UInt128.max - 5)
    #expect(try reader.blob16() == [1, 2, 3])
    #expect(try reader.blob32(limit: 0) == [])
    #expect(try reader.text() == "Größe")
    try reader.finish()
  }

  @Test func `integers are big-endian, so that keys sort by value`() {
    var previous: [UInt8] = []
    for value: UInt64 in [0, 1, 255, 256, 65_535, 1 << 32, UInt64.max] {
      var writer = ByteWriter()
      writer.u64(value)
      #expect(previous.lexicographicallyPrecedes(writer.bytes))
      previous = writer.bytes
    }
  }

  @Test func `a read past the end throws and does not advance the cursor`() {
    var reader = ByteReader([1, 2, 3])
    #expect(throws: WireError.truncated(needed: 4, left: 3)) { try reader.u32() }
    #expect(throws: WireError.truncated(needed: 8, left: 3)) { try reader.u64() }
    #expect(throws: WireError.truncated(needed: 4, left: 3)) { try reader.raw(4) }
    #expect(reader.offset == 0)
    #expect(reader.left == 3)
  }

  @Test func `a reader restricted to a range cannot read beyond it`() throws {
    var reader = ByteReader([1, 2, 3, 4], in: 1..<3)
    #expect(try reader.u16() == 0x0203)
    #expect(throws: WireError.truncated(needed: 1, left: 0)) { try reader.u8() }
  }

  @Test func `a length above the limit is rejected before the bytes are read`() {
    var reader = ByteReader([0xFF, 0xFF, 0xFF, 0xFF])
    #expect(throws: WireError.tooLong(length: 0xFFFF_FFFF, limit: 100)) {
      try reader.blob32(limit: 100)
    }
    var short = ByteReader([0, 5, 1])
    #expect(throws: WireError.truncated(needed: 5, left: 1)) { try short.blob16() }
  }

  @Test func `invalid Booleans and invalid UTF-8 are rejected`() {
    var flag = ByteReader([2])
    #expect(throws: WireError.invalid("bool")) { try flag.bool() }
    var text = ByteReader([0, 2, 0xC3, 0x28])
    #expect(throws: WireError.invalid("text")) { try text.text() }
    #expect(throws: WireError.trailingBytes(count: 1)) { try ByteReader([1]).finish() }
  }

  @Test func `the upper bound of a prefix sorts directly after all keys with that prefix`() {
    #expect(RowKey.after([1, 2]) == [1, 3])
    #expect(RowKey.after([1, 0xFF]) == [2])
    let prefixes: [[UInt8]] = [[7], [7, 0xFF], [7, 0xFF, 0xFF], [0], [0x10, 0, 0]]
    for prefix in prefixes {
      let after = RowKey.after(prefix)
      #expect((prefix + [UInt8](repeating: 0xFF, count: 40)).lexicographicallyPrecedes(after))
      #expect(!after.starts(with: prefix))
    }
    let last = RowKey.after([0xFF])
    #expect([0xFF].lexicographicallyPrecedes(last))
  }

  @Test func `a patched length is written at its reserved offset`() throws {
    var writer = ByteWriter()
    writer.u8(9)
    let place = writer.count
    writer.u32(0)
    writer.raw([1, 2, 3])
    writer.patch32(at: place, 3)
    var reader = ByteReader(writer.bytes)
    #expect(try reader.u8() == 9)
    #expect(try reader.blob32(limit: 3) == [1, 2, 3])
  }

  @Test func `a trailing checksum covers all preceding bytes`() throws {
    var writer = ByteWriter()
    writer.u16(7)
    writer.u32(CRC32C.of(writer.bytes))
    for damage in 0..<writer.bytes.count {
      var bytes = writer.bytes
      bytes[damage] ^= 1
      var reader = ByteReader(bytes)
      _ = try reader.u16()
      #expect(throws: WireError.checksum) { try reader.finishChecked() }
    }
    var reader = ByteReader(writer.bytes + [0])
    _ = try reader.u16()
    #expect(throws: WireError.trailingBytes(count: 1)) { try reader.finishChecked() }
  }
}
