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
  private static let tries = 5
  private static let pause: useconds_t = 2_000_000
  private static let chunkSeconds = 60.0
  /// Seconds between two calls of `meanwhile`.
  private static let meanwhilePause = 2.0

  private let place: any BackupDestination
  private let client: AdminClient
  private let number: UInt64
  private let node: UInt64
  private let bytesPerSecond: Double
  private let start = HTTPClientRequest.now()
  private var bytes = 0
  private var totalBytes = 0
  private var progress = ProgressPrinter()
  /// The time of the last call of `meanwhile`.
  private var pausedAt = 0.0

  /// A saved snapshot and its size.
  struct Saved {
    var snapshot: BackupSnapshot
    var bytes: Int
  }

  /// Takes a snapshot on the first node that responds, and copies it to `place`.
  ///
  /// - Parameter meanwhile: called with the snapshot's index every few seconds during the copy.
  static func save(
    _ client: AdminClient, to place: any BackupDestination, mibPerSecond: Int,
    meanwhile: (UInt64) -> Void = { _ in }
  ) throws(CtlFailure) -> Saved {
    let call = AdminClient.Call.post("snapshots", isIdempotent: false) { _ in }
    let (answer, url) = try client.answer(call)
    let made = try? JSONValue.parse(answer.body)
    guard let number = made?["snapshot"]?.integer, let node = made?["node"]?.integer else {
      throw CtlFailure(
        "\(url): this node's version does not support snapshot downloads; upgrade it")
    }
    var one = AdminClient(
      urls: [url], token: client.token, seconds: min(client.seconds, Self.chunkSeconds),
      caFile: client.caFile)
    one.code = client.code
    var saving = SnapshotDownload(
      place: place, client: one, number: UInt64(number), node: UInt64(node),
      bytesPerSecond: Double(mibPerSecond << 20))
    return try saving.run(meanwhile)
  }

  private init(
    place: any BackupDestination, client: AdminClient, number: UInt64, node: UInt64,
    bytesPerSecond: Double
  ) {
    self.place = place
    self.client = client
    self.number = number
    self.node = node
    self.bytesPerSecond = bytesPerSecond
  }

  private mutating func run(_ meanwhile: (UInt64) -> Void) throws(CtlFailure) -> Saved {
    let encoded = try ask("manifest")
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
    let place = place
    do throws(CtlFailure) {
      for (index, file) in manifest.files.enumerated() {
        let name = "\(snapshot.folder)/\(file.name)"
        try copy(file, index, to: name) { meanwhile(snapshot.index) }
        written.append(name)
      }
      let name = "\(snapshot.folder)/\(BackupSnapshot.manifestName)"
      guard try place.write(name, encoded) else { throw taken(name) }
    } catch {
      cleanUp("remove the incomplete \(snapshot.folder)") {
        for name in written { try place.remove(name) }
      }
      throw error
    }
    do throws(CtlFailure) {
      _ = try client.answer(.post("snapshots/\(number)/copied") { _ in })
    } catch {
      printError("exctl: the snapshot was saved, but the node could not be notified: \(error)\n")
    }
    return Saved(snapshot: snapshot, bytes: manifest.bytes)
  }

  private mutating func copy(
    _ file: SnapshotManifest.File, _ index: Int, to name: String, meanwhile: () -> Void
  ) throws(CtlFailure) {
    var (offset, checksum) = (0, FileChecksum())
    let place = place
    let isNew = try place.write(name) { () throws(CtlFailure) in
      guard offset < file.bytes else {
        guard checksum.value == file.checksum else {
          throw CtlFailure("\(client.urls[0]): \(file.name) arrived damaged", isTransient: true)
        }
        return []
      }
      let chunk = try ask("files/\(index)?from=\(offset)")
      guard !chunk.isEmpty, chunk.count <= file.bytes - offset else {
        throw CtlFailure("\(client.urls[0]): the size of \(file.name) does not match the manifest")
      }
      checksum.mix(chunk)
      offset += chunk.count
      pace(chunk.count)
      let (copied, total) = (bytes, totalBytes)
      progress.update("copied \(copied) of \(total) bytes of the snapshot")
      if HTTPClientRequest.now() - pausedAt > Self.meanwhilePause {
        meanwhile()
        pausedAt = HTTPClientRequest.now()
      }
      return chunk
    }
    guard isNew else { throw taken(name) }
  }

  private func taken(_ name: String) -> CtlFailure {
    CtlFailure("\(place.address): \(name) already exists", isTransient: true)
  }

  private func ask(_ what: String) throws(CtlFailure) -> [UInt8] {
    var left = Self.tries
    while true {
      left -= 1
      do throws(CtlFailure) {
        return try client.answer(.get("snapshots/\(number)/\(what)")).0.body
      } catch {
        guard error.isTransient, left > 0 else { throw error }
        usleep(Self.pause)
      }
    }
  }

  private mutating func pace(_ count: Int) {
    bytes += count
    let early = start + Double(bytes) / bytesPerSecond - HTTPClientRequest.now()
    if early > 0 { usleep(useconds_t(min(early, 1) * 1e6)) }
  }
}
