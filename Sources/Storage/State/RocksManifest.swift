// RocksManifest: verifies the files with which RocksDB finds its tables. RocksDB reads them only when it opens.
//
//   CURRENT     the name of the manifest, and a line feed
//   MANIFEST-N  blocks of 32 KiB with records: masked CRC32C u32, length u16, type u8, payload; little-endian.
//               The checksum covers the type and the payload. A block ends with zeros if no header fits
//
// Not here: the tables (StateStore+Scrub).

import CRocksCheck
import Disk
import Glibc
import Wire

/// The manifest of an open database.
struct RocksManifest {
  private static let blockBytes = 32 << 10
  private static let headerBytes = 7

  private let directory: String
  private let name: String
  /// The size of the complete records.
  let bytes: Int

  init(of store: StateStore) throws(StorageError) {
    var size: UInt64 = 0
    guard let name = cr_manifest(UnsafeMutableRawPointer(store.opened), &size) else {
      throw StorageError(store.path, "RocksDB does not name its manifest")
    }
    defer { free(name) }
    (directory, self.name, bytes) = (store.path, String(cString: name), Int(size))
  }

  /// Reads both files from the device. This can fail if RocksDB changes the manifest meanwhile.
  func verify() throws(StorageError) {
    do { try read() } catch {
      guard error.code == ENOENT else { throw error }
      throw StorageError(error.path, error.message, code: error.code, isCorruption: true)
    }
  }

  private func read() throws(StorageError) {
    let pointer = try open("CURRENT")
    guard try pointer.read(at: 0, count: Self.blockBytes) == Array((name + "\n").utf8) else {
      throw StorageError(pointer.path, "does not name \(name)", isCorruption: true)
    }
    let file = try open(name)
    for offset in stride(from: 0, to: bytes, by: Self.blockBytes) {
      let count = min(Self.blockBytes, bytes - offset)
      let block = try file.read(at: offset, count: count)
      guard block.count == count, block.withUnsafeBytes(Self.isIntact) else {
        throw StorageError(
          file.path, "has a wrong checksum in the block at byte \(offset)", isCorruption: true)
      }
    }
  }

  private func open(_ name: String) throws(StorageError) -> any DiskFile {
    try LinuxDisk().open(DiskPath.join(directory, name), writable: false).onDevice()
  }

  private static func isIntact(_ block: UnsafeRawBufferPointer) -> Bool {
    var start = 0
    while block.count - start >= headerBytes {
      let stored = block.loadUnaligned(fromByteOffset: start, as: UInt32.self).littleEndian
      let length = block.loadUnaligned(fromByteOffset: start + 4, as: UInt16.self).littleEndian
      let end = start + headerBytes + Int(length)
      guard end <= block.count else { return false }
      let checksum = CRC32C.of(UnsafeRawBufferPointer(rebasing: block[(start + 6)..<end]))
      guard (checksum >> 15 | checksum << 17) &+ 0xA282_EAD8 == stored else { return false }
      start = end
    }
    return block[start...].allSatisfy { $0 == 0 }
  }
}
