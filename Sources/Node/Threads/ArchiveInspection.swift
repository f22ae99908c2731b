// Compares objects of the history archive with their names and sizes, and probes the bucket.
//
// Every object is checked by its metadata. Only a sample is downloaded, because a download also moves an object to the
// most expensive tier of S3 Intelligent-Tiering.
// Not here: choosing the objects and reporting faults (ArchiveChecks).

import Remote
import Storage
import Wire

/// The requests of the archive check. Runs on a thread of its own, and blocks on the network.
struct ArchiveInspection {
  /// The objects of one step.
  struct Job: Sendable {
    /// The known losses, which may have been resolved.
    var lost: [ArchiveWalk.Loss]
    /// The objects that a read could not use.
    var suspects: [ArchiveBlock]
    var next: [ArchiveBlock]
  }

  struct Result: Sendable {
    /// All known losses, starting with the next one to check again.
    var lost: [ArchiveWalk.Loss]
    /// The error that ended the step early.
    var failure: BucketFailure?
  }

  /// The bytes that each step adds to the sample: one object an hour.
  private static let sampleBytes = allowanceMax / 360
  /// The size of an object.
  private static let allowanceMax = 8 << 20
  /// The number of steps between attempts of a probe that has failed.
  private static let stepsPerProbe = 30
  /// The number of steps between downloads of an object that is known to be corrupt.
  private static let stepsPerDownload = 6

  private let archive: ArchiveThreads
  private let shared: NodeShared
  /// The bytes that the sample may still download.
  private var allowance = 0
  private var steps = 0
  /// The steps until the next probe, or `nil` if none is needed.
  private var stepsUntilProbe: Int?

  /// - Parameter uploads: whether this node moves history. Otherwise it may lack the permission to write.
  init(_ archive: ArchiveThreads, uploads: Bool, shared: NodeShared) {
    (self.archive, self.shared) = (archive, shared)
    stepsUntilProbe = uploads ? 0 : nil
  }

  mutating func run(_ job: Job) -> Result {
    var result = Result(lost: job.lost)
    // Downloads of known losses must not suspend the sample for long.
    allowance = min(max(allowance, -Self.allowanceMax) + Self.sampleBytes, Self.allowanceMax)
    defer { steps += 1 }
    do throws(BucketFailure) {
      try recheck(&result.lost)
      for block in job.suspects + job.next
      where !result.lost.contains(where: { $0.block.hash == block.hash }) {
        guard let loss = try check(block, downloads: job.suspects.contains(block)) else { continue }
        shared.log.error("archived history is lost: \(archive.describe(loss))")
        result.lost.append(loss)
      }
    } catch {
      archive.reportFailure("cannot check the history archive: \(error)")
      result.failure = error
    }
    if result.failure == nil { probeIfDue() }
    return result
  }

  /// Removes the losses that are resolved, up to the first one that is not.
  private mutating func recheck(_ lost: inout [ArchiveWalk.Loss]) throws(BucketFailure) {
    let count = lost.count
    while let known = lost.first {
      // Only a download shows that the contents are right again, so it is repeated about once a minute.
      if known.isCorrupt, steps % Self.stepsPerDownload != 0, lost.count == count { return }
      let found = try check(known.block, downloads: known.isCorrupt)
      lost.removeFirst()
      if let found { return lost.append(found) }
    }
  }

  /// Returns `nil` if the object is intact, or if an operator has accepted its loss.
  private mutating func check(_ block: ArchiveBlock, downloads: Bool) throws(BucketFailure)
    -> ArchiveWalk.Loss?
  {
    let (bucket, key) = try archive.location(of: block.object)
    var isCorrupt = false
    if let (bytes, hash) = try metadata(key, in: bucket) {
      isCorrupt = bytes < block.offset + block.length || (hash ?? block.hash) != block.hash
      // The sample prefers objects whose metadata proves nothing.
      let isSampled = hash == nil ? allowance > 0 : allowance >= Self.allowanceMax
      if !isCorrupt, downloads || isSampled {
        // The store can report any size.
        allowance -= min(bytes, 2 * Self.allowanceMax)
        isCorrupt = try bucket.get(key).map { SHA256.of($0) } != block.hash
      }
      guard isCorrupt else { return nil }
    }
    let isAccepted = try metadata(key + ".lost", in: bucket) != nil
    return isAccepted ? nil : ArchiveWalk.Loss(block, isCorrupt: isCorrupt)
  }

  private func metadata(_ key: String, in bucket: S3Bucket) throws(BucketFailure)
    -> (bytes: Int, hash: [UInt8]?)?
  {
    do { return try bucket.metadata(key) } catch {
      // If an object beside it can be read, then the denial stands for a missing object.
      guard error.isDenied, (try? probe()) != nil else { throw error }
      return nil
    }
  }

  private mutating func probeIfDue() {
    guard let left = stepsUntilProbe else { return }
    stepsUntilProbe = left > 0 ? left - 1 : Self.stepsPerProbe
    guard left == 0 else { return }
    do throws(BucketFailure) {
      try probe()
      stepsUntilProbe = nil
    } catch {
      archive.reportFailure(
        "cannot archive old history, because a test of the bucket failed: \(error)")
    }
  }

  private func probe() throws(BucketFailure) {
    let (bucket, key) = try archive.location(of: "probe")
    try bucket.probeReading(key)
  }
}
