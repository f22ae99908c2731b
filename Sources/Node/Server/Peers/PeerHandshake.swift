// The peer handshake: both ends identify themselves and prove they know the cluster secret.
//
//   acceptor -> dialler   challenge: magic, version, nonce A
//   dialler -> acceptor   magic, version, nonce D, from, to, hello, HMAC("dial", A, D, from, to, hello)
//   acceptor -> dialler   welcome: hello, HMAC("accept", A, D, from, to, hello)
//                         or rejection: reason, hello, HMAC("refuse", A, D, from, to, hello)
//
// The suffix of nonce A offers TLS, which a node with a cluster secret requires. TLS 1.3 starts after the
// challenge, and every MAC covers the fingerprint of the acceptor's certificate after D. A man in
// the middle must replace the certificate or the nonce, and either invalidates the MACs.
//
// Fresh nonces from both ends prevent replay, and distinct labels prevent reflection. Without a
// cluster secret (loopback only, see NodeSettings) the key is a constant and proves nothing.
//
// The hello is an encoded PeerIntroduction.
//
// Invariant: a hello is returned only after its MAC is verified.
// Not here: sockets (PeerConnections), admitting the peer (Replica).

import Raft
import Support
import Wire

/// The peer rejected this node.
struct PeerRejection: Error, CustomStringConvertible {
  var reason: String
  /// The peer's authenticated introduction.
  var introduction: PeerIntroduction

  var description: String { "it rejected this node: \(reason)" }
}

/// Computes MACs over handshake fields.
struct PeerSecret: Sendable {
  private let key: HMACKey

  private init(_ secret: [UInt8]) { key = HMACKey(secret: secret) }

  /// Returns one key per secret, or a constant key if there are no secrets.
  static func all(_ secrets: [[UInt8]]) -> [PeerSecret] {
    (secrets.isEmpty ? [Array("castle: no cluster secret".utf8)] : secrets).map { PeerSecret($0) }
  }

  func mac(_ label: StaticString, _ nonces: [UInt8], _ fields: [UInt8]) -> [UInt8] {
    let text = label.withUTF8Buffer { Array($0) }
    return key.sign(text[...], [0], nonces[...], fields[...])
  }
}

/// Encodes and decodes handshake messages.
enum PeerHandshake {
  static let magic: UInt32 = 0x4353_544C  // "CSTL"
  static let version: UInt16 = 2
  static let nonceBytes = 32
  /// The nonce suffix that offers TLS, like the marker in RFC 8446, 4.1.3. A random match has
  /// probability 2^-64.
  private static let tlsMarker = Array("TLS 1.3?".utf8)
  private static let macBytes = 32
  private static let handshakeBytesMax = PeerIntroduction.bytesMax

  /// The dialler's verified handshake message.
  struct Call {
    var from: NodeID
    var to: NodeID
    var nonces: [UInt8]
    var handshake: [UInt8]
    /// The secret that the dialler proved it knows.
    var secret: PeerSecret
  }

  /// A nonce for a challenge.
  static func nonce(offersTLS: Bool) -> [UInt8] {
    offersTLS ? Random.bytes(nonceBytes - tlsMarker.count) + tlsMarker : Random.bytes(nonceBytes)
  }

  /// Returns whether the challenge offers TLS.
  static func offersTLS(_ challenge: [UInt8]) -> Bool {
    challenge.suffix(tlsMarker.count) == tlsMarker[...]
  }

  static func challenge(nonce: [UInt8]) -> [UInt8] {
    var writer = ByteWriter()
    writer.u32(magic)
    writer.u16(version)
    writer.raw(nonce)
    return writer.bytes
  }

  /// Returns the dialler's response to a challenge and the nonces that the welcome must cover.
  /// `fingerprint` is that of the certificate the dialler received; empty without TLS.
  static func call(
    responding challenge: [UInt8], nonce: [UInt8], fingerprint: [UInt8], from: NodeID, to: NodeID,
    handshake: [UInt8], secret: PeerSecret
  ) throws -> (bytes: [UInt8], nonces: [UInt8]) {
    var reader = ByteReader(challenge)
    try checkStart(&reader)
    let nonces = try reader.raw(nonceBytes) + nonce + fingerprint
    try reader.finish()
    let fields = fields(from: from, to: to, handshake: handshake)
    var writer = ByteWriter(capacity: 256 + handshake.count)
    writer.u32(magic)
    writer.u16(version)
    writer.raw(nonce)
    writer.raw(fields)
    writer.raw(secret.mac("dial", nonces, fields))
    return (writer.bytes, nonces)
  }

