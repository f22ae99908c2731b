// SegmentCrashTests: kills a process between every two steps of commits, merges, archiving and the
// removal of files, and checks what the store holds afterwards.

import Disk
import Glibc
import Synchronization
import TestSupport
import Testing
import Wire

@testable import Storage

@Suite struct SegmentCrashTests {
  private static let variable = "CASTLE_TEST_SEGMENTS"
  /// The child's directory, and the number of the step at which it kills itself.
  private static var job: [Substring]? {
    getenv(variable).map { String(cString: $0).split(separator: "\n") }
  }
  private static let batchesPerSegment: UInt64 = 20
  private static let last = 3 * batchesPerSegment

  /// Commits three segments, flushes the first, merges and archives. It resumes after the stored index,
  /// like a node that replays its log.
  private static func work(_ store: StateStore, flushed: (UInt64) -> Void = { _ in }) throws {
    let stored = try index(store)
    let buffer = StoreBuffer(store, writtenUpTo: stored)
    buffer.segmentVersion = 2
    var model = SegmentModel(seed: 1)
    while model.index < last {
      let batch = model.next()
      guard model.index > stored else { continue }
      try buffer.write(batch, upTo: model.index)
      guard model.index % batchesPerSegment == 0 else { continue }
      try buffer.writeOut()
      guard model.index == batchesPerSegment else { continue }
      try store.flush()
      flushed(model.index)
    }
    try store.maintainSegments()
    flushed(last)
    _ = try store.archiveHistory(before: .max, bytesMin: 0) { _ in nil }?.run()
  }

  private static func open(
    _ directory: String, reached: @escaping @Sendable (SegmentStep) -> Void = { _ in }
  ) throws -> StateStore {
    var options = StateStoreOptions()
    (options.mergeWidth, options.largeFileBytes, options.reached) = (2, 0, reached)
    return try StateStore.open(path: directory + "/state", options: options)
  }

  private static func index(_ store: StateStore) throws -> UInt64 {
    guard let value = try store.row(SegmentModel.marker) else { return 0 }
    var reader = ByteReader(value, in: 3..<11)
    return try reader.u64()
  }

  /// Runs only in the child processes of the next test.
  @Test(.enabled(if: job != nil)) func `child process of the segment crash test`() throws {
    let job = try #require(Self.job)
    let directory = String(job[0])
    let left = Atomic(try #require(Int(job[1])))
    let store = try Self.open(directory) { _ in
      if left.subtract(1, ordering: .relaxed).oldValue == 0 { raise(SIGKILL) }
    }
    try Self.work(store) { mkdir(directory + "/flushed-\($0)", 0o700) }
  }

  @Test func `a kill at any step leaves the rows of one index, and the work can be resumed`() throws
  {
    let folder = TemporaryDirectory()
    let log = Mutex<[SegmentStep]>([])
    try Self.work(try Self.open(folder.path) { step in log.withLock { $0.append(step) } })
    let steps = log.withLock { $0 }
    #expect(Set(steps) == Set(SegmentStep.allCases))
    var (model, expected) = (SegmentModel(seed: 1), [UInt64(0): [RowChange]()])
    while model.index < Self.last {
      _ = model.next()
      guard model.index % Self.batchesPerSegment == 0 else { continue }
      expected[model.index] = try SegmentModel.read(model.rows)
    }
    for (number, step) in steps.enumerated() {
      let (directory, place) = (folder.file("\(number)"), "step \(number), \(step)")
      try LinuxDisk().makeDirectory(directory)
      let child = try ChildTest.start(
        "child process of the segment crash test", "\(Self.variable)=\(directory)\n\(number)")
      var status: Int32 = 0
      #expect(waitpid(child, &status, 0) == child)
      try #require(status & 0x7F == SIGKILL, "the child was not killed at \(place): \(status)")

      let offline = try StateStore.withReadOnly(path: directory + "/state") {
        try SegmentModel.read($0)
      }
      let store = try Self.open(directory)
      let index = try Self.index(store)
      for later in index + 1..<Self.last + 1 {
        #expect(try !LinuxDisk().exists(directory + "/flushed-\(later)"))
      }
      let isWhole = try SegmentModel.read(store) == expected[index] && offline == expected[index]
      #expect(isWhole, "\(place)")
      let names = try LinuxDisk().list(store.path).filter(SegmentFile.isName)
      #expect(names.count == store.segments.entries.count, "\(place) left a file behind")
      #expect(try store.checkFiles().isEmpty, "\(place) left a file of the wrong size")
      try Self.work(store)
      let isResumed = try SegmentModel.read(store) == expected[Self.last]
      #expect(isResumed, "\(place)")
    }
  }
}
