// ClusterRequest: cluster administration requests, their outcomes, and the encoding used to forward
// them to the leader.
//
// Invariant: decoding is bounded and never traps.
// Not here: executing requests (Node's core thread, Coordinator+Members), and which peers accept
// them (HandshakeMessage.acceptsAdminRequests).

import Raft
import Wire

/// An admin request that must run on the leader or, for `drain`, on the named node.
public enum ClusterRequest: Hashable, Sendable {
  /// Transfers leadership to the given voter, or to the best candidate if it is `nil`.
  case transferLeadership(to: NodeID?)
  case addMember(NodeID, asVoter: Bool)
  case promoteMember(NodeID)
  case removeMember(NodeID)
  /// Atomically replaces the first node with the second, once the second has caught up.
  case replaceMember(NodeID, with: NodeID)
  /// Makes all members sample their state hash after the next entry and show it in their status.
  case verify
  /// Drains a node (`true`) or returns it to service (`false`). A drained node gets no traffic from
  /// load balancers, and leads only if no other node can.
  case drain(NodeID, Bool)
}

/// The result of a `ClusterRequest`.
public enum ClusterResult: Hashable, Sendable {
  /// The request was accepted. Its progress appears in the status.
  case accepted
  /// The request completed at this log index.
  case done(index: UInt64)
  /// The request was rejected and had no effect. Carries a one-sentence reason and an optional
  /// machine-readable code.
  case refused(String, code: String? = nil)
  /// The request had no effect because this node is not the leader. Carries the leader's id, if
  /// known.
  case notLeader(NodeID?)
  /// The request may or may not have taken effect.
  case unknown

  public static func refused(_ refusal: MembershipError) -> ClusterResult {
    .refused(refusal.description, code: refusal.code)
  }
}

extension PeerMessage {
  /// A forwarded admin request, or the response to one.
  public struct ForwardedAdminMessage<Content: Hashable & Sendable>: Hashable, Sendable {
    /// A random id of the requesting process, so that a restarted node ignores responses to earlier
    /// requests.
    public var boot: UInt64
    /// Identifies the waiting client within the requesting process.
    public var ticket: UInt64
    public var content: Content

    public init(boot: UInt64, ticket: UInt64, content: Content) {
      self.boot = boot
      self.ticket = ticket
      self.content = content
    }
  }
}

// MARK: Encoding

extension PeerMessage.ForwardedAdminMessage {
  func encode(into writer: inout ByteWriter, _ write: (Content, inout ByteWriter) -> Void) {
    writer.u64(boot)
    writer.u64(ticket)
    write(content, &writer)
  }

  init(
    _ reader: inout ByteReader, _ read: (inout ByteReader) throws(WireError) -> Content
  ) throws(WireError) {
    boot = try reader.u64()
    ticket = try reader.u64()
    content = try read(&reader)
  }
}

extension ClusterRequest {
  /// Encodes the request: kind u8, two node ids u64 (0 for none), flag u8.
  func encode(into writer: inout ByteWriter) {
    let (kind, node, other, flag): (UInt8, NodeID?, NodeID?, Bool) =
      switch self {
      case .transferLeadership(let to): (1, to, nil, false)
      case .addMember(let id, let asVoter): (2, id, nil, asVoter)
      case .promoteMember(let id): (3, id, nil, false)
      case .removeMember(let id): (4, id, nil, false)
      case .replaceMember(let id, let with): (5, id, with, false)
      case .verify: (6, nil, nil, false)
      case .drain(let id, let isDrained): (7, id, nil, isDrained)
      }
    writer.u8(kind)
    writer.u64(node?.value ?? 0)
    writer.u64(other?.value ?? 0)
    writer.bool(flag)
  }

  init(decoding reader: inout ByteReader) throws(WireError) {
    let kind = try reader.u8()
    let node = NodeID(try reader.u64())
    let other = NodeID(try reader.u64())
    let flag = try reader.bool()
    switch kind {
    case 1: self = .transferLeadership(to: node.value == 0 ? nil : node)
    case 2: self = .addMember(node, asVoter: flag)
    case 3: self = .promoteMember(node)
    case 4: self = .removeMember(node)
    case 5: self = .replaceMember(node, with: other)
    case 6: self = .verify
    case 7: self = .drain(node, flag)
    default: throw .invalid("cluster request kind")
    }
  }
}

extension ClusterResult {
  private static let codeBytesMax = 64

  /// Encodes the outcome: kind u8, index or node id u64 (0 for none), reason, code (empty for
  /// none).
  func encode(into writer: inout ByteWriter) {
    let (kind, number, reason, code): (UInt8, UInt64, String, String) =
      switch self {
      case .accepted: (1, 0, "", "")
      case .done(let index): (2, index, "", "")
      case .refused(let reason, let code): (3, 0, reason, code ?? "")
      case .notLeader(let leader): (4, leader?.value ?? 0, "", "")
      case .unknown: (5, 0, "", "")
      }
    writer.u8(kind)
    writer.u64(number)
    writer.blob16(Array(reason.utf8.prefix(PeerCodec.reasonBytesMax)))
    writer.blob16(Array(code.utf8.prefix(Self.codeBytesMax)))
  }

  init(decoding reader: inout ByteReader) throws(WireError) {
    let kind = try reader.u8()
    let number = try reader.u64()
    let reason = String(
      decoding: try reader.blob16(limit: PeerCodec.reasonBytesMax), as: UTF8.self)
    let code = String(decoding: try reader.blob16(limit: Self.codeBytesMax), as: UTF8.self)
    switch kind {
    case 1: self = .accepted
    case 2: self = .done(index: number)
    case 3: self = .refused(reason, code: code.isEmpty ? nil : code)
    case 4: self = .notLeader(number == 0 ? nil : NodeID(number))
    case 5: self = .unknown
    default: throw .invalid("cluster outcome kind")
    }
  }
}
