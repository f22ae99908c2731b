// The authenticated payload that each end sends in the peer handshake.
//
// Format (big-endian): lane u8, own address, count u16 of (node u64, address), hello (Replica's,
// opaque here).
//
// Invariant: all fields are bounded; one invalid address rejects the whole message.
// Not here: authentication (PeerHandshake), admitting peers (Replica).

import Raft
import Replica
import Support
import Wire

/// A node listed in `--peers`.
typealias PeerAddress = PeerDirectory<NodeAddress>.Entry

/// The purpose of a connection. Bulk data has its own, so that it never delays heartbeats.
enum PeerLane: UInt8 {
  case consensus = 0
  case bulk = 1
}

/// A node's description of itself on a new connection.
struct PeerIntroduction {
  var lane: PeerLane
  /// The sender's peer address.
  var address: NodeAddress
  /// The peers that the sender dials. Nodes added later discover each other through this list.
  var book: [PeerAddress]
  var handshake: [UInt8]

  private static let bookMax = 64
  /// The maximum size of an encoded introduction.
  static let bytesMax = HandshakeMessage.bytesMax + bookMax * Configuration.addressBytesMax

  var encoded: [UInt8] {
    var writer = ByteWriter(capacity: 256 + handshake.count)
    writer.u8(lane.rawValue)
    writer.text(address.description)
    let known = book.prefix(Self.bookMax)
    writer.u16(UInt16(known.count))
    for peer in known {
      writer.u64(peer.id.value)
      writer.text(peer.address.description)
    }
    writer.blob32(handshake)
    return writer.bytes
  }

  init(lane: PeerLane, address: NodeAddress, book: [PeerAddress], handshake: [UInt8]) {
    self.lane = lane
    self.address = address
    self.book = book
    self.handshake = handshake
  }

  init(decoding bytes: [UInt8]) throws {
    var reader = ByteReader(bytes)
    guard let lane = PeerLane(rawValue: try reader.u8()) else {
      throw PeerError("it requested an unknown connection type")
    }
    self.lane = lane
    address = try Self.address(&reader)
    let count = Int(try reader.u16())
    guard count <= Self.bookMax else { throw PeerError("it lists too many nodes (\(count))") }
    book = []
    for _ in 0..<count {
      let id = NodeID(try reader.u64())
      book.append(PeerAddress(id: id, address: try Self.address(&reader)))
    }
    handshake = try reader.blob32(limit: HandshakeMessage.bytesMax)
    try reader.finish()
  }

  private static func address(_ reader: inout ByteReader) throws -> NodeAddress {
    let text = try reader.text()
    guard let address = NodeAddress(text) else {
      throw PeerError("'\(LogLine.escaped(text))' is not host:port")
    }
    return address
  }
}
