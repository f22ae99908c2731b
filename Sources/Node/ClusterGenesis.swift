// ClusterGenesis: the genesis that this node goes by. A new cluster has it from the file; every other node from its
// data directory, and the file is not needed any more.
//
// Invariant: a cluster keeps the hash that it was founded with, whatever the file says today.
// Not here: what a genesis means (Admin/Genesis), how a node finds the cluster that it is to join (ClusterSearch).

import Admin
import Gateway
import Logging
import Raft
import Replica
import Schema
import Storage
import Wire

/// What a node knows of the founding of its cluster.
struct ClusterGenesis {
  /// Only the genesis mark stands in its commands where this node founds nothing.
  var contents: Genesis.Contents
  /// Whether the commands are known, so that the cluster can begin with them.
  var mayFound: Bool
  /// What the data directory keeps; `nil` if an earlier program made it.
  var kept: [UInt8]?
  /// The genesis file, read: what an earlier program makes of it is the hash of its bytes.
  var file: (path: String, contents: Genesis.Contents, hash: [UInt8])?

  /// - Throws: one clear line: the file of a new cluster is missing, cannot be read, or is no genesis.
  static func find(_ settings: NodeSettings, log: Logger) throws -> ClusterGenesis {
    if let founding = try DataDirectory.founding(at: settings.dataDirectory) {
      return known(founding, settings, log)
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
      if settings.mayFound, let fee = file.contents.unconfirmedFee {
        throw SettingError(
          "\(path): \(fee) (a node that joins an existing cluster can use --cluster-state existing)"
        )
      }
      return ClusterGenesis(
        contents: file.contents, mayFound: true, kept: file.contents.text, file: file)
    } catch  where !settings.mayFound {
      warn("\(error): this node joins a cluster, and needs no genesis")
      return joining(cluster: noHash)
    }
  }

  /// The name of a cluster that this node has yet to hear from.
  static let noHash = [UInt8](repeating: 0, count: LogIdentity.genesisHashBytes)

  private static func read(
    _ path: String
  ) throws -> (path: String, contents: Genesis.Contents, hash: [UInt8]) {
    let bytes = try SmallFile.read(path, what: "genesis file")
    do throws(GenesisError) {
      return (path, try Genesis.read(bytes), SHA256.of(bytes))
    } catch {
      throw SettingError("\(path): \(error)")
    }
  }

  private static func withoutFile(_ settings: NodeSettings) throws -> ClusterGenesis {
    guard settings.mayFound else { return joining(cluster: noHash) }
    guard settings.isOnLoopback else {
      throw SettingError(
        "\(settings.dataDirectory) is new, and a new cluster needs a genesis: change what `exctl genesis` prints, and start"
          + " all nodes with --genesis FILE (a node that joins a cluster needs none, but --cluster-state existing)"
      )
    }
    let contents = try Genesis.read(Genesis.standard)
    return ClusterGenesis(contents: contents, mayFound: true, kept: contents.text)
  }

  /// Of a node that gets everything from others; `hash` names their cluster, as far as that is known.
  private static func joining(cluster hash: [UInt8]) -> ClusterGenesis {
    ClusterGenesis(
      contents: Genesis.Contents(foundedElsewhere: hash), mayFound: false, kept: [])
  }

  // MARK: A directory that exists

  private static func known(
    _ founding: Founding, _ settings: NodeSettings, _ log: Logger
  ) -> ClusterGenesis {
    var found = joining(cluster: founding.genesisHash)
    found.kept = founding.genesis
    if let kept = founding.genesis, let contents = try? Genesis.read(kept) {
      found.begin(with: contents)
    }
    guard let path = settings.genesisFile else { return found }
    do {
      let file = try read(path)
      found.file = file
      // The directory of an earlier program has no genesis, and may hold nothing else yet.
      if founding.genesis == nil, file.hash == founding.genesisHash {
        found.begin(with: file.contents)
      }
    } catch {
      log.info("\(error); it is not used any more: \(settings.dataDirectory) knows its cluster")
    }
    return found
  }

  private mutating func begin(with genesis: Genesis.Contents) {
    contents = genesis.named(contents.hash)
    mayFound = true
  }

  /// Looks at what stands after the stored state, which is empty. Where an earlier program began a cluster and did not
  /// get to its genesis, somebody has to say it.
  func checkBeginning(_ entries: [Entry], _ directory: String, _ log: Logger) throws(SettingError) {
    guard !mayFound, kept == nil, !entries.contains(where: { $0.kind == .command }) else { return }
    let way = "start it with the --genesis file that it was made with"
    guard entries.isEmpty else {
      throw SettingError("the cluster in \(directory) has begun without its genesis: \(way)")
    }
    log.warning("\(directory) holds nothing yet, and this node can only join others: else \(way)")
  }

  /// Says that the file is not used any more, and whether it means something else than what the cluster was founded
  /// with.
  func judgeFile(_ files: NodeFiles, _ log: Logger) {
    guard let file, !files.directory.isNew else { return }
    let place = "\(files.directory.path) knows its cluster"
    let isSame = [file.contents.hash, file.hash].contains(files.directory.genesisHash)
    let founded = mayFound ? contents.commands : Self.firstCommands(files.log)
    let name = files.marker.clusterID
    let isOther =
      founded.map { Self.terms($0) != Self.terms(file.contents.commands) }
      ?? (!name.isEmpty && name != file.contents.clusterID)
    guard isOther, !isSame else {
      return log.info("the genesis file \(file.path) is not used any more: \(place)")
    }
    log.warning(
      "the genesis file \(file.path) differs from what the cluster was founded with; it is not used: \(place)"
    )
  }

  /// What the cluster was founded with, if its log still reaches back to that.
  private static func firstCommands(_ log: LogStore) -> [Command]? {
    guard let first = try? log.read(after: .zero, bytesMax: 1 << 20).entries,
      let entry = first.first(where: { $0.kind == .command }),
      let payload = try? EntryPayload(decoding: entry.payload),
      case .genesis? = payload.requests.first?.command
    else { return nil }
    return payload.requests.map(\.command)
  }

  /// Without the hash, which the bytes of the file may have given, and the version, which the programs gave.
  private static func terms(_ commands: [Command]) -> [Command] {
    commands.compactMap { command in
      switch command {
      case .genesis(let mark): .genesis(GenesisMark(clusterID: mark.clusterID, hash: []))
      case .setBehaviour: nil
      default: command
      }
    }
  }
}
