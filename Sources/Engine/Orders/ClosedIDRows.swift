// ClosedIDRows: stores closed client order ids in shared rows, from behaviour version 8.
//
// Ids are grouped by sequence number into blocks of 256. A full block is written once, as one row.
// Until then its ids are in pieces of 16, so that a log entry rewrites at most 400 bytes of older
// ids. Evicting an id does not change a full block, until only a quarter of the row's ids are left.
// Loading recognises the evicted ones (`ClientIDs.load`).
//
// Keys: `RowKind.closedID`, shard, then a u64 whose top byte is a tag. Ids that closed below version
// 8 keep their own rows, whose keys are plain sequence numbers, until they are evicted.
//   * 0xFD and the block's number: a full block.
//   * 0xFE and a position from 0 to 15: a piece of the block that is being filled.
//   * 0xFF: the floor, which is the sequence number of the oldest retained id.
// Values: version u8, then the floor as a u64 or, for each id in sequence order, its offset in the
// block u8, account u64, fingerprint u64 and closing time i64.
// Invariants: the rows depend only on the log, not on when they are collected. No row is empty.
// Not here: which ids are retained (ClientIDs).

import Schema
import Wire

/// The state of the shared rows of closed ids.
struct ClosedIDRows: ~Copyable {
  /// A full block's row.
  struct Block {
    var hash: UInt128
    /// The number of ids in the row, and how many of them are still retained.
    var stored: Int32
    var retained: Int32
  }

  static let blockSize: UInt64 = 256
  private static let pieceSize: UInt64 = 16
  private static let pieceCount = Int(blockSize / pieceSize)
  private static let blockTag: UInt64 = 0xFD << 56
  private static let pieceTag: UInt64 = 0xFE << 56
  private static let floorTag: UInt64 = 0xFF << 56
  private static let version: UInt8 = 1
  private static let idBytes = 25

  /// The rows changed since the last collection, and the resulting change of the state hash.
  private var writer = RowWriter()
  private var blocks: [UInt64: Block] = [:]
  /// The hash of each piece's row, or 0 if it has none.
  private var pieces = [UInt128](repeating: 0, count: ClosedIDRows.pieceCount)
  /// One bit for each piece that must be rewritten.
  private var dirtyPieces: UInt16 = 0
  private var floor: UInt64 = 0
  private var floorHash: UInt128 = 0
  /// A copy of `AccountTable.accountIDs`.
  var accountIDs = SerialIDs()

  /// Returns whether `name`, the number in a key, belongs to a shared row.
  static func isShared(_ name: UInt64) -> Bool { name >= blockTag }

  // MARK: Writing

  /// Records the new id in `newest`, and writes its block if that is now full.
  mutating func add(_ newest: Int32, _ entries: borrowing Slab<ClosedID>) {
    let sequence = entries[newest].sequence
    touchPiece(of: sequence)
    guard (sequence + 1) % Self.blockSize == 0 else { return }
    write(block: sequence / Self.blockSize, from: newest, entries)
    dirtyPieces = .max
  }

  /// Records an eviction. `later` is the slot of the next retained id, or of the newest if there is
  /// none.
  mutating func evict(_ sequence: UInt64, before later: Int32, _ entries: borrowing Slab<ClosedID>)
  {
    let number = sequence / Self.blockSize
    guard let at = blocks.index(forKey: number) else { return touchPiece(of: sequence) }
    blocks.values[at].retained -= 1
    let block = blocks.values[at]
    if block.retained * 4 <= block.stored { write(block: number, from: later, entries) }
  }

  /// Moves the changed rows into `batch` and returns the change of the state hash. `next` is the
  /// next sequence number.
  mutating func collect(
    into batch: inout RowBatch, next: UInt64, oldest: Int32, newest: Int32,
    _ entries: borrowing Slab<ClosedID>
  ) -> UInt128 {
    // Ids are evicted only when another is added, so nothing has changed unless a piece has.
    guard dirtyPieces != 0 else { return 0 }
    var cursor = newest
    for piece in (0..<Self.pieceCount).reversed() where dirtyPieces >> piece & 1 == 1 {
      let start = next - next % Self.blockSize + UInt64(piece) * Self.pieceSize
      let old = pieces[piece]
      let row = write(
        Self.pieceTag | UInt64(piece), start..<start + Self.pieceSize, replacing: old, &cursor,
        entries)
      pieces[piece] = row.hash
    }
    dirtyPieces = 0
    if entries[oldest].sequence != floor {
      floor = entries[oldest].sequence
      let value = Packer.bytes(9) { [floor] in
        $0.u8(Self.version)
        $0.u64(floor)
      }
      floorHash = writer.write(Self.floorKey, value, replacing: floorHash)
    }
    batch.take(&writer.batch)
    defer { writer.stateHash = 0 }
    return writer.stateHash
  }

