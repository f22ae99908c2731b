// OutputFile: writes a large result so that the file is either complete or unchanged.
//
// Invariant: only the owner can read the file (mode 0600), because it lists customers' funds.

import Disk
import Glibc
import Storage
import Support
import Wire

/// A file that replaces `path` when `finish` is called, and disappears otherwise.
final class OutputFile {
  private let path: String
  private let temporary: String
  private let file: any DiskFile
  private var buffer: [UInt8] = []
  private var written = 0

  init(_ path: String) throws {
    var status = stat()
    guard stat(path, &status) != 0 || status.st_mode & S_IFMT == S_IFREG else {
      throw CtlFailure("\(path) is not a regular file; pass the name of the file to write")
    }
    try FolderDestination.requireWritable(DiskPath.parent(of: path) ?? ".")
    try adoptOwner(of: path)
    self.path = path
    temporary = "\(path).\(Hex.encode(Random.u64())).part"
    file = try LinuxDisk().create(temporary)
  }

  deinit { unlink(temporary) }

  func append(_ bytes: some Sequence<UInt8>) throws {
    buffer.append(contentsOf: bytes)
    if buffer.count >= 1 << 20 { try flush() }
  }

  func finish() throws {
    try flush()
    try file.sync()
    try LinuxDisk().rename(temporary, to: path)
    try LinuxDisk().syncDirectory(DiskPath.parent(of: path) ?? ".")
  }

  private func flush() throws {
    try file.write(buffer, at: written)
    // A burst at the final sync would delay the log of a node on the same disk.
    file.beginWriteOut(at: written, count: buffer.count)
    written += buffer.count
    buffer.removeAll(keepingCapacity: true)
  }
}
