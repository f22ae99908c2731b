// MutantTests: each bug injected into Storage fails a check that the correct code passes.
//
// Not here: the checks (LogCrashTests, LogRepairTests, SnapshotCrashTests, SnapshotCorruptionTests).

import Disk
import TestSupport
import Testing
import Wire

@testable import Storage

@Suite struct MutantTests {
  /// Runs the check that must catch the injected bug. Returns the violation, or `nil` if none.
  static func runCheck(_ injector: BugInjector<StorageBug>) throws -> String? {
    switch injector.bug {
    case .ackBeforeSync, .hardStateNotInGroup, .spareNotZeroed:
      LogCrashTests.firstViolation(LogCrashTests.crashes, injector)
    case .damageTakenForTorn, .claimForgotten: try LogRepairTests.firstViolation(injector)
    case .pointerBeforeFiles: try SnapshotCrashTests.firstInstallViolation(injector)
    case .snapshotNotSynced: SnapshotCrashTests.firstCreationViolation(injector)
    case .checksumNotChecked, nil: try corruptTransferViolation(injector)
    }
  }

  /// Transfers a snapshot with a flipped bit that the row check cannot detect.
  static func corruptTransferViolation(_ injector: BugInjector<StorageBug> = BugInjector()) throws
    -> String?
  {
    let disk = try SnapshotInstallRun.makeDisk()
    disk.injector = injector
    let manifest = try SnapshotInstallRun.manifest()
    let install = try SnapshotInstall(try SnapshotInstallRun.open(disk), manifest: manifest)
    _ = try SnapshotInstallRun.send(install) { bytes, number in
      if number == 0 { bytes[0] ^= 1 }
    }
    try install.finishFiles { _ in manifest.contents }
    let data = try SnapshotInstallRun.open(disk.after(.power))
    for file in manifest.files {
      let path = data.statePath + "/" + file.name
      guard FileChecksum.of(disk.bytes(path)) == file.checksum else { return "\(path) is damaged" }
    }
    return nil
  }

  @Test(arguments: StorageBug.allCases)
  func `each injected bug runs and is caught`(_ bug: StorageBug) throws {
    let injector = BugInjector(bug)
    let caught: String?
    do {
      caught = try Self.runCheck(injector)
    } catch {
      caught = "\(error)"
    }
    #expect(caught != nil, "\(bug) survived")
    #expect(injector.runs > 0, "\(bug) never ran")
    if let caught {
      print("storage:\(bug) caught by MutantTests, branch ran \(injector.runs) times: \(caught)")
    }
  }

  // The other checks have their own tests.
  @Test func `the correct code passes the corrupt transfer check`() throws {
    #expect(try Self.corruptTransferViolation() == nil)
  }
}
