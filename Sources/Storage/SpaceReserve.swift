// SpaceReserve: a ballast file that holds disk space in reserve and releases it when the log finds
// the disk full.
//
// Invariants:
//   * the reserve is released only when the log cannot continue without it
//   * it is recreated only when free space far exceeds its size, so it never fills the disk itself
//   * the low-space flag has hysteresis: it does not change between the two thresholds
// Not here: the response to low space (Replica), when to check (Node).

import Disk
import Synchronization

/// The result of a disk space check.
public struct SpaceReport: Equatable, Sendable {
  public var freeBytes: Int
  /// Whether writes should be rejected, because space is low, has not yet recovered, or the reserve
  /// has been released.
  public var isLow: Bool
  /// Whether the reserve file exists and can be released.
  public var isHeld: Bool

  public init(freeBytes: Int, isLow: Bool, isHeld: Bool) {
    self.freeBytes = freeBytes
    self.isLow = isLow
    self.isHeld = isHeld
  }
}

/// The space reserve of one data directory. Thread-safe.
public final class SpaceReserve: Sendable {
  private struct State {
    var isHeld = false
    var isLow = false
    /// Set after a release. Space counts as low until the reserve is recreated.
    var wasReleased = false
  }

  public let path: String
  public let bytes: Int
  /// Space is low when fewer than this many bytes are free.
  public let lowBytes: Int
  private let disk: any Disk
  private let state = Mutex(State())

  /// Describes a reserve. `check` creates its file.
  ///
  /// - Parameters:
  ///   - bytes: the size of the reserve.
  ///   - lowBytes: the low-space threshold. The condition clears at 25% above it.
  public init(
    disk: any Disk = LinuxDisk(), path: String, bytes: Int = 64 << 20, lowBytes: Int = 256 << 20
  ) {
    precondition(bytes > 0 && lowBytes >= 0, "invalid reserve size or threshold")
    self.disk = disk
    self.path = path
    self.bytes = bytes
    self.lowBytes = lowBytes
  }

  private var directory: String { DiskPath.parent(of: path) ?? "." }

  /// Checks free space, and creates the reserve if at least four times its size is free. Call this
  /// at startup and then periodically.
  ///
  /// - Throws: `StorageError` if the disk cannot be queried. Failing to create the reserve is not
  ///   an error.
  @discardableResult
  public func check() throws(StorageError) -> SpaceReport {
    try state.withLock { (state) throws(StorageError) in
      var free = try disk.freeBytes(directory)
      if !state.isHeld {
        if try disk.exists(path), try disk.open(path, writable: false).size() >= bytes {
          state.isHeld = true
        } else if free / 4 >= bytes, (try? take()) != nil {
          state.isHeld = true
          free = try disk.freeBytes(directory)
        }
      }
      if state.isHeld { state.wasReleased = false }
      let limit = state.isLow ? lowBytes + lowBytes / 4 : lowBytes
      state.isLow = free < limit || state.wasReleased
      return SpaceReport(freeBytes: free, isLow: state.isLow, isHeld: state.isHeld)
    }
  }

  /// Frees the reserved space for the log. Returns `false` if no space was freed.
  public func release() -> Bool {
    state.withLock { state in
      guard state.isHeld else { return false }
      state.isHeld = false
      state.isLow = true
      state.wasReleased = true
      guard (try? disk.remove(path)) != nil else { return false }
      try? disk.syncDirectory(directory)
      return true
    }
  }

  private func take() throws(StorageError) {
    if try disk.exists(path) { try disk.remove(path) }
    do throws(StorageError) {
      let file = try disk.create(path)
      try file.allocate(bytes)
      try file.sync()
    } catch {
      try? disk.remove(path)
      throw error
    }
    try disk.syncDirectory(directory)
  }
}
