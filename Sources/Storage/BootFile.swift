// BootFile: stores the data directory's age, its boot history and the latest boot reported by each
// peer.
//
//   DIR/lives   two identical 8 KiB slots: version u16, sequence u64, history, peer boot count
//               u16, peer boots, checksum
//
// Invariants:
//   * the slots are overwritten in place and synced one at a time, the known good slot last, so
//     repeated crashes leave one slot intact and a full disk cannot prevent startup
//   * an age is durable before it is reported to a peer
// Not here: the meaning of ages and boots (DirectoryBoot).

import Disk
import Raft
import Synchronization
import Wire

/// The boot history file of a data directory. Thread-safe.
public final class BootFile: Sendable {
  static let name = "lives"
  private static let slotBytes = 8 << 10
  private static let version: UInt16 = 1

  struct Contents: Equatable {
    var sequence: UInt64 = 0
    var history = DirectoryHistory()
    var peers: [DirectoryBoot] = []
  }

  private let file: any DiskFile
  private let contents: Mutex<Contents>
  /// The slot to write first. It is never the slot loaded at startup, because the other one may be
  /// torn.
  private let first: Int
  /// Describes the corruption found on opening, if any.
  public let note: StorageError?

  /// The boot history, including the boot of this process.
  public var history: DirectoryHistory { contents.withLock { $0.history } }
  /// The latest stored boot of each peer.
  public var peers: [DirectoryBoot] { contents.withLock { $0.peers } }

  /// Opens the boot file of `directory`. `nonce` is the random number that identifies this boot.
  ///
  /// If both slots are damaged, the age restarts from zero and `note` is set. Peers that
  /// remember the old age then reject the node, and it must be replaced.
  public static func open(
    _ directory: DataDirectory, nonce: UInt64
  ) throws(StorageError) -> BootFile {
    try open(disk: directory.disk, directory: directory.path, nonce: nonce)
  }

  static func open(
    disk: any Disk, directory: String, nonce: UInt64
  ) throws(StorageError) -> BootFile {
    let path = DiskPath.join(directory, name)
    if try !disk.exists(path) {
      try disk.replace(path, with: [UInt8](repeating: 0, count: 2 * slotBytes))
    }
    let file = try disk.open(path, writable: true)
    let slots = [try slot(0, of: file), try slot(1, of: file)]
    let read = slots.map { $0.flatMap(decode) }
    let best = (read[0]?.sequence ?? 0) > (read[1]?.sequence ?? 0) ? 0 : 1
    let found = read[best]
    let isBlank = slots.allSatisfy { $0?.allSatisfy { $0 == 0 } ?? false }
    let note =
      found == nil && !isBlank
      ? StorageError(path, "cannot read the boot history of this data directory") : nil
    var contents = found ?? Contents()
    contents.history.start(nonce: nonce)
    return BootFile(file, contents, first: 1 - best, note)
  }

  /// Reads a stopped node's boot file without changing it. Returns empty contents if the file is
  /// missing or damaged.
  static func read(disk: any Disk, directory: String) throws(StorageError) -> Contents {
    let path = DiskPath.join(directory, name)
    guard try disk.exists(path) else { return Contents() }
    let file = try disk.open(path, writable: false)
    let slots = [try slot(0, of: file), try slot(1, of: file)]
    return slots.compactMap { $0.flatMap(decode) }.max { $0.sequence < $1.sequence } ?? Contents()
  }

  /// Reads a slot. Returns `nil` for a bad block, which rewriting the slot may repair.
  ///
  /// - Throws: after any other error, and if a newer release wrote the slot.
  private static func slot(_ number: Int, of file: any DiskFile) throws(StorageError) -> [UInt8]? {
    let bytes: [UInt8]
    do { bytes = try file.read(at: number * slotBytes, count: slotBytes) } catch {
      guard error.isCorruption else { throw error }
      return nil
    }
    var reader = ByteReader(bytes)
    // The length of another format is unknown, so its checksum can be anywhere after the sequence.
    if (try? reader.u16()) ?? 0 > version,
      (10..<slotBytes).contains(where: { StorageError.hasChecksum(bytes, at: $0) })
    {
      throw .newerFormat(file.path)
    }
    return bytes
  }

  private init(_ file: any DiskFile, _ contents: Contents, first: Int, _ note: StorageError?) {
    self.file = file
    self.first = first
    self.contents = Mutex(contents)
    self.note = note
  }

  /// Durably records this boot. Do not report the boot to peers before this returns: if the process
  /// dies first, the boot never happened.
  public func begin() throws(StorageError) { try write { _ in } }

  /// Durably increments the data directory's age, which peers use to detect a rollback, and returns
  /// the new value.
  public func grow() throws(StorageError) -> UInt64 {
    try write { $0.history.grow(to: $0.history.age + 1) }
    return history.age
  }

  /// Durably stores the peers' boots. Keeps only the last ones if there are too many.
  public func keep(_ peers: [DirectoryBoot]) throws(StorageError) {
    try write { $0.peers = Array(peers.suffix(DirectoryBoot.rememberedMax)) }
  }

  private func write(_ change: (inout Contents) -> Void) throws(StorageError) {
    try contents.withLock { (contents) throws(StorageError) in
      change(&contents)
      contents.sequence += 1
      let bytes = Self.encode(contents)
      for slot in [first, 1 - first] {
        try file.write(bytes, at: slot * Self.slotBytes)
        try file.sync()
      }
    }
  }

  static func encode(_ contents: Contents) -> [UInt8] {
    var writer = ByteWriter(capacity: slotBytes)
    writer.u16(version)
    writer.u64(contents.sequence)
    contents.history.encode(into: &writer)
    writer.u16(UInt16(contents.peers.count))
    for boot in contents.peers { boot.encode(into: &writer) }
    writer.u32(CRC32C.of(writer.bytes))
    return writer.bytes
  }

  /// Decodes a slot. Returns `nil` if it is blank or corrupt.
  static func decode(_ bytes: [UInt8]) -> Contents? {
    do throws(WireError) {
      var reader = ByteReader(bytes)
      guard try reader.u16() == version else { return nil }
      var contents = Contents(
        sequence: try reader.u64(), history: try DirectoryHistory(decoding: &reader))
      let count = Int(try reader.u16())
      guard count <= DirectoryBoot.rememberedMax else { return nil }
      for _ in 0..<count { contents.peers.append(try DirectoryBoot(decoding: &reader)) }
      let end = reader.offset
      return try reader.u32() == CRC32C.of(bytes, in: 0..<end) ? contents : nil
    } catch {
      return nil
    }
  }
}
