// SnapshotDownload: copies a running node's snapshot from its admin port to a backup destination.
//
// Invariants: data is requested one MiB at a time and rate-limited to protect client traffic; each
// file's checksum is verified during the copy; the manifest is written last; a failed copy is
// removed.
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
  private let client: AdminClient
  private let number: UInt64
  private let node: UInt64
  private let bytesPerSecond: Double
  private let start = HTTPClientRequest.now()
  private var bytes = 0
  private var totalBytes = 0
  private var progress = ProgressPrinter()
  /// The time of the last call of `onProgress`.
  private var lastCallbackAt = 0.0

  /// A saved snapshot and its size.
  struct Saved {
    var snapshot: BackupSnapshot
    var bytes: Int
  }

  /// Takes a snapshot on the first node that responds, and copies it to `destination`.
  ///
  /// - Parameter onProgress: called with the snapshot's index every few seconds during the copy.
  static func save(
    _ client: AdminClient, to destination: any BackupDestination, mibPerSecond: Int,
    onProgress: (UInt64) -> Void = { _ in }
  ) throws(CtlFailure) -> Saved {
    let call = AdminClient.Call.post("snapshots", isIdempotent: false) { _ in }
    let (response, url) = try client.rawResponse(call)
    let created = try? JSONValue.parse(response.body)
    guard let number = created?["snapshot"]?.integer, let node = created?["node"]?.integer else {
      throw CtlFailure(
        "\(url): this node's version does not support snapshot downloads; upgrade it")
    }
    var source = client.withURLs([url])
    source.seconds = min(client.seconds, Self.chunkSeconds)
    var download = SnapshotDownload(
      destination: destination, client: source, number: UInt64(number), node: UInt64(node),
      bytesPerSecond: Double(mibPerSecond << 20))
    return try download.run(onProgress)
  }

  private init(
    destination: any BackupDestination, client: AdminClient, number: UInt64, node: UInt64,
    bytesPerSecond: Double
  ) {
    self.destination = destination
    self.client = client
    self.number = number
    self.node = node
    self.bytesPerSecond = bytesPerSecond
  }

  private mutating func run(_ onProgress: (UInt64) -> Void) throws(CtlFailure) -> Saved {
    let encoded = try fetch("manifest")
    let manifest: SnapshotManifest
    do throws(WireError) {
      manifest = try SnapshotManifest(decoding: encoded)
    } catch {
      throw CtlFailure("\(client.urls[0]): the manifest cannot be read (\(error))")
    }
    let snapshot = BackupSnapshot(of: manifest.contents, node: node, time: S3Bucket.now())
    totalBytes = manifest.bytes
    printError("exctl: copying the snapshot at index \(snapshot.index) (\(totalBytes) bytes)\n")
    var written: [String] = []
    let destination = destination
    do throws(CtlFailure) {
      for (index, file) in manifest.files.enumerated() {
        let name = "\(snapshot.folder)/\(file.name)"
        try copy(file, index, to: name) { onProgress(snapshot.index) }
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
    _ file: SnapshotManifest.File, _ index: Int, to name: String, onProgress: () -> Void
  ) throws(CtlFailure) {
    var (offset, checksum) = (0, FileChecksum())
    let destination = destination
    let isNew = try destination.write(name) { () throws(CtlFailure) in
      guard offset < file.bytes else {
        guard checksum.value == file.checksum else {
          throw CtlFailure(
            "\(client.urls[0]): the checksum of \(file.name) does not match the manifest",
            isTransient: true)
        }
        return []
      }
      let chunk = try fetch("files/\(index)?from=\(offset)")
      guard !chunk.isEmpty, chunk.count <= file.bytes - offset else {
        throw CtlFailure("\(client.urls[0]): the size of \(file.name) does not match the manifest")
      }
      checksum.mix(chunk)
      offset += chunk.count
      throttle(chunk.count)
      let (copied, total) = (bytes, totalBytes)
      progress.update("copied \(copied) of \(total) bytes of the snapshot")
      if HTTPClientRequest.now() - lastCallbackAt > Self.callbackSeconds {
        onProgress()
        lastCallbackAt = HTTPClientRequest.now()
      }
      return chunk
    }
    guard isNew else { throw alreadyExists(name) }
  }

  private func alreadyExists(_ name: String) -> CtlFailure {
    CtlFailure("\(destination.address): \(name) already exists", isTransient: true)
  }

  private func fetch(_ resource: String) throws(CtlFailure) -> [UInt8] {
    var left = Self.attemptsMax
    while true {
      left -= 1
      do throws(CtlFailure) {
        return try client.rawResponse(.get("snapshots/\(number)/\(resource)")).0.body
      } catch {
        guard error.isTransient, left > 0 else { throw error }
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
