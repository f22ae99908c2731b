// SnapshotCrashTests: stops the machine after each disk operation of creating or installing a
// snapshot.
//
// To show that the checks can fail, MutantTests injects bugs that they must catch.
// Not here: RocksDB (SnapshotStoreTests) and corruption of durable bytes (SnapshotCorruptionTests).

import Disk
import DiskSupport
import Raft
import TestSupport
import Testing
import Wire

@testable import Storage

/// Creates three snapshots and removes old ones, until the machine stops.
struct SnapshotCreationRun {
  static let path = "/data/snapshots"

  /// The snapshots that must survive any crash.
  var kept: Set<UInt64> = []
  var finished = false

  init(_ disk: FaultDisk) {
    do {
      let store = try open(disk)
      try ModelSnapshot(index: 10, tables: [1, 2]).make(store, disk)
      kept = [10]
      try ModelSnapshot(index: 20, tables: [1, 3, 4]).make(store, disk)
      kept = [10, 20]
      kept = [20]
      try store.removeOld(keeping: 1)
      try ModelSnapshot(index: 30, tables: [5]).make(store, disk)
      kept = [20, 30]
      finished = true
    } catch {}
  }

  private func open(_ disk: FaultDisk) throws -> SnapshotStore {
    try SnapshotStore.open(disk: disk, directory: Self.path)
  }

  func violation(on disk: FaultDisk) -> String? {
    do {
      let store = try open(disk)
      if let ignored = store.ignored.first { return "ignored: \(ignored)" }
      let found = store.snapshots
      guard kept.isSubset(of: found.map(\.applied.index.value)) else { return "lost: \(kept)" }
      for snapshot in found {
        if let damage = store.verify(snapshot).first { return "listed, but: \(damage)" }
        guard try ModelSnapshot.read(disk, snapshot.directory) == snapshot.manifest.contents else {
          return "the manifest does not match the files"
        }
      }
      guard try disk.list(Self.path).count == found.count else { return "something is left over" }
      try ModelSnapshot(index: 40, tables: [6]).make(store, disk)
      let again = try open(disk.after(.power))
      return again.latest?.applied.index == LogIndex(40) ? nil : "the next snapshot was lost"
    } catch {
      return "\(error)"
    }
  }
}

/// Installs a snapshot beside a running store, until the machine stops.
struct SnapshotInstallRun {
  static let old = ModelSnapshot(index: 5, tables: [1, 2, 3])
  static let new = ModelSnapshot(index: 50, tables: [8, 2, 3, 9])

  var finished = false

  /// Returns a disk on which the old store is fully durable.
  static func makeDisk() throws -> FaultDisk {
    let disk = FaultDisk()
    let data = try open(disk)
    try old.checkpoint(disk, data.statePath)
    for name in try disk.list(data.statePath) {
      try disk.open(data.statePath + "/" + name, writable: true).sync()
    }
    try disk.syncDirectory(data.statePath)
    return disk
  }

  static func open(_ disk: any Disk) throws -> DataDirectory {
    try DataDirectory.open(
      path: "/data", node: NodeID(1), genesisHash: ModelSnapshot.genesis, randomIncarnation: 7,
      disk: disk)
  }

  /// The manifest of the new snapshot.
  static func manifest(_ model: ModelSnapshot = new) throws -> SnapshotManifest {
    let disk = FaultDisk()
    let store = try SnapshotStore.open(disk: disk, directory: "/s")
    return try model.make(store, disk).manifest
  }

  /// Sends up to `chunks` missing chunks. `spoil` corrupts bytes in transit.
  static func send(
    _ install: SnapshotInstall, chunks: Int = .max, of model: ModelSnapshot = new,
    spoil: (inout [UInt8], Int) -> Void = { _, _ in }
  ) throws -> [SnapshotInstall.Received] {
    var results: [SnapshotInstall.Received] = []
    while !install.isComplete, results.count < chunks {
      for chunk in try install.wanted(chunks: 2, bytes: 2000) where results.count < chunks {
        let all = model.files[install.manifest.files[chunk.file].name] ?? []
        var bytes = Array(all[chunk.offset..<chunk.offset + chunk.count])
        spoil(&bytes, results.count)
        results.append(
          try install.receive(file: chunk.file, offset: chunk.offset, bytes: bytes))
      }
    }
    return results
  }

  init(_ disk: FaultDisk) {
    do {
      try install(disk, try Self.open(disk))
      finished = true
    } catch {}
  }

  private func install(_ disk: FaultDisk, _ data: DataDirectory) throws {
    let install = try SnapshotInstall(data, manifest: try Self.manifest())
    _ = try Self.send(install)
    try install.finishFiles { try ModelSnapshot.read(disk, $0) }
  }

  func violation(on disk: FaultDisk) -> String? {
    do {
      let data = try Self.open(disk)
      if let note = data.notes.first { return "\(note)" }
      let found = try ModelSnapshot.read(disk, data.statePath)
      let isNew = found.applied == Self.new.applied
      guard isNew || found.applied == Self.old.applied else { return "at \(found.applied)" }
      guard data.installed == (isNew ? found.applied : .zero) else { return "\(data.installed)" }
      guard isNew || !finished else { return "the old store is back" }
      if !isNew { try install(disk, data) }
      let again = disk.after(.power)
      let after = try Self.open(again)
      guard try ModelSnapshot.read(again, after.statePath).applied == Self.new.applied else {
        return "a continued install is not durable"
      }
      let names = try again.list("/data").filter { $0.hasPrefix("state") || $0 == "incoming" }
      return names.count == 1 ? nil : "left over: \(names)"
    } catch {
      return "\(error)"
    }
  }
}

