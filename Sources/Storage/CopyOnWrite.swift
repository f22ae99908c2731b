// CopyOnWrite: detects copy-on-write file systems. When one is full, even overwrites fail, so
// preallocating log files does not guarantee space.
//
// Not here: how a node handles a full disk (Node).

import CLinux

/// Detects copy-on-write file systems.
public enum CopyOnWrite {
  /// Returns the name of the copy-on-write file system at `path`, or `nil` if the file system
  /// writes in place or is unknown.
  public static func name(at path: String) -> String? {
    name(magic: Int(cl_file_system(path)))
  }

  /// Looks up a file system by its statfs(2) magic number.
  static func name(magic: Int) -> String? {
    switch magic {
    case 0x9123_683E: "btrfs"
    case 0xCA45_1A4E: "bcachefs"
    case 0x2FC1_2FC1: "ZFS"
    default: nil
    }
  }
}
