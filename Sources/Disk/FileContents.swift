// FileContents: reads a whole file of limited size, such as a configuration file or a secret.
//
// Invariant: the permissions and the bytes come from the same open file, even if its path is replaced meanwhile.
// Not here: the permissions that a secret must have, which differ between the programs.

import Glibc

/// The bytes and permissions of a file. The file may also be a pipe.
public struct FileContents: Sendable {
  /// The reason why a file was not read.
  public enum Failure: Error, Equatable {
    /// The file could not be opened or read. `reason` is the operating system's message.
    case unreadable(reason: String)
    case tooLarge
  }

  public private(set) var bytes: [UInt8] = []
  /// The permission bits, such as 0o600.
  public let mode: UInt32

  /// Reads the file at `path`, and stops as soon as it exceeds `bytesMax`.
  public init(_ path: String, bytesMax: Int) throws(Failure) {
    func failure() -> Failure { .unreadable(reason: String(cString: strerror(errno))) }
    let descriptor = open(path, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { throw failure() }
    defer { close(descriptor) }
    var status = stat()
    guard fstat(descriptor, &status) == 0 else { throw failure() }
    mode = status.st_mode & 0o777
    var chunk = [UInt8](repeating: 0, count: min(bytesMax, 64 << 10) + 1)
    while true {
      let count = read(descriptor, &chunk, chunk.count)
      if count < 0, errno == EINTR { continue }
      guard count >= 0 else { throw failure() }
      if count == 0 { return }
      guard count <= bytesMax - bytes.count else { throw .tooLarge }
      bytes += chunk[..<count]
    }
  }

  /// The bytes of a file that the kernel or a program wrote, as text. Use `PlainText(file:)` for a user's file.
  public var text: String { String(decoding: bytes, as: UTF8.self) }
}
