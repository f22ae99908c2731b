// Determines the node's genesis. A new cluster reads it from the genesis file; after that it comes
// from the data directory.
//
// Invariant: a cluster keeps the genesis hash it was bootstrapped with, even if the file changes.
// Not here: parsing a genesis (Admin/Genesis), finding the cluster to join (ClusterSearch).

import Admin
import Logging
import Raft
import Replica
import Schema
import Storage
import Wire

/// The genesis of the node's cluster, as far as the node knows it.
struct ClusterGenesis {
  /// The genesis commands. If this node cannot bootstrap a cluster, only the command that records the genesis hash.
  var contents: Genesis.Contents
  /// Whether the genesis commands are known, which bootstrapping requires.
  var mayBootstrap: Bool
  /// The genesis stored in the data directory; `nil` if an older version created the directory.
  var storedText: [UInt8]?
  /// The parsed genesis file. `hash` is that of its bytes, which identifies a cluster that release 0.1 created.
  var file: (path: String, contents: Genesis.Contents, hash: [UInt8])?

  /// - Throws: if a new cluster's genesis file is missing, unreadable or invalid.
  static func find(_ settings: NodeSettings, log: Logger) throws -> ClusterGenesis {
    if let stored = try DataDirectory.founding(at: settings.dataDirectory) {
      return forExistingDirectory(stored, settings, log)
    }
    return try forNewDirectory(settings) { log.warning("\($0)") }
  }

  /// Returns the genesis of a node that has no data yet. Changes nothing on disk.
  static func forNewDirectory(
    _ settings: NodeSettings, warn: (String) -> Void
  ) throws -> ClusterGenesis {
    guard let path = settings.genesisFile else { return try withoutFile(settings) }
    do {
      let file = try read(path)
      if settings.mayBootstrap, let mistake = file.contents.likelyMistake {
        throw SettingError(
          "\(path): \(mistake) (a node that joins an existing cluster can use --cluster-state existing)",
          related: [.clusterState]
        )
      }
      return ClusterGenesis(
        contents: file.contents, mayBootstrap: true, storedText: file.contents.text, file: file)
    } catch  where !settings.mayBootstrap {
      warn("\(error); ignored, because a joining node needs no genesis file")
      return joining(cluster: noHash)
    }
  }

  /// The placeholder hash of a cluster that this node has not contacted yet.
  static let noHash = [UInt8](repeating: 0, count: LogIdentity.genesisHashBytes)

  private static func read(
    _ path: String
  ) throws -> (path: String, contents: Genesis.Contents, hash: [UInt8]) {
    let bytes = try SmallFile.read(path, what: "genesis file")
    let text = try SmallFile.decoded(bytes, path, "genesis file")
    do throws(GenesisError) {
      return (path, try Genesis.read(text.bytes), SHA256.of(bytes))
    } catch {
      throw SettingError("\(path): \(error)")
    }
  }

  private static func withoutFile(_ settings: NodeSettings) throws -> ClusterGenesis {
    guard settings.mayBootstrap else { return joining(cluster: noHash) }
    guard settings.isOnLoopback else {
      throw SettingError(
        "\(settings.dataDirectory) is empty, and a new cluster needs a genesis: edit the output of `exctl genesis` and start"
          + " all nodes with --genesis FILE (to join a running cluster instead, use --cluster-state existing)",
        related: [.genesis, .clusterState]
      )
    }
    let contents = try Genesis.read(Genesis.standard)
    return ClusterGenesis(contents: contents, mayBootstrap: true, storedText: contents.text)
  }

  /// Returns the genesis of a joining node. `hash` identifies the cluster, if it is known.
  private static func joining(cluster hash: [UInt8]) -> ClusterGenesis {
    ClusterGenesis(
      contents: Genesis.Contents(bootstrappedElsewhere: hash), mayBootstrap: false, storedText: [])
  }

  // MARK: Existing data directory

  private static func forExistingDirectory(
    _ stored: StoredGenesis, _ settings: NodeSettings, _ log: Logger
  ) -> ClusterGenesis {
    var found = joining(cluster: stored.genesisHash)
    found.storedText = stored.genesis
    if let storedText = stored.genesis, let contents = try? Genesis.read(storedText) {
      found.begin(with: contents)
    }
    guard let path = settings.genesisFile else { return found }
    do {
      let file = try read(path)
      found.file = file
      // A directory created by an older version stores no genesis and may still be empty.
      if stored.genesis == nil, file.hash == stored.genesisHash {
        found.begin(with: file.contents)
      }
    } catch {
      log.info(
        "\(error); the file is no longer used: \(settings.dataDirectory) already identifies its cluster"
      )
    }
    return found
  }

  private mutating func begin(with genesis: Genesis.Contents) {
    contents = genesis.named(contents.hash)
    mayBootstrap = true
  }

  /// Checks the log entries that follow an empty state store. If an older version started a cluster
  /// but never logged its genesis, the operator must supply the file.
  func checkFirstEntries(_ entries: [Entry], _ directory: String, _ log: Logger)
    throws(SettingError)
  {
    guard !mayBootstrap, storedText == nil, !entries.contains(where: { $0.kind == .command }) else {
      return
    }
    let remedy = "start the node with its original --genesis file"
    guard entries.isEmpty else {
      throw SettingError(
        "the cluster in \(directory) was started but never logged its genesis: \(remedy)")
    }
    log.warning(
      "\(directory) is still empty, so this node can only join a cluster; to bootstrap one, \(remedy)"
    )
  }

  /// Logs that the genesis file is ignored, with a warning if it differs from the cluster's
  /// genesis.
  func logUnusedFile(_ files: NodeFiles, _ log: Logger) {
    guard let file, !files.directory.isNew else { return }
    let reason = "\(files.directory.path) already identifies its cluster"
    let isSame = [file.contents.hash, file.hash].contains(files.directory.genesisHash)
    let original = mayBootstrap ? contents.commands : Self.firstCommands(files.log)
    let name = files.marker.clusterID
    let differs =
      original.map { Self.comparable($0) != Self.comparable(file.contents.commands) }
      ?? (!name.isEmpty && name != file.contents.clusterID)
    guard differs, !isSame else {
      return log.info("the genesis file \(file.path) is no longer used: \(reason)")
    }
    log.warning(
      "the genesis file \(file.path) differs from the cluster's genesis and is ignored: \(reason)"
    )
  }

  /// Returns the genesis commands if the log still contains them.
  private static func firstCommands(_ log: LogStore) -> [Command]? {
    guard let first = try? log.read(after: .zero, bytesMax: 1 << 20).entries,
      let entry = first.first(where: { $0.kind == .command }),
      let payload = try? EntryPayload(decoding: entry.payload),
      case .genesis? = payload.requests.first?.command
    else { return nil }
    return payload.requests.map(\.command)
  }

  /// Prepares genesis commands for comparison by removing the hash and the behaviour version, which depend on the
  /// binary that bootstrapped the cluster.
  private static func comparable(_ commands: [Command]) -> [Command] {
    commands.compactMap { command in
      switch command {
      case .genesis(let mark): .genesis(GenesisMark(clusterID: mark.clusterID, hash: []))
      case .setBehaviour: nil
      default: command
      }
    }
  }
}
