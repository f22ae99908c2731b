// SnapshotDownload: copies a running node's snapshot from its admin port to a backup destination.
//
// Invariants: data is requested one MiB at a time and rate-limited to protect client traffic; each
// file's checksum is verified during the copy; the manifest is written last; a failed copy is
// removed; a copy that fails because of its node is repeated from the next one.
// Not here: taking the snapshot (Node), file names (BackupSnapshot).

import Glibc
import Remote
import Storage
import Support
import Wire

/// The download of one snapshot from one node.
struct SnapshotDownload {
  /// The number of attempts per chunk, and the pause between them in microseconds.
  private static let attemptsMax = 5
  private static let retryDelay: useconds_t = 2_000_000
  private static let chunkSeconds = 60.0
  /// Seconds between two calls of `onProgress`.
  private static let callbackSeconds = 2.0

  private let destination: any BackupDestination
  private var client: AdminClient
  private var number: UInt64 = 0
  private let bytesPerSecond: Double
  private var start = 0.0
  private var bytes = 0
  private var totalBytes = 0
  private var progress = ProgressPrinter()
  /// The time of the last call of `onProgress`.
  private var lastCallbackAt = 0.0
  /// Whether the error of `run` is the node's, and not the destination's.
  private var hasNodeFailed = false

  /// A saved snapshot and its size.
  struct Saved {
    var snapshot: BackupSnapshot
    var bytes: Int
  }

  /// An attempt that has failed.
  struct Attempt {
    /// The node that caused the failure, if one did.
    var culprit: NodeURL?
    /// The bytes that were copied in vain.
    var bytes: Int
  }

  /// Takes a snapshot on the first node that can supply one, and copies it to `destination`.
  ///
  /// - Parameter onProgress: called with the snapshot's index every few seconds. An error ends the copy.
  static func save(
    _ client: AdminClient, to destination: any BackupDestination, mibPerSecond: Int,
    onFailure: (Attempt) -> Void = { _ in },
    onProgress: (UInt64) throws(CtlFailure) -> Void = { _ in }
  ) throws(CtlFailure) -> Saved {
    var failures: [CtlFailure] = []
    let urls = try client.urlsForChange()
    for url in urls {
      var download = SnapshotDownload(client.withURLs([url]), destination, mibPerSecond)
      do { return try download.run(onProgress) } catch {
        onFailure(Attempt(culprit: download.hasNodeFailed ? url : nil, bytes: download.bytes))
        guard download.hasNodeFailed, Interruption.pending == nil else { throw error }
        if !failures.contains(where: { $0.description == error.description }) {
          failures.append(error)
        }
        if download.totalBytes > 0, url != urls.last {
          printError("exctl: warning: trying another node after a failure: \(error)\n")
        }
      }
    }
    if failures.count == 1 { throw failures[0] }
    throw CtlFailure(
      "no node could supply a snapshot (\(failures.map(\.description).joined(separator: "; ")))",
      code: failures.map(\.code).min() ?? ExitStatus.failed,
      isTransient: failures.contains(where: \.isTransient))
  }

  private init(_ client: AdminClient, _ destination: any BackupDestination, _ mibPerSecond: Int) {
    (self.client, self.destination) = (client, destination)
    bytesPerSecond = Double(mibPerSecond << 20)
  }

  /// Returns an error after noting that the node has caused it.
  private mutating func nodeFailure(_ error: CtlFailure) -> CtlFailure {
    hasNodeFailed = true
    return error
  }

  private mutating func nodeFailure(_ problem: String) -> CtlFailure {
    nodeFailure(CtlFailure("\(client.urls[0]): \(problem)", isTransient: true))
  }

  /// Takes the snapshot, and returns the node's id.
  private mutating func create() throws(CtlFailure) -> UInt64 {
    let created: JSONValue
    do { created = try client.send(.post("snapshots", isIdempotent: false) { _ in }) } catch {
      throw nodeFailure(error)
    }
    guard let snapshot = created["snapshot"]?.unsigned, let node = created["node"]?.unsigned else {
      throw nodeFailure(
        CtlFailure(
          "\(client.urls[0]): this node's version does not support snapshot downloads; upgrade it"))
    }
    (number, start) = (snapshot, HTTPClientRequest.now())
    client.seconds = min(client.seconds, Self.chunkSeconds)
    return node
  }