  private static let floorKey = RowKeys.of(RowKind.closedID, floorTag)

  private mutating func touchPiece(of sequence: UInt64) {
    dirtyPieces |= 1 << (sequence % Self.blockSize / Self.pieceSize)
  }

  private mutating func write(
    block number: UInt64, from slot: Int32, _ entries: borrowing Slab<ClosedID>
  ) {
    var cursor = slot
    let (start, old) = (number * Self.blockSize, blocks[number]?.hash ?? 0)
    let row = write(
      Self.blockTag | number, start..<start + Self.blockSize, replacing: old, &cursor, entries)
    blocks[number] = row.stored == 0 ? nil : row
  }

  /// Writes the retained ids in `range` to a row, or deletes the row if there are none. The search
  /// goes backwards from `cursor`, which is left at the oldest id that it found.
  private mutating func write(
    _ name: UInt64, _ range: Range<UInt64>, replacing old: UInt128, _ cursor: inout Int32,
    _ entries: borrowing Slab<ClosedID>
  ) -> Block {
    var (first, slot): (Int32, Int32) = (-1, cursor)
    while slot >= 0, entries[slot].isPacked, entries[slot].sequence >= range.lowerBound {
      (first, cursor, slot) = (slot, slot, entries[slot].older)
    }
    writer.stateHash &-= old
    guard first >= 0, entries[first].sequence < range.upperBound else {
      if old != 0 {
        writer.batch.delete(atMost: RowKeys.bytesMax) { $0.key(RowKind.closedID, name) }
      }
      return Block(hash: 0, stored: 0, retained: 0)
    }
    var count: Int32 = 0
    let hash = writer.batch.put(
      atMost: RowKeys.bytesMax + 1 + range.count * Self.idBytes,
      key: { $0.key(RowKind.closedID, name) },
      value: { [accountIDs] packer in
        packer.u8(Self.version)
        while first >= 0, entries[first].sequence < range.upperBound {
          let entry = entries[first]
          packer.u8(UInt8(entry.sequence % Self.blockSize))
          packer.u64(AccountID(entry.account, accountIDs).value)
          packer.u64(entry.fingerprint)
          packer.i64(entry.closedAt)
          count += 1
          first = entry.newer
        }
      })
    writer.stateHash &+= hash
    return Block(hash: hash, stored: count, retained: count)
  }

  // MARK: Loading

  /// Reads the floor. Call it before `load`.
  mutating func loadFloor(_ rows: any RowReader) throws {
    guard let value = try rows.row(Self.floorKey) else { return }
    var reader = ByteReader(value)
    guard try reader.u8() == Self.version else { throw WireError.invalid("closed id row") }
    floor = try reader.u64()
    try reader.finish()
    floorHash = RowHash.of(key: Self.floorKey, value: value)
  }

  /// Restores a shared row and returns its ids from the floor onwards, in sequence order. `next` is
  /// the next sequence number.
  mutating func load(
    _ name: UInt64, _ value: [UInt8], hash: UInt128, next: UInt64
  ) throws(WireError) -> [(sequence: UInt64, id: StoredClosedID)] {
    if name == Self.floorTag { return [] }
    let isBlock = name < Self.pieceTag
    let number = isBlock ? name - Self.blockTag : next / Self.blockSize
    var reader = ByteReader(value)
    guard try reader.u8() == Self.version, reader.left > 0, floor > 0,
      reader.left <= Int(Self.blockSize) * Self.idBytes, !isBlock || number < next / Self.blockSize
    else { throw .invalid("closed id row") }
    var ids: [(sequence: UInt64, id: StoredClosedID)] = []
    while reader.left > 0 {
      let offset = UInt64(try reader.u8())
      guard isBlock || name == Self.pieceTag | offset / Self.pieceSize else {
        throw .invalid("closed id row")
      }
      let id = StoredClosedID(
        account: AccountID(try reader.u64()), fingerprint: try reader.u64(),
        closedAt: try reader.i64())
      let sequence = number * Self.blockSize + offset
      if sequence >= floor { ids.append((sequence, id)) }
    }
    if isBlock {
      blocks[number] = Block(
        hash: hash, stored: Int32(value.count / Self.idBytes), retained: Int32(ids.count))
    } else {
      pieces[Int(name - Self.pieceTag)] = hash
    }
    return ids
  }

  /// Records that a loaded id had been evicted before its block was rewritten.
  mutating func discount(_ sequence: UInt64) { blocks[sequence / Self.blockSize]?.retained -= 1 }
}
