// PeerMessage: the messages that nodes exchange, and their wire format.
//
// Invariants: every message carries the sender's wall clock. Decoding is bounded and never traps.
// Format (big-endian): version u16 (2), group u32 (0), kind u8, wall i64, body.
// Not here: framing, checksums and authentication (Node).

import Raft
import Schema
import Wire

/// A message between nodes.
public struct PeerMessage: Sendable {
  /// The sender's wall clock when it created the message. The receiver uses it as a sample for
  /// cluster time.
  public var wall: Int64
  public var body: Body

  public init(wall: Int64, _ body: Body) {
    self.wall = wall
    self.body = body
  }

  /// Whether this is a large snapshot or repair message. Bulk messages may queue behind each other, but must
  /// not delay other messages.
  public var isBulk: Bool {
    switch body {
    case .snapshot(.manifest), .snapshot(.chunk), .repair(.page), .repair(.chunk): true
    default: false
    }
  }

  /// The type and contents of a message.
  public enum Body: Sendable {
    case raft(Message)
    /// Writes forwarded to the leader, in order.
    case forward(Forward)
    /// A handshake, resent on an open connection, for example when the sender gets its first
    /// configuration.
    case handshake(HandshakeMessage)
    /// A voter's state hash, for the leader to log.
    case report(HashReport)
    case health(NodeHealth)
    case snapshot(SnapshotMessage)
    /// The leader's rejection of a forwarded write.
    case refusal(Refusal)
    /// The new age of the sender's data directory (`DirectoryBoot`).
    case age(UInt64)
    /// A forwarded admin request.
    case adminRequest(ForwardedAdminMessage<ClusterRequest>)
    /// The response to a forwarded admin request.
    case adminResponse(ForwardedAdminMessage<ClusterResult>)
    /// The sender's status report for operators.
    case statusReport(NodeStatusReport)
    case repair(RepairMessage)
    case probe(Probe)
  }

  /// The leader's reason for not logging a forwarded write.
  public struct Refusal: Sendable {
    /// The leader's term.
    public var term: Term
    public var request: RequestID
    /// A one-sentence explanation.
    public var reason: String

    public init(term: Term, request: RequestID, reason: String) {
      self.term = term
      self.request = request
      self.reason = reason
    }
  }

  /// A batch of writes that a follower forwards to the leader.
  public struct Forward: Sendable {
    /// A random id of the sender's process.
    public var boot: UInt64
    /// A counter that increases each time the sender resends all its pending writes.
    public var epoch: UInt32
    /// The sequence number within the epoch, from 0. It stops later writes from overtaking lost
    /// ones.
    public var number: UInt32
    /// The requests, encoded by `CommandCodec`.
    public var requests: [ArraySlice<UInt8>]

    public init(boot: UInt64, epoch: UInt32, number: UInt32, requests: [ArraySlice<UInt8>]) {
      self.boot = boot
      self.epoch = epoch
      self.number = number
      self.requests = requests
    }
  }
}

/// Encodes and decodes `PeerMessage`.
public enum PeerCodec {
  static let version: UInt16 = 2
  /// The maximum size of an encoded message. Every release closes a connection that carries a larger one. An append
  /// can exceed `chunkBytesMax` by one entry.
  public static let messageBytesMax = 4 * Entry.payloadBytesMax
  /// The maximum size of a message after its version, group, kind and wall clock.
  static let bodyBytesMax = messageBytesMax - (2 + 4 + 1 + 8)
  /// The size into which senders divide entries, files and pages of rows.
  public static let chunkBytesMax = messageBytesMax / 4
  /// The maximum number of requests in a forward message.
  static let forwardCountMax = 8192
  /// The maximum size of an encoded request.
  static let requestBytesMax = 64 << 10
  /// The maximum length of a rejection reason, in bytes.
  static let reasonBytesMax = 1_024