  private mutating func run(_ onProgress: (UInt64) throws(CtlFailure) -> Void) throws(CtlFailure)
    -> Saved
  {
    let node = try create()
    let encoded = try fetch("manifest")
    let manifest: SnapshotManifest
    do throws(WireError) {
      manifest = try SnapshotManifest(decoding: encoded)
    } catch {
      throw nodeFailure("the manifest cannot be read (\(error))")
    }
    let snapshot = BackupSnapshot(of: manifest.contents, node: node, time: S3Bucket.now())
    totalBytes = manifest.bytes
    printError("exctl: copying the snapshot at index \(snapshot.index) (\(totalBytes) bytes)\n")
    var written: [String] = []
    let destination = destination
    do throws(CtlFailure) {
      for (index, file) in manifest.files.enumerated() {
        let name = "\(snapshot.folder)/\(file.name)"
        try copy(file, index, to: name) { () throws(CtlFailure) in try onProgress(snapshot.index) }
        written.append(name)
      }
      let name = "\(snapshot.folder)/\(BackupSnapshot.manifestName)"
      guard try destination.write(name, encoded) else { throw alreadyExists(name) }
    } catch {
      cleanUp("remove the incomplete \(snapshot.folder)") {
        for name in written { try destination.remove(name) }
      }
      throw error
    }
    do throws(CtlFailure) {
      _ = try client.rawResponse(.post("snapshots/\(number)/copied") { _ in })
    } catch {
      printError("exctl: the snapshot was saved, but the node could not be notified: \(error)\n")
    }
    return Saved(snapshot: snapshot, bytes: manifest.bytes)
  }

  private mutating func copy(
    _ file: SnapshotManifest.File, _ index: Int, to name: String,
    onProgress: () throws(CtlFailure) -> Void
  ) throws(CtlFailure) {
    var checksum = FileChecksum()
    let destination = destination
    let isNew = try destination.write(name) { () throws(CtlFailure) in
      let offset = checksum.bytes
      guard offset < file.bytes else {
        guard checksum.value == file.checksum else {
          throw nodeFailure("the checksum of \(file.name) does not match the manifest")
        }
        return []
      }
      let chunk = try fetch("files/\(index)?from=\(offset)")
      guard !chunk.isEmpty, chunk.count <= file.bytes - offset else {
        throw nodeFailure("the size of \(file.name) does not match the manifest")
      }
      checksum.mix(chunk)
      throttle(chunk.count)
      let (copied, total) = (bytes, totalBytes)
      progress.update("copied \(copied) of \(total) bytes of the snapshot")
      if HTTPClientRequest.now() - lastCallbackAt > Self.callbackSeconds {
        try onProgress()
        lastCallbackAt = HTTPClientRequest.now()
      }
      return chunk
    }
    guard isNew else { throw alreadyExists(name) }
  }

  private func alreadyExists(_ name: String) -> CtlFailure {
    CtlFailure("\(destination.address): \(name) already exists", isTransient: true)
  }

  private mutating func fetch(_ resource: String) throws(CtlFailure) -> [UInt8] {
    var left = Self.attemptsMax
    while true {
      guard Interruption.pending == nil else { throw CtlFailure("interrupted") }
      left -= 1
      do throws(CtlFailure) {
        return try client.rawResponse(.get("snapshots/\(number)/\(resource)")).0.body
      } catch {
        guard error.isTransient, left > 0 else { throw nodeFailure(error) }
        usleep(Self.retryDelay)
      }
    }
  }

  private mutating func throttle(_ count: Int) {
    bytes += count
    let early = start + Double(bytes) / bytesPerSecond - HTTPClientRequest.now()
    if early > 0 { usleep(useconds_t(min(early, 1) * 1e6)) }
  }
}
