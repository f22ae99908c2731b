// FaultDisk: an in-memory disk that tracks durability, fails on demand and loses unsynced data.
//
// It models the worst behaviour of Linux file systems:
//   * A written 512-byte sector is durable once its file is synced, and a file name once its
//     directory is synced.
//   * On power loss, each unsynced sector and name change survives or is lost independently.
//   * After a failed sync, the cache still returns the data and a later sync succeeds without
//     saving it. Dropping the cache exposes the contents of the device.
// Not here: the state after a power loss (FaultDiskImage).

import Disk
import Glibc
import Synchronization
import Wire

/// A simulated disk. It counts mutating calls so that a test can stop the machine after the nth.
public final class FaultDisk: Disk {
  static let sectorBytes = 512

  /// The faults to inject.
  public struct Faults: Sendable {
    /// The number of mutating calls that succeed. The machine stops during the next one.
    public var stopAfter: Int?
    /// The 1-based number of the mutating call that fails with the errno in `failure`.
    public var failAt: Int?
    public var failure: Int32 = EIO
    /// Whether calls keep failing after call `failAt`.
    public var failsForever = false
    /// The 1-based number of the mutating call that, if it is a write, lands `misdirectBy` bytes
    /// off.
    public var misdirectAt: Int?
    public var misdirectBy = 4096
    /// The total size limit for all files, beyond which the disk is full. `nil` means unlimited.
    public var capacity: Int?
    /// Called during each sync, outside the lock, to simulate a hanging disk.
    public var onSync: (@Sendable () -> Void)?
    /// Called before each removal, outside the lock.
    public var onRemove: (@Sendable () -> Void)?
    /// Called before each read, outside the lock.
    public var onRead: (@Sendable () -> Void)?
    /// Injected bugs that turn syncs into no-ops.
    public var ignoresSync = false
    public var ignoresDirectorySync = false

    public init(stopAfter: Int? = nil, failAt: Int? = nil, failure: Int32 = EIO) {
      self.stopAfter = stopAfter
      self.failAt = failAt
      self.failure = failure
    }
  }

  /// One file's contents.
  struct Content {
    var current: [UInt8] = []
    var durable: [UInt8] = []
    /// Sectors whose cached contents differ from the device.
    var dirty: Set<Int> = []
    /// Dirty sectors that a failed sync discarded.
    var lost: Set<Int> = []
    var unreadable: Set<Int> = []
  }

  enum NameChange {
    case link(String, Int)
    case unlink(String)
    case rename(String, String)

    var directory: String? {
      switch self {
      case .link(let path, _), .unlink(let path), .rename(_, let path): DiskPath.parent(of: path)
      }
    }
  }

  struct State {
    var injector = BugInjector<StorageBug>()
    var faults = Faults()
    var calls = 0
    var stopped = false
    var contents: [Content] = []
    var names: [String: Int] = [:]
    var durableNames: [String: Int] = [:]
    var pending: [NameChange] = []
    var directories: Set<String> = []
    var locks: Set<String> = []

    /// The remaining capacity in bytes.
    var free: Int {
      guard let capacity = faults.capacity else { return .max }
      return max(0, capacity - Set(names.values).reduce(0) { $0 + contents[$1].current.count })
    }
  }

  let state: Mutex<State>

  public init(_ faults: Faults = Faults()) {
    var state = State()
    state.faults = faults
    self.state = Mutex(state)
  }

  init(_ state: State) { self.state = Mutex(state) }

  /// The injected bug. It carries over to the disk that a crash leaves.
  public var injector: BugInjector<StorageBug> {
    get { state.withLock { $0.injector } }
    set { state.withLock { $0.injector = newValue } }
  }

  /// Replaces the injected faults and resets the call count.
  public func setFaults(_ faults: Faults) {
    state.withLock {
      $0.faults = faults
      $0.calls = 0
    }
  }

  /// The number of mutating calls so far.
  public var calls: Int { state.withLock { $0.calls } }

  /// Whether the machine was stopped by `stopAfter`.
  public var isStopped: Bool { state.withLock { $0.stopped } }

  // MARK: Corruption

  public func bytes(_ path: String) -> [UInt8] {
    state.withLock { state in state.names[path].map { state.contents[$0].current } ?? [] }
  }

  /// Corrupts a file's stored bytes, bypassing the write path.
  public func damage(_ path: String, _ change: (inout [UInt8]) -> Void) {
    state.withLock { state in
      guard let id = state.names[path] else { preconditionFailure("file not found: \(path)") }
      change(&state.contents[id].current)
      state.contents[id].durable = state.contents[id].current
      state.contents[id].dirty = []
    }
  }

  public func flip(_ path: String, byte: Int, bit: Int) {
    damage(path) { $0[byte] ^= 1 << UInt8(bit) }
  }

  /// Makes reads that touch the sector of `byte` fail.
  public func makeUnreadable(_ path: String, byte: Int) {
    state.withLock { state in
      guard let id = state.names[path] else { preconditionFailure("file not found: \(path)") }
      state.contents[id].unreadable.insert(byte / Self.sectorBytes)
    }
  }

