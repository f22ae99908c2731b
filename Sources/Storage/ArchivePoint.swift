// ArchivePoint: how far a backup has archived the log, as stored in the file `DIR/archived`.
//
//   version u16, index u64, time i64, CRC32C u32; big-endian
//
// Not here: retaining the log after it (Node), archiving (exctl).

import Disk
import Wire

/// The last point that can be restored from a backup.
public struct ArchivePoint: Hashable, Sendable {
  private static let fileName = "archived"
  private static let version: UInt16 = 1

  /// The last archived log index.
  public var index: UInt64
  /// The last time at which the backup held every committed entry, in microseconds since 1970, or 0.
  public var time: Int64

  public init(index: UInt64, time: Int64) {
    self.index = index
    self.time = time
  }

  /// Reads a data directory's point. Returns `nil` if no backup has ever reported one.
  public static func read(_ directory: DataDirectory) throws(StorageError) -> ArchivePoint? {
    let path = DiskPath.join(directory.path, fileName)
    guard try directory.disk.exists(path) else { return nil }
    var reader = ByteReader(try directory.disk.open(path, writable: false).read(at: 0, count: 64))
    do throws(WireError) {
      guard try reader.u16() == version else { throw .invalid("version") }
      let point = ArchivePoint(index: try reader.u64(), time: try reader.i64())
      try reader.finishChecked()
      return point
    } catch {
      throw StorageError(path, "is damaged (\(error)); the next backup replaces it")
    }
  }

  public func write(_ directory: DataDirectory) throws(StorageError) {
    var writer = ByteWriter()
    writer.u16(Self.version)
    writer.u64(index)
    writer.i64(time)
    writer.u32(CRC32C.of(writer.bytes))
    try directory.disk.replace(DiskPath.join(directory.path, Self.fileName), with: writer.bytes)
  }
}
