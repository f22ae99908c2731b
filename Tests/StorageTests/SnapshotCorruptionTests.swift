// SnapshotCorruptionTests: corrupt chunks, files, manifests and pointers are detected and reported, and
// interrupted transfers resume.
//
// Not here: crashes (SnapshotCrashTests) and formats (SnapshotFormatTests).

import Disk
import DiskSupport
import Glibc
import Raft
import TestSupport
import Testing

@testable import Storage

@Suite struct SnapshotCorruptionTests {
  private typealias InstallRun = SnapshotInstallRun

  @Test func `an interrupted transfer resumes where it stopped`() throws {
    let disk = try InstallRun.makeDisk()
    let manifest = try InstallRun.manifest()
    let first = try SnapshotInstall(try InstallRun.open(disk), manifest: manifest)
    let reused = first.bytesReused
    #expect(reused == 3000 + 2 * 1000 + 3000 + 3 * 1000, "two of the four tables are here")
    #expect(first.bytesReused + first.bytesMissing == manifest.bytes)
    _ = try InstallRun.send(first, chunks: 4)
    let missing = first.bytesMissing
    #expect(missing < manifest.bytes - reused && missing > 0)
    let restarted = disk.after(.process)
    let again = try SnapshotInstall(try InstallRun.open(restarted), manifest: manifest)
    let wanted = try again.wanted(chunks: 1, bytes: SnapshotInstall.chunkBytesMax)
    #expect(wanted.first?.offset ?? 0 > 0, "in the middle of a file")
    #expect(again.bytesMissing == missing, "the partial file needs no disk space again")
    _ = try InstallRun.send(again)
    try again.finishFiles { try ModelSnapshot.read(restarted, $0) }
    let data = try InstallRun.open(restarted.after(.power))
    #expect(data.installed == InstallRun.new.applied)
  }

  @Test func `a local file is examined once, however many files have its size`() throws {
    // Tables whose seeds differ by 7 have the same size. Table 2 is local.
    let calls = try [1, 30].map { (count: UInt64) in
      let disk = try InstallRun.makeDisk()
      let model = ModelSnapshot(index: 60, tables: (1...count).map { 2 + 7 * $0 } + [2])
      let (data, before) = (try InstallRun.open(disk), disk.calls)
      let install = try SnapshotInstall(data, manifest: try InstallRun.manifest(model))
      #expect(install.bytesReused == 5000)
      return disk.calls - before
    }
    #expect(calls[0] == calls[1])
  }

  @Test func `a newer snapshot reuses the files of an abandoned download`() throws {
    let disk = try InstallRun.makeDisk()
    let abandoned = try SnapshotInstall(
      try InstallRun.open(disk), manifest: try InstallRun.manifest())
    _ = try InstallRun.send(abandoned)
    let newer = ModelSnapshot(index: 60, tables: [2, 8, 9, 77])
    let data = try InstallRun.open(disk)
    let install = try SnapshotInstall(data, manifest: try InstallRun.manifest(newer))
    #expect(install.bytesReused == [2, 8, 9].reduce(0) { $0 + 3000 + ($1 % 7) * 1000 })
    #expect(try !disk.exists(abandoned.path))
    _ = try InstallRun.send(install, of: newer)
    try install.finishFiles { try ModelSnapshot.read(disk, $0) }
    #expect(try InstallRun.open(disk.after(.power)).installed == newer.applied)
  }

