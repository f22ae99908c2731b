// MutantTests: each bug injected into Storage fails a check that the correct code passes.
//
// Not here: the checks (LogCrashTests, LogRepairTests, SnapshotCrashTests, SnapshotDamageTests).

import TestSupport
import Testing
import Wire

@testable import Storage

@Suite struct MutantTests {
  /// Runs the check that must catch the injected bug. Returns the violation, or `nil` if none.
  static func proof(_ injector: BugInjector<StorageBug>) throws -> String? {
    switch injector.bug {
    case .ackBeforeSync, .hardStateNotInGroup, .spareNotZeroed:
      LogCrashTests.firstViolation(LogCrashTests.crashes, injector)
    case .damageTakenForTorn, .claimForgotten: try LogRepairTests.firstViolation(injector)
    case .pointerBeforeFiles: try SnapshotCrashTests.firstInstalling(injector)
    case .snapshotNotSynced: SnapshotCrashTests.firstMaking(injector)
    case .checksumNotChecked, nil: try spoiledTransfer(injector)
    }
  }

  /// Transfers a snapshot with a flipped bit that the row check cannot detect.
  static func spoiledTransfer(_ injector: BugInjector<StorageBug> = BugInjector()) throws -> String?
  {
    let disk = try SnapshotInstalling.node()
    disk.injector = injector
    let manifest = try SnapshotInstalling.manifest()
    let install = try SnapshotInstall(try SnapshotInstalling.open(disk), manifest: manifest)
    _ = try SnapshotInstalling.send(install) { bytes, number in
      if number == 0 { bytes[0] ^= 1 }
    }
    try install.finishFiles { _ in manifest.contents }
    let data = try SnapshotInstalling.open(disk.after(.power))
    for file in manifest.files {
      let path = data.statePath + "/" + file.name
      guard FileChecksum.of(disk.bytes(path)) == file.checksum else { return "\(path) is damaged" }
    }
    return nil
  }

  @Test(arguments: StorageBug.allCases)
  func `a planted bug is caught, and runs`(_ bug: StorageBug) throws {
    let injector = BugInjector(bug)
    let caught: String?
    do {
      caught = try Self.proof(injector)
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
  @Test func `the right code passes the proof of a spoiled transfer`() throws {
    #expect(try Self.spoiledTransfer() == nil)
  }
}
