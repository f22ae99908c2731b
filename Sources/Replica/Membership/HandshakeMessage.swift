// HandshakeMessage: the handshake that nodes exchange on a new connection.
//
// Not here: accepting or rejecting it (Coordinator.greet), and authentication (Node).

import Raft
import Schema
import Wire

/// A handshake: the sender's identity and its view of the cluster.
public struct HandshakeMessage: Hashable, Sendable {
  /// The 32-byte SHA-256 of the genesis file.
  public var genesisHash: [UInt8]
  public var node: NodeID
  public var incarnation: UInt64
  /// The age and boots of the sender's data directory.
  public var history: DirectoryHistory
  /// The boots that the sender remembers for other data directories, including the receiver's.
  public var boots: [DirectoryBoot]
  /// The initial members that the sender proposes, sorted by id: itself and the peers that are also
  /// new. Empty if it must not bootstrap, because it has a log or knows of a cluster.
  public var initialMembers: [Member]
  /// The sender's effective configuration, if any.
  public var configuration: Configuration?
  /// The behaviour versions that the sender supports (`Behaviour`).
  public var versions: ClosedRange<UInt16>
  /// The sender's leader priority. Among healthy nodes, the one with the highest priority leads.
  public var priority: UInt8

  public init(
    genesisHash: [UInt8], node: NodeID, incarnation: UInt64,
    history: DirectoryHistory = DirectoryHistory(), boots: [DirectoryBoot] = [],
    initialMembers: [Member], configuration: Configuration?,
    versions: ClosedRange<UInt16> = HandshakeMessage.ownVersions,
    priority: UInt8 = 100
  ) {
    self.genesisHash = genesisHash
    self.node = node
    self.incarnation = incarnation
    self.history = history
    self.boots = boots
    self.initialMembers = initialMembers
    self.configuration = configuration
    self.versions = versions
    self.priority = priority
  }

  /// The behaviour versions that this binary supports.
  public static let ownVersions = UInt16(Behaviour.first)...UInt16(Behaviour.newest)

  /// The maximum size of an encoded handshake.
  public static let bytesMax = 48 << 10

  /// The current boot of the sender's data directory. Peers remember it to detect a later rollback.
  public var boot: DirectoryBoot {
    DirectoryBoot(node: node, incarnation: incarnation, age: history.age, nonce: history.nonce)
  }

  var member: Member { Member(id: node, incarnation: incarnation) }

  /// Returns whether the sender supports a behaviour version.
  func applies(_ version: UInt32) -> Bool { versions.contains(UInt16(clamping: version)) }

  /// Whether the sender may take part in bootstrapping a cluster.
  public var isNew: Bool { !initialMembers.isEmpty }

  /// The encoded handshake.
  ///
  /// Layout: version u16 (3), genesis hash, node u64, incarnation u64, history, count u16 and
  /// boots, count u8 and initial members (id u64, incarnation u64), lowest and highest behaviour
  /// version (u16 each), priority u8, optional configuration.
  public var encoded: [UInt8] {
    var writer = ByteWriter(capacity: 128)
    writer.u16(3)
    writer.blob16(genesisHash)
    writer.u64(node.value)
    writer.u64(incarnation)
    history.encode(into: &writer)
    writer.u16(UInt16(boots.count))
    for boot in boots { boot.encode(into: &writer) }
    writer.u8(UInt8(initialMembers.count))
    for founder in initialMembers {
      writer.u64(founder.id.value)
      writer.u64(founder.incarnation)
    }
    writer.u16(versions.lowerBound)
    writer.u16(versions.upperBound)
    writer.u8(priority)
    writer.bool(configuration != nil)
    if let configuration { writer.blob16(configuration.encoded) }
    return writer.bytes
  }

  /// Decodes a handshake. Throws if there are trailing bytes.
  public init(decoding bytes: [UInt8]) throws(WireError) {
    var reader = ByteReader(bytes)
    guard try reader.u16() == 3 else { throw .invalid("handshake version") }
    genesisHash = try reader.blob16(limit: 64)
    node = NodeID(try reader.u64())
    incarnation = try reader.u64()
    history = try DirectoryHistory(decoding: &reader)
    let known = Int(try reader.u16())
    guard known <= DirectoryBoot.rememberedMax else { throw .invalid("number of boots") }
    boots = []
    for _ in 0..<known { boots.append(try DirectoryBoot(decoding: &reader)) }
    let count = Int(try reader.u8())
    guard count <= Configuration.votersMax else { throw .invalid("number of initial members") }
    initialMembers = []
    for _ in 0..<count {
      initialMembers.append(Member(id: NodeID(try reader.u64()), incarnation: try reader.u64()))
    }
    let low = try reader.u16()
    let high = try reader.u16()
    guard low <= high else { throw .invalid("behaviour version range") }
    versions = low...high
    priority = try reader.u8()
    configuration = nil
    if try reader.bool() {
      configuration = try Configuration(decoding: try reader.blob16(limit: Self.bytesMax))
    }
    try reader.finish()
  }
}

/// The decision on a peer's handshake.
public enum HandshakeResult: Hashable, Sendable {
  case accept
  /// Close the connection. The reason includes both nodes' values, because both nodes log it.
  case refuse(String)
}
