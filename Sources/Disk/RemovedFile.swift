// RemovedFile: frees the space of an unlinked file in small steps.
//
// Invariant: a file that still has a link, such as one shared with a snapshot, is never truncated.
// Not here: unlinking (LinuxDisk).

import Glibc
import Synchronization

/// An open descriptor that keeps a file's blocks allocated after it is unlinked.
package final class RemovedFile: Sendable {
  /// A sync waits while the device discards the blocks of one step, which takes about 1 ms per MiB.
  package static let bytesPerStep = 2 << 20
  package static let bytesPerSecond = 256 << 20
  private static let backgroundBytesMin = 256 << 20
  /// Held while a background thread frees a file, so that the rate holds for all of them together.
  private static let freeing = Mutex(())

  private let descriptor: Int32

  /// Returns `nil` if the file cannot be opened for writing. Unlinking it then frees it at once.
  init?(opening path: String) {
    descriptor = open(path, O_WRONLY | O_CLOEXEC)
    if descriptor < 0 { return nil }
  }

  deinit { if descriptor >= 0 { close(descriptor) } }

  /// Frees the space. With `mayReturnEarly`, another thread frees that of a large file.
  func free(mayReturnEarly: Bool) {
    let isLarge = lseek(descriptor, 0, SEEK_END) > Self.backgroundBytesMin
    if !(mayReturnEarly && isLarge && startThread()) { truncate() }
  }

  /// Starts a thread that truncates the file. Returns `false` if that fails.
  private func startThread() -> Bool {
    var thread = pthread_t()
    let file = Unmanaged.passRetained(self)
    let code = pthread_create(
      &thread, nil,
      { argument in
        guard let argument else { return nil }
        let file = Unmanaged<RemovedFile>.fromOpaque(argument).takeRetainedValue()
        RemovedFile.freeing.withLock { _ in file.truncate() }
        return nil
      }, file.toOpaque())
    if code == 0 { pthread_detach(thread) } else { file.release() }
    return code == 0
  }

  private func truncate() {
    var status = stat()
    guard fstat(descriptor, &status) == 0, status.st_nlink == 0 else { return }
    var size = Int(status.st_size)
    while size > 0 {
      let freed = min(size, Self.bytesPerStep)
      size -= freed
      guard ftruncate(descriptor, off_t(size)) == 0 else { return }  // closing it frees the rest
      usleep(UInt32(1_000_000 * freed / Self.bytesPerSecond))
    }
  }
}