  public static func encode(_ message: PeerMessage, into writer: inout ByteWriter) {
    writer.u16(version)
    writer.u32(0)
    switch message.body {
    case .raft(let body):
      writer.u8(1)
      writer.i64(message.wall)
      MessageCodec.encode(body, into: &writer)
    case .forward(let body):
      writer.u8(2)
      writer.i64(message.wall)
      writer.u64(body.boot)
      writer.u32(body.epoch)
      writer.u32(body.number)
      writer.u32(UInt32(body.requests.count))
      for request in body.requests {
        writer.u32(UInt32(request.count))
        writer.raw(slice: request)
      }
    case .handshake(let body):
      writer.u8(3)
      writer.i64(message.wall)
      writer.blob32(body.encoded)
    case .report(let body):
      writer.u8(4)
      writer.i64(message.wall)
      body.encode(into: &writer)
    case .health(let body):
      writer.u8(5)
      writer.i64(message.wall)
      writer.u8(body.rawValue)
    case .snapshot(let body):
      writer.u8(6)
      writer.i64(message.wall)
      body.encode(into: &writer)
    case .refusal(let body):
      writer.u8(7)
      writer.i64(message.wall)
      writer.u64(body.term.value)
      let words = body.request.words
      for word in [words.0, words.1, words.2, words.3] { writer.u64(word) }
      writer.blob16(Array(body.reason.utf8.prefix(reasonBytesMax)))
    case .age(let age):
      writer.u8(8)
      writer.i64(message.wall)
      writer.u64(age)
    case .adminRequest(let adminMessage):
      writer.u8(9)
      writer.i64(message.wall)
      adminMessage.encode(into: &writer) { $0.encode(into: &$1) }
    case .adminResponse(let adminMessage):
      writer.u8(10)
      writer.i64(message.wall)
      adminMessage.encode(into: &writer) { $0.encode(into: &$1) }
    case .statusReport(let statusReport):
      writer.u8(11)
      writer.i64(message.wall)
      writer.blob32(statusReport.encoded)
    case .repair(let body):
      writer.u8(12)
      writer.i64(message.wall)
      body.encode(into: &writer)
    case .probe(let probe):
      writer.u8(13)
      writer.i64(message.wall)
      writer.blob16(probe.encoded)
    }
  }

  /// Decodes one message. Throws if there are trailing bytes.
  public static func decode(_ reader: inout ByteReader) throws(WireError) -> PeerMessage {
    guard try reader.u16() == version else { throw .invalid("peer message version") }
    guard try reader.u32() == 0 else { throw .invalid("peer message group") }
    let kind = try reader.u8()
    let wall = try reader.i64()
    let body: PeerMessage.Body
    switch kind {
    case 1: body = .raft(try MessageCodec.decode(&reader))
    case 2: body = .forward(try forward(&reader))
    case 3:
      body = .handshake(
        try HandshakeMessage(decoding: try reader.blob32(limit: HandshakeMessage.bytesMax)))
    case 4: body = .report(try HashReport(decoding: &reader))
    case 5: body = .health(NodeHealth(rawValue: try reader.u8()))
    case 6: body = .snapshot(try SnapshotMessage(decoding: &reader))
    case 7: body = .refusal(try refusal(&reader))
    case 8: body = .age(try reader.u64())
    case 9:
      body = .adminRequest(
        try PeerMessage.ForwardedAdminMessage(&reader) { reader throws(WireError) in
          try ClusterRequest(decoding: &reader)
        })
    case 10:
      body = .adminResponse(
        try PeerMessage.ForwardedAdminMessage(&reader) { reader throws(WireError) in
          try ClusterResult(decoding: &reader)
        })
    case 11:
      body = .statusReport(
        try NodeStatusReport(decoding: try reader.blob32(limit: NodeStatusReport.bytesMax)))
    case 12: body = .repair(try RepairMessage(decoding: &reader))
    case 13: body = .probe(try Probe(decoding: try reader.blob16(limit: Probe.bytesMax)))
    default: throw .invalid("peer message kind")
    }
    try reader.finish()
    return PeerMessage(wall: wall, body)
  }

  private static func refusal(
    _ reader: inout ByteReader
  ) throws(WireError) -> PeerMessage.Refusal {
    let term = Term(try reader.u64())
    let request = RequestID(
      try reader.u64(), try reader.u64(), try reader.u64(), try reader.u64())
    let reason = try reader.blob16(limit: reasonBytesMax)
    return PeerMessage.Refusal(
      term: term, request: request, reason: String(decoding: reason, as: UTF8.self))
  }

  private static func forward(
    _ reader: inout ByteReader
  ) throws(WireError) -> PeerMessage.Forward {
    let boot = try reader.u64()
    let epoch = try reader.u32()
    let number = try reader.u32()
    guard number < UInt32.max else { throw .invalid("forward number") }
    let count = Int(try reader.u32())
    guard count <= forwardCountMax else { throw .tooLong(length: count, limit: forwardCountMax) }
    var requests: [ArraySlice<UInt8>] = []
    requests.reserveCapacity(min(count, reader.left / 4))
    for _ in 0..<count {
      let length = Int(try reader.u32())
      guard length <= requestBytesMax else {
        throw .tooLong(length: length, limit: requestBytesMax)
      }
      requests.append(try reader.slice(length))
    }
    return PeerMessage.Forward(boot: boot, epoch: epoch, number: number, requests: requests)
  }
}