@Suite struct SnapshotCrashTests {
  static let crashes: [FaultDisk.Crash] =
    [.process, .power] + (0..<6).map { FaultDisk.Crash.tornPower(seed: $0) }

  static func firstCreationViolation(_ injector: BugInjector<StorageBug> = BugInjector()) -> String?
  {
    var stopAfter = 0
    while true {
      let disk = FaultDisk(FaultDisk.Faults(stopAfter: stopAfter))
      disk.injector = injector
      let run = SnapshotCreationRun(disk)
      for crash in crashes {
        if let violation = run.violation(on: disk.after(crash)) {
          return "stopped after \(stopAfter) operations, \(crash): \(violation)"
        }
      }
      if run.finished { return stopAfter > 60 ? nil : "too few operations: \(stopAfter)" }
      stopAfter += 1
    }
  }

  static func firstInstallViolation(_ injector: BugInjector<StorageBug> = BugInjector()) throws
    -> String?
  {
    let whole = try SnapshotInstallRun.makeDisk()
    var stopAfter = 0
    while true {
      let disk = whole.after(.power)
      disk.setFaults(FaultDisk.Faults(stopAfter: stopAfter))
      disk.injector = injector
      let run = SnapshotInstallRun(disk)
      for crash in crashes {
        if let violation = run.violation(on: disk.after(crash)) {
          return "stopped after \(stopAfter) operations, \(crash): \(violation)"
        }
      }
      if run.finished { return stopAfter > 30 ? nil : "too few operations: \(stopAfter)" }
      stopAfter += 1
    }
  }

  @Test func `snapshots survive a crash at any point of creation or removal`() {
    let violation = Self.firstCreationViolation()
    #expect(violation == nil, "\(violation ?? "")")
  }

  @Test func `a crash at any point of an install leaves the old store or the new one`() throws {
    let violation = try Self.firstInstallViolation()
    #expect(violation == nil, "\(violation ?? "")")
  }

  @Test
  func
    `a failed operation of an install leaves the old store or the new, also if stopped later`()
    throws
  {
    let whole = try SnapshotInstallRun.makeDisk()
    var failAt = 1
    var swapped = 0
    while true {
      let disk = whole.after(.power)
      let data = try SnapshotInstallRun.open(disk)
      let install = try SnapshotInstall(data, manifest: try SnapshotInstallRun.manifest())
      _ = try SnapshotInstallRun.send(install)
      disk.setFaults(FaultDisk.Faults(failAt: failAt))
      let isDone =
        (try? install.finishFiles { try ModelSnapshot.read(disk, $0) }) != nil
      #expect(isDone == (disk.calls < failAt), "call \(failAt) failed without an error")
      #expect(!isDone || install.isSwapped)
      disk.setFaults(FaultDisk.Faults())
      // Handle the failure as Node does.
      if install.isSwapped {
        #expect(throws: StorageError.self) { try install.discard() }
      } else {
        try install.discard()
      }
      swapped += install.isSwapped && !isDone ? 1 : 0
      for crash in Self.crashes {
        for stopAfter in 0..<12 {
          let restarted = disk.after(crash)
          restarted.setFaults(FaultDisk.Faults(stopAfter: stopAfter))
          _ = try? SnapshotInstallRun.open(restarted)
          for again in Self.crashes {
            let place = "call \(failAt) failed, \(crash), stop \(stopAfter), \(again)"
            let last = restarted.after(again)
            let data = try SnapshotInstallRun.open(last)
            let found = try ModelSnapshot.read(last, data.statePath).applied
            let isNew = found == SnapshotInstallRun.new.applied
            #expect(isNew || found == SnapshotInstallRun.old.applied && !isDone, "\(place)")
            #expect(data.installed == (isNew ? found : .zero), "\(place)")
          }
        }
      }
      if isDone { break }
      failAt += 1
    }
    #expect(swapped > 1 && failAt > 5)
  }

  @Test func `a failure while creating a snapshot leaves existing snapshots unchanged`() throws {
    let whole = FaultDisk()
    #expect(SnapshotCreationRun(whole).finished)
    for failAt in 1...whole.calls {
      let disk = FaultDisk(FaultDisk.Faults(failAt: failAt))
      let run = SnapshotCreationRun(disk)
      #expect(!run.finished, "call \(failAt) failed without an error")
      disk.setFaults(FaultDisk.Faults())
      let violation = run.violation(on: disk.after(.process))
      #expect(violation == nil, "call \(failAt): \(violation ?? "")")
    }
  }

  @Test func `an unfinished RocksDB checkpoint is removed at the next start`() throws {
    let disk = FaultDisk()
    for name in ["0000000000000007.tmp", "notes.tmp"] {
      try disk.makeDirectory("/s/" + name)
      _ = try disk.create("/s/\(name)/000001.sst")
    }
    let store = try SnapshotStore.open(disk: disk, directory: "/s")
    #expect(try disk.list("/s") == ["notes.tmp"])
    let made = try ModelSnapshot(index: 1, tables: [1]).make(store, disk)
    #expect(made.directory == "/s/0000000000000008")
  }

  @Test func `only one snapshot is created at a time`() throws {
    let disk = FaultDisk()
    let store = try SnapshotStore.open(disk: disk, directory: "/s")
    let model = ModelSnapshot(index: 1, tables: [1])
    _ = try store.make { (path) throws(StorageError) in
      try model.checkpoint(disk, path)
    } describe: { path in
      let error = #expect(throws: StorageError.self) { try model.make(store, disk) }
      #expect(error?.description.contains("already") == true)
      return try ModelSnapshot.read(disk, path)
    }
    #expect(store.snapshots.count == 1)
  }
}
