// DefinitionRows: compact storage for numerous, rarely read definitions, kept as encoded rows in
// pages.
//
// For a million API keys, structs of strings and arrays take twice as much memory. The fields that
// order processing needs are stored elsewhere (AccountState, KeyState).
// Invariants:
//   * A row is 4-byte aligned, starts with its capacity and length, and never spans pages.
//   * When a row outgrows its space, that space is never reused. The waste is bounded: a row can
//     move at most about a thousand times, and current layouts move only a few times.
// Not here: row layouts (EngineRows+Accounts), and how definitions are numbered (AccountTable).

/// Encoded rows, addressed by number.
public struct DefinitionRows: ~Copyable {
  private static let pageBytes = 1 << 20
  /// The size of the row header: capacity u16 and length u16.
  private static let headBytes = 4
  /// The maximum row size, in bytes. It limits the space wasted at the end of a page.
  public static let bytesMax = 4096

  private var pages = List<UnsafeMutableRawPointer>()
  private var pageUsed = DefinitionRows.pageBytes
  /// The offset of each row, in units of four bytes.
  private var starts = List<UInt32>()

  public init() {}

  deinit {
    for page in 0..<pages.count { pages[page].deallocate() }
  }

  /// The number of 1 MiB pages allocated.
  public var pageCount: Int { pages.count }

  /// The number of rows.
  public var count: Int { starts.count }

  /// Appends a row, which gets the next number.
  public mutating func append(_ row: [UInt8]) { starts.append(store(row)) }

  /// Replaces a row, in place if the new one fits.
  public mutating func replace(_ number: Int, _ row: [UInt8]) {
    let start = address(starts[number])
    if row.count <= Int(start.load(as: UInt16.self)) {
      put(row, at: start)
    } else {
      starts[number] = store(row)
    }
  }

  /// Returns a copy of a row.
  public subscript(number: Int) -> [UInt8] {
    let start = address(starts[number])
    return Array(
      UnsafeRawBufferPointer(
        start: start + Self.headBytes, count: Int(start.load(fromByteOffset: 2, as: UInt16.self))))
  }

  private func put(_ row: [UInt8], at start: UnsafeMutableRawPointer) {
    start.storeBytes(of: UInt16(row.count), toByteOffset: 2, as: UInt16.self)
    row.withUnsafeBytes { (start + Self.headBytes).copyMemory(from: $0) }
  }

  private func address(_ start: UInt32) -> UnsafeMutableRawPointer {
    let position = Int(start) * 4
    return pages[position / Self.pageBytes] + position % Self.pageBytes
  }

  private mutating func store(_ row: [UInt8]) -> UInt32 {
    precondition(row.count <= Self.bytesMax, "definition row is too large")
    let bytes = (Self.headBytes + row.count + 3) & ~3
    if pageUsed + bytes > Self.pageBytes {
      pages.append(.allocate(byteCount: Self.pageBytes, alignment: 16))
      pageUsed = 0
    }
    let start = UInt32(((pages.count - 1) * Self.pageBytes + pageUsed) / 4)
    pageUsed += bytes
    let memory = address(start)
    memory.storeBytes(of: UInt16(bytes - Self.headBytes), as: UInt16.self)
    put(row, at: memory)
    return start
  }
}

extension UnsafeMutableRawPointer {
  // Copies a buffer, which may be empty.
  fileprivate func copyMemory(from bytes: UnsafeRawBufferPointer) {
    guard let start = bytes.baseAddress else { return }
    copyMemory(from: start, byteCount: bytes.count)
  }
}
