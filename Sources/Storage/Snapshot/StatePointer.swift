// StatePointer: the small files that identify the current state store and the one being fetched.
//
//   DIR/CURRENT    magic u64, version u16, directory name (u16 and bytes), installed index u64 and
//                  term u64, CRC32C u32
//   DIR/incoming   magic u64, version u16, directory name (u16 and bytes), manifest (u32 and
//                  bytes), CRC32C u32
//
// Invariant: both files are replaced atomically by rename; without CURRENT, the store is the
// initial DIR/state.
// Not here: deciding when to replace them (SnapshotInstall, DataDirectory).

import Disk
import Raft
import Wire

/// Identifies the state store in use.
struct StatePointer: Equatable {
  static let fileName = "CURRENT"
  static let magic: UInt64 = 0x4341_5354_4C45_5054  // "CASTLEPT"
  static let version: UInt16 = 1
  static let initial = StatePointer(name: "state", installed: .zero)

  /// The store's directory inside the data directory.
  var name: String
  /// The last entry of the snapshot from which the store was installed. Zero if it started empty.
  var installed: EntryID

  var encoded: [UInt8] {
    var writer = ByteWriter(capacity: 64)
    writer.u64(Self.magic)
    writer.u16(Self.version)
    writer.text(name)
    writer.u64(installed.index.value)
    writer.u64(installed.term.value)
    writer.u32(CRC32C.of(writer.bytes))
    return writer.bytes
  }

  init(name: String, installed: EntryID) {
    self.name = name
    self.installed = installed
  }

  init(decoding bytes: [UInt8]) throws(WireError) {
    var reader = ByteReader(bytes)
    guard try reader.u64() == Self.magic else { throw .invalid("magic") }
    guard try reader.u16() == Self.version else { throw .invalid("version") }
    name = try reader.text(limit: 64)
    let index = LogIndex(try reader.u64())
    installed = EntryID(term: Term(try reader.u64()), index: index)
    try reader.finishChecked()
    guard StatePointer.number(name) != nil else { throw .invalid("directory name") }
  }

  /// Reads a data directory's pointer. Returns `initial` if there is no pointer file.
  static func read(_ directory: String, _ disk: any Disk) throws(StorageError) -> StatePointer {
    let path = DiskPath.join(directory, fileName)
    guard try disk.exists(path) else { return initial }
    let bytes = try disk.open(path, writable: false).read(at: 0, count: 4096)
    do throws(WireError) {
      return try StatePointer(decoding: bytes)
    } catch {
      throw .undecodable(path, bytes, error, "the pointer to the state store is damaged")
    }
  }

  func write(_ directory: String, _ disk: any Disk) throws(StorageError) {
    try disk.replace(DiskPath.join(directory, Self.fileName), with: encoded)
  }

  /// Parses the number of a state directory (0 for the initial one). Returns `nil` for other names.
  static func number(_ name: String) -> UInt64? {
    if name == "state" { return 0 }
    guard name.hasPrefix("state-") else { return nil }
    return FileNumber.parse(String(name.dropFirst(6)))
  }

  /// Returns an unused name for a state directory.
  static func unusedName(_ directory: String, _ disk: any Disk) throws(StorageError) -> String {
    let last = try disk.list(directory).compactMap { number($0) }.max() ?? 0
    return "state-" + Hex.encode(last + 1)
  }
}

/// The snapshot being fetched and its destination directory.
struct IncomingSnapshot {
  static let fileName = "incoming"
  static let magic: UInt64 = 0x4341_5354_4C45_494E  // "CASTLEIN"
  static let version: UInt16 = 1

  var name: String
  var manifest: SnapshotManifest

  var encoded: [UInt8] {
    var writer = ByteWriter()
    writer.u64(Self.magic)
    writer.u16(Self.version)
    writer.text(name)
    writer.blob32(manifest.encoded)
    writer.u32(CRC32C.of(writer.bytes))
    return writer.bytes
  }

  init(name: String, manifest: SnapshotManifest) {
    self.name = name
    self.manifest = manifest
  }

  init(decoding bytes: [UInt8]) throws(WireError) {
    var reader = ByteReader(bytes)
    guard try reader.u64() == Self.magic else { throw .invalid("magic") }
    guard try reader.u16() == Self.version else { throw .invalid("version") }
    name = try reader.text(limit: 64)
    let encoded = try reader.blob32(limit: SnapshotManifest.bytesMax)
    try reader.finishChecked()
    guard StatePointer.number(name) != nil else { throw .invalid("directory name") }
    manifest = try SnapshotManifest(decoding: encoded)
  }

  /// Reads a data directory's `incoming` file. Returns `nil` if no snapshot is being fetched.
  static func read(
    _ directory: String, _ disk: any Disk
  ) throws(StorageError) -> IncomingSnapshot? {
    let path = DiskPath.join(directory, fileName)
    guard try disk.exists(path) else { return nil }
    let file = try disk.open(path, writable: false)
    let bytes = try file.read(at: 0, count: SnapshotManifest.bytesMax + 4096)
    do throws(WireError) {
      return try IncomingSnapshot(decoding: bytes)
    } catch {
      throw StorageError(
        path,
        "the record of the snapshot download is damaged, so the download will restart (\(error))",
        isCorruption: true)
    }
  }

  func write(_ directory: String, _ disk: any Disk) throws(StorageError) {
    try disk.replace(DiskPath.join(directory, Self.fileName), with: encoded)
  }
}