  // MARK: Disk

  public func makeDirectory(_ path: String) throws(StorageError) {
    if state.withLock({ $0.directories.contains(path) }) { return }
    try change(path) { $0.directories.insert(path) }
  }

  public func create(_ path: String) throws(StorageError) -> any DiskFile {
    if state.withLock({ $0.names[path] != nil }) {
      throw StorageError(path, "cannot create", code: EEXIST)
    }
    var id = 0
    try change(path) { state in
      id = state.contents.count
      state.contents.append(Content())
      state.names[path] = id
      state.pending.append(.link(path, id))
    }
    return FaultFile(self, path, id)
  }

  public func open(_ path: String, writable: Bool) throws(StorageError) -> any DiskFile {
    guard let id = state.withLock({ $0.names[path] }) else {
      throw StorageError(path, "cannot open", code: ENOENT)
    }
    return FaultFile(self, path, id)
  }

  public func exists(_ path: String) throws(StorageError) -> Bool {
    state.withLock { $0.names[path] != nil || $0.directories.contains(path) }
  }

  public func list(_ directory: String) throws(StorageError) -> [String] {
    try state.withLock { (state) throws(StorageError) in
      guard state.directories.contains(directory) else {
        throw StorageError(directory, "cannot read this directory", code: ENOENT)
      }
      let paths = Array(state.names.keys) + state.directories
      return paths.filter { DiskPath.parent(of: $0) == directory }
        .map { String($0.dropFirst(directory.count + 1)) }.sorted()
    }
  }

  public func remove(_ path: String) throws(StorageError) {
    state.withLock { $0.faults.onRemove }?()
    try change(path) { state in
      state.names[path] = nil
      state.pending.append(.unlink(path))
    }
  }

  public func rename(_ path: String, to target: String) throws(StorageError) {
    try change(path) { state in
      state.names[target] = state.names.removeValue(forKey: path)
      state.pending.append(.rename(path, target))
    }
  }

  public func link(_ path: String, to target: String) throws(StorageError) {
    let id = try state.withLock { (state) throws(StorageError) in
      guard let id = state.names[path] else {
        throw StorageError(path, "cannot link", code: ENOENT)
      }
      guard state.names[target] == nil else {
        throw StorageError(target, "cannot link", code: EEXIST)
      }
      return id
    }
    try change(path) { state in
      state.names[target] = id
      state.pending.append(.link(target, id))
    }
  }

  public func removeDirectory(_ path: String) throws(StorageError) {
    guard try list(path).isEmpty else {
      throw StorageError(path, "cannot remove this directory", code: ENOTEMPTY)
    }
    try change(path) { $0.directories.remove(path) }
  }

  public func syncDirectory(_ path: String) throws(StorageError) {
    try change(path, isSync: true) { state in
      if state.faults.ignoresDirectorySync { return }
      let synced = state.pending.filter { $0.directory == path }
      for change in synced { Self.apply(change, &state.durableNames) }
      state.pending.removeAll { $0.directory == path }
    }
  }

  public func freeBytes(_ directory: String) throws(StorageError) -> Int {
    state.withLock { $0.free }
  }

  public func lock(_ path: String) throws(StorageError) -> (any DiskLock)? {
    let acquired = state.withLock { state -> Bool in
      if state.names[path] == nil {
        state.names[path] = state.contents.count
        state.contents.append(Content())
      }
      return state.locks.insert(path).inserted
    }
    return acquired ? FaultLock(self, path) : nil
  }

  // MARK: Implementation

  static func apply(_ change: NameChange, _ names: inout [String: Int]) {
    switch change {
    case .link(let path, let id): names[path] = id
    case .unlink(let path): names[path] = nil
    case .rename(let path, let target):
      if let id = names.removeValue(forKey: path) { names[target] = id }
    }
  }

  /// Runs a mutating call, unless it is the one chosen to fail or stop the machine. A write in
  /// progress at the stop reaches the cache and may partly survive. A sync in progress has no
  /// effect.
  func change(
    _ path: String, isSync: Bool = false, _ body: (inout State) -> Void
  ) throws(StorageError) {
    try state.withLock { (state) throws(StorageError) in
      if state.stopped { throw StorageError(path, "the machine is stopped") }
      if let limit = state.faults.stopAfter, state.calls >= limit {
        state.stopped = true
        if !isSync { body(&state) }
        throw StorageError(path, "the machine is stopped")
      }
      state.calls += 1
      if let failAt = state.faults.failAt {
        let fails = state.faults.failsForever ? state.calls >= failAt : state.calls == failAt
        if fails { throw StorageError(path, "injected failure", code: state.faults.failure) }
      }
      body(&state)
    }
  }

  func unlock(_ path: String) { _ = state.withLock { $0.locks.remove(path) } }
}

private final class FaultLock: DiskLock {
  private let disk: FaultDisk
  private let path: String

  init(_ disk: FaultDisk, _ path: String) {
    self.disk = disk
    self.path = path
  }

  deinit { disk.unlock(path) }
}
