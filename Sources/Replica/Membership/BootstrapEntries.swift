// BootstrapEntries: the entries that bootstrap a cluster: its first configuration and its genesis.
//
// Invariant: a leader proposes each entry at most once per term, and only if the log lacks it.
// Not here: choosing the initial members (Admission), and when to propose (Coordinator+Bootstrap).

import Raft
import Schema

/// The encoded genesis, and the terms in which the bootstrap entries were proposed.
struct BootstrapEntries {
  /// How long the genesis waits for a member to report the behaviour versions that it supports, in microseconds.
  static let handshakeWait: Int64 = 3_000_000

  /// The 32-byte SHA-256 of the genesis.
  let hash: [UInt8]
  private let commands: [[UInt8]]
  /// The behaviour version that the commands need, apart from the one that sets it.
  private let needed: UInt32
  var configurationProposedIn = Term.zero
  var genesisProposedIn = Term.zero
  /// When this leader began to wait for the members' handshakes, on the monotonic clock.
  var waitsSince: Int64?

  /// Encodes the genesis commands identically on every node, with no deadline and with request ids
  /// derived from the hash.
  init(_ genesis: [Request], hash: [UInt8]) throws(ReplicaError) {
    guard hash.count == 32 else { throw ReplicaError("the genesis hash must be 32 bytes long") }
    guard case .genesis(let mark)? = genesis.first?.command, mark.hash == hash else {
      throw ReplicaError("the genesis does not start with a genesis mark that matches its hash")
    }
    let words = RequestID(bytes: hash).words
    var encoded: [[UInt8]] = []
    for (ordinal, request) in genesis.enumerated() {
      let id = RequestID(words.0, words.1, words.2, UInt64(ordinal))
      let header = CommandHeader(
        requestID: id, key: request.header.key, timestamp: 0, deadline: Int64.max)
      let framed = Request(header: header, command: request.command)
      guard CommandCodec.roundTrips(framed) else {
        throw ReplicaError(
          "genesis command \(ordinal) is invalid: it cannot be decoded after encoding")
      }
      encoded.append(framed.encoded)
    }
    let bytes = encoded.reduce(EntryPayload.headerBytes) { $0 + $1.count }
    guard encoded.count <= EntryPayload.commandsMax, bytes <= Entry.payloadBytesMax else {
      throw ReplicaError(
        "the genesis has \(encoded.count) commands and \(bytes) bytes, but one log entry"
          + " holds at most \(EntryPayload.commandsMax) commands and \(Entry.payloadBytesMax)"
          + " bytes")
    }
    self.hash = hash
    commands = encoded
    needed = genesis.reduce(Behaviour.first) {
      if case .setBehaviour = $1.command { $0 } else { max($0, $1.command.behaviour) }
    }
  }

  /// Whether this node has the full genesis. A node that joined later has only the first command
  /// (the genesis mark), which on its own would create a cluster without a name.
  var isComplete: Bool { commands.count > 1 }

  /// Returns the genesis commands with the behaviour version capped at `supported`. A command that needs a higher
  /// version lifts the cap, because every member has read it from its genesis file.
  func commands(upTo supported: UInt32) -> [[UInt8]] {
    let newest = max(supported, needed)
    return commands.map { bytes in
      guard var request = Request(encoded: bytes[...]),
        case .setBehaviour(let set) = request.command,
        set.version > newest
      else { return bytes }
      request.command = .setBehaviour(SetBehaviour(version: newest))
      return request.encoded
    }
  }
}