  @Test func `a download that cannot fit on the disk is not started and leaves no files`() throws {
    let inner = try InstallRun.makeDisk()
    let disk = LimitedSpaceDisk(inner)
    let data = try InstallRun.open(disk)
    let before = try disk.list("/data")
    let manifest = try InstallRun.manifest()
    let needed = try SnapshotInstall(data, manifest: manifest).bytesMissing
    disk.free.store(needed + SnapshotInstall.preallocatedBytes - 1, ordering: .relaxed)
    let refused = #expect(throws: StorageError.self) {
      try SnapshotInstall(data, manifest: manifest)
    }
    #expect(refused?.isFull == true)
    #expect(try disk.list("/data") == before)
    disk.free.store(needed + SnapshotInstall.preallocatedBytes, ordering: .relaxed)
    _ = try SnapshotInstall(data, manifest: manifest)
  }

  @Test func `a download frees its space if the disk fills up`() throws {
    var number = 0
    var isFinished = false
    while !isFinished {
      number += 1
      let disk = try InstallRun.makeDisk()
      let data = try InstallRun.open(disk)
      let before = try disk.list("/data")
      let install = try SnapshotInstall(data, manifest: try InstallRun.manifest())
      disk.setFaults(FaultDisk.Faults(failAt: number, failure: ENOSPC))
      do {
        _ = try InstallRun.send(install)
        isFinished = true
      } catch let error as StorageError {
        #expect(error.isFull, "call \(number): \(error)")
        #expect(try disk.list("/data") == before, "call \(number)")
      }
    }
    #expect(number > 5)
  }

  @Test func `corrupt, duplicate and out-of-order chunks are harmless`() throws {
    let disk = try InstallRun.makeDisk()
    let install = try SnapshotInstall(
      try InstallRun.open(disk), manifest: try InstallRun.manifest())
    let first = try #require(try install.wanted(bytes: 10).first)
    let name = install.manifest.files[first.file].name
    let bytes = InstallRun.new.files[name] ?? []
    for offset in [1, 10, -1] {
      let received = try install.receive(
        file: first.file, offset: offset, bytes: Array(bytes.prefix(5)))
      #expect(received == .ignored)
    }
    #expect(try install.receive(file: 99, offset: 0, bytes: [1]) == .ignored)
    let tooMuch = bytes + bytes
    #expect(try install.receive(file: first.file, offset: 0, bytes: tooMuch) == .ignored)
    var spoiled: Set<Int> = [1, 4]
    let results = try InstallRun.send(install) { bytes, number in
      if spoiled.remove(number) != nil, !bytes.isEmpty { bytes[0] ^= 4 }
    }
    let wrong = results.compactMap { result -> String? in
      if case .fileWrong(let error) = result { return error.description }
      return nil
    }
    #expect(!wrong.isEmpty && wrong.allSatisfy { $0.contains(install.path) })
    try install.finishFiles { try ModelSnapshot.read(disk, $0) }
    #expect(try InstallRun.open(disk.after(.power)).installed == InstallRun.new.applied)
  }

  @Test func `a bit flip in any snapshot file is reported with the file name`() throws {
    let disk = FaultDisk()
    let store = try SnapshotStore.open(disk: disk, directory: "/s")
    let snapshot = try ModelSnapshot(index: 10, tables: [1, 2]).make(store, disk)
    #expect(store.verify(snapshot).isEmpty)
    for file in snapshot.manifest.files where file.bytes > 0 {
      let path = snapshot.directory + "/" + file.name
      for byte in Set([0, file.bytes / 2, file.bytes - 1]) {
        let damaged = disk.after(.process)
        damaged.flip(path, byte: byte, bit: byte % 8)
        let again = try SnapshotStore.open(disk: damaged, directory: "/s")
        #expect(again.verify(snapshot).map(\.path) == [path])
      }
      let shortened = disk.after(.process)
      shortened.damage(path) { $0.removeLast() }
      let missing = disk.after(.process)
      try missing.remove(path)
      let unreadable = disk.after(.process)
      unreadable.makeUnreadable(path, byte: 0)
      for damaged in [shortened, missing, unreadable] {
        let again = try SnapshotStore.open(disk: damaged, directory: "/s")
        #expect(again.verify(snapshot).map(\.path) == [path])
      }
    }
  }

  @Test func `a snapshot with a corrupt manifest is reported and skipped`() throws {
    let disk = FaultDisk()
    let store = try SnapshotStore.open(disk: disk, directory: "/s")
    let older = try ModelSnapshot(index: 10, tables: [1]).make(store, disk)
    let newer = try ModelSnapshot(index: 20, tables: [2]).make(store, disk)
    let manifest = newer.directory + "/manifest"
    for byte in 0..<disk.bytes(manifest).count {
      let damaged = disk.after(.process)
      damaged.flip(manifest, byte: byte, bit: byte % 8)
      let again = try SnapshotStore.open(disk: damaged, directory: "/s")
      #expect(again.latest == older && again.snapshots.count == 1)
      let text = try #require(again.ignored.first).description
      #expect(text.hasPrefix(manifest) && text.contains("ignored") && !text.contains("\n"))
      try again.removeOld(keeping: 1)
      #expect(try damaged.list("/s").count == 1, "what is ignored is removed with the old ones")
    }
  }

  @Test
  func `a corrupt state pointer is reported, and a corrupt download record restarts the download`()
    throws
  {
    let disk = try InstallRun.makeDisk()
    let data = try InstallRun.open(disk)
    let install = try SnapshotInstall(data, manifest: try InstallRun.manifest())
    _ = try InstallRun.send(install, chunks: 3)
    for byte in 0..<disk.bytes("/data/incoming").count {
      let damaged = disk.after(.process)
      damaged.flip("/data/incoming", byte: byte, bit: byte % 8)
      let opened = try InstallRun.open(damaged)
      #expect(opened.notes.map(\.path) == ["/data/incoming"])
      #expect(try ModelSnapshot.read(damaged, opened.statePath).applied == InstallRun.old.applied)
    }
    _ = try InstallRun.send(install)
    try install.finishFiles { try ModelSnapshot.read(disk, $0) }
    for byte in 0..<disk.bytes("/data/CURRENT").count {
      let damaged = disk.after(.process)
      damaged.flip("/data/CURRENT", byte: byte, bit: byte % 8)
      let text = try #require(try InstallRun.open(damaged).stateCorruption).description
      #expect(text.hasPrefix("/data/CURRENT: ") && text.contains("damaged"), "\(text)")
      #expect(!text.contains("\n"))
    }
    // With the pointer missing, the store that it referred to must not be treated as unused.
    let lost = disk.after(.process)
    _ = try InstallRun.open(lost)
    let restarted = lost.after(.process)
    try restarted.remove("/data/CURRENT")
    let text = try #require(try InstallRun.open(restarted).stateCorruption).description
    #expect(text.hasPrefix("/data/CURRENT: "), "\(text)")
    let name = try #require(try restarted.list("/data").first { $0.hasPrefix("state-") })
    let kept = try ModelSnapshot.read(restarted, "/data/" + name)
    #expect(kept.applied == InstallRun.new.applied)
    // A peer's snapshot replaces it, as it would replace a corrupt store.
    let newest = ModelSnapshot(index: 90, tables: [1, 5])
    let again = try SnapshotInstall(
      try InstallRun.open(restarted), manifest: try InstallRun.manifest(newest))
    _ = try InstallRun.send(again, of: newest)
    try again.finishFiles { try ModelSnapshot.read(restarted, $0) }
    let whole = try InstallRun.open(restarted.after(.power))
    #expect(whole.stateCorruption == nil && whole.installed == newest.applied)
  }

  @Test
  func `a missing state store is reported, and nothing else is removed`() throws {
    let disk = try InstallRun.makeDisk()
    let install = try SnapshotInstall(
      try InstallRun.open(disk), manifest: try InstallRun.manifest())
    _ = try InstallRun.send(install)
    try install.finishFiles { try ModelSnapshot.read(disk, $0) }
    let before = disk.after(.process)
    try before.removeTree(install.path)
    let data = try InstallRun.open(before)
    #expect(data.stateCorruption?.description.contains("is missing") == true)
    #expect(try before.exists("/data/state"), "the old store is still there")
    try data.startFreshState()
    #expect(try InstallRun.open(before.after(.power)).stateCorruption == nil)
  }
}