  /// Decodes and verifies the dialler's response. `fingerprint` is that of this node's certificate;
  /// empty without TLS.
  static func read(
    call bytes: [UInt8], nonce: [UInt8], fingerprint: [UInt8], secrets: [PeerSecret]
  ) throws -> Call {
    var reader = ByteReader(bytes)
    try checkStart(&reader)
    let nonces = nonce + (try reader.raw(nonceBytes)) + fingerprint
    let from = NodeID(try reader.u64())
    let to = NodeID(try reader.u64())
    let handshake = try reader.blob32(limit: handshakeBytesMax)
    let mac = try reader.raw(macBytes)
    try reader.finish()
    let fields = fields(from: from, to: to, handshake: handshake)
    let known = secrets.first { ConstantTime.equal(mac, $0.mac("dial", nonces, fields)) }
    guard let known else { throw PeerError("it does not know the cluster secret") }
    return Call(from: from, to: to, nonces: nonces, handshake: handshake, secret: known)
  }

  /// Encodes an acceptance with the acceptor's hello.
  static func welcome(_ call: Call, handshake: [UInt8]) -> [UInt8] {
    let fields = fields(from: call.from, to: call.to, handshake: handshake)
    var writer = ByteWriter(capacity: 64 + handshake.count)
    writer.u8(1)
    writer.blob32(handshake)
    writer.raw(call.secret.mac("accept", call.nonces, fields))
    return writer.bytes
  }

  /// Encodes a rejection, sent only to authenticated callers. The hello lists the acceptor's peers
  /// so that the caller can reach the leader, which must see it before an operator can add it.
  static func rejection(_ reason: String, _ call: Call, handshake: [UInt8]) -> [UInt8] {
    let fields = fields(from: call.from, to: call.to, handshake: handshake)
    var writer = ByteWriter(capacity: 600 + handshake.count)
    writer.u8(0)
    writer.text(String(decoding: reason.utf8.prefix(500), as: UTF8.self))
    writer.blob32(handshake)
    writer.raw(call.secret.mac("refuse", call.nonces, fields))
    return writer.bytes
  }

  /// Returns the acceptor's verified hello, or throws its rejection as a `PeerRejection`.
  static func read(
    welcome bytes: [UInt8], nonces: [UInt8], from: NodeID, to: NodeID, secret: PeerSecret
  ) throws -> [UInt8] {
    var reader = ByteReader(bytes)
    let isWelcome = try reader.bool()
    let reason = isWelcome ? "" : try reader.text()
    let handshake = try reader.blob32(limit: handshakeBytesMax)
    let mac = try reader.raw(macBytes)
    try reader.finish()
    let fields = fields(from: from, to: to, handshake: handshake)
    guard ConstantTime.equal(mac, secret.mac(isWelcome ? "accept" : "refuse", nonces, fields))
    else { throw PeerError("it does not know the cluster secret") }
    guard isWelcome else {
      throw PeerRejection(reason: reason, introduction: try PeerIntroduction(decoding: handshake))
    }
    return handshake
  }

  private static func fields(from: NodeID, to: NodeID, handshake: [UInt8]) -> [UInt8] {
    var writer = ByteWriter(capacity: 32 + handshake.count)
    writer.u64(from.value)
    writer.u64(to.value)
    writer.blob32(handshake)
    return writer.bytes
  }

  private static func checkStart(_ reader: inout ByteReader) throws {
    guard try reader.u32() == magic else {
      throw PeerError("it does not use the Castle peer protocol")
    }
    let other = try reader.u16()
    guard other == version else {
      throw PeerError(
        "it uses peer protocol version \(other), but this node uses version \(version)")
    }
  }
}
