// UnsuitableFileSystem: detects the file systems on which a data directory is at risk.
//
// Not here: how a node handles a full disk (Node).

import CLinux

/// A file system that does not give the guarantees that the log needs.
public struct UnsuitableFileSystem: Equatable, CustomStringConvertible {
  let name: String
  private let risk: String

  /// Returns `nil` if the file system at `path` is suitable or unknown.
  public init?(at path: String) {
    self.init(magic: UInt32(truncatingIfNeeded: cl_file_system(path)))
  }

  /// Looks up a file system by its statfs(2) magic number.
  init?(magic: UInt32) {
    // When these are full, even overwrites fail, so preallocating log files does not guarantee space.
    let copyOnWrite = "a copy-on-write file system: this node will exit if it fills up"
    let memory = "which is in memory: a reboot loses all of this node's data"
    switch magic {
    case 0x9123_683E: (name, risk) = ("btrfs", copyOnWrite)
    case 0xCA45_1A4E: (name, risk) = ("bcachefs", copyOnWrite)
    case 0x2FC1_2FC1: (name, risk) = ("ZFS", copyOnWrite)
    case 0x0102_1994: (name, risk) = ("tmpfs", memory)
    case 0x8584_58F6: (name, risk) = ("ramfs", memory)
    case 0x794C_7630: (name, risk) = ("overlayfs", "which is usually deleted with its container")
    case 0x6969:
      (name, risk) = ("NFS", "whose server may confirm a sync before the data is on its disk")
    default: return nil
    }
  }

  public var description: String { "\(name), \(risk)" }
}
