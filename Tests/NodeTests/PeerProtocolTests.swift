// PeerProtocolTests: frames, the handshake and the introduction between nodes.

import NIOCore
import NIOEmbedded
import Raft
import Replica
import Support
import Testing
import Wire

@testable import exnode

@Suite struct PeerFrameTests {
  private func frame(_ payload: [UInt8]) -> [UInt8] {
    Array(PeerFrame.around(payload).readableBytesView)
  }

  private func decode(_ reads: [[UInt8]]) throws -> [[UInt8]] {
    var payloads: [[UInt8]] = []
    var reader = PeerFrameReader()
    for bytes in reads {
      reader.append(ByteBuffer(bytes: bytes))
      while let payload = try reader.next() { payloads.append(payload) }
    }
    return payloads
  }

  @Test func `a frame is its length, its CRC32C and its payload`() {
    let header: [UInt8] = [0, 0, 0, 9, 0xE3, 0x06, 0x92, 0x83]
    #expect(frame(utf8("123456789")) == header + utf8("123456789"))
  }

  @Test func `frames are decoded wherever the stream is split`() throws {
    let payloads: [[UInt8]] = [[1, 2, 3], [], [4]]
    let bytes = payloads.flatMap(frame)
    for split in bytes.indices {
      #expect(try decode([Array(bytes[..<split]), Array(bytes[split...])]) == payloads)
    }
  }

  @Test func `an oversized message is left out, and its neighbours are sent`() throws {
    var writer = ByteWriter()
    try PeerFrame.append(to: &writer) { $0.u8(1) }
    let message = errorMessage {
      try PeerFrame.append(to: &writer) { $0.raw([UInt8](repeating: 0, count: (4 << 20) + 1)) }
    }
    #expect(message == "a frame of 4194305 bytes exceeds the limit of 4194304")
    try PeerFrame.append(to: &writer) { $0.u8(2) }
    #expect(try decode([writer.bytes]) == [[1], [2]])
  }

  @Test func `a corrupt frame is an error`() {
    var bytes = frame([1, 2, 3])
    bytes[9] ^= 1
    #expect(errorMessage { try decode([bytes]) } == "frame checksum mismatch")
  }

  @Test func `an oversized frame is rejected from its header before authentication`() {
    let message = errorMessage { try decode([[0, 1, 0x20, 1, 0, 0, 0, 0]]) }
    #expect(message == "a frame of 73729 bytes exceeds the limit of 73728")
  }
}

@Suite struct PeerHandshakeTests {
  private static let unknownSecret = "it does not know the cluster secret"
  private let secrets = PeerSecret.all([utf8("the first secret"), utf8("the second secret")])
  private let nonce = [UInt8](repeating: 1, count: PeerHandshake.nonceBytes)
  private let introduction = PeerIntroduction(
    lane: .bulk, address: NodeAddress(host: "::1", port: 2),
    book: [PeerAddress(id: NodeID(3), address: NodeAddress(host: "three", port: 3))], handshake: [9]
  )

  /// Returns the response of node 1 to a challenge from node 2.
  private func dial(
    secret: Int = 0, fingerprint: [UInt8] = [], challenge: [UInt8]? = nil
  ) throws -> (bytes: [UInt8], nonces: [UInt8]) {
    try PeerHandshake.call(
      responding: challenge ?? PeerHandshake.challenge(nonce: nonce),
      nonce: [UInt8](repeating: 2, count: PeerHandshake.nonceBytes), fingerprint: fingerprint,
      from: NodeID(1), to: NodeID(2), handshake: [7], secret: secrets[secret])
  }

  private func accept(_ bytes: [UInt8], fingerprint: [UInt8] = []) throws -> PeerHandshake.Call {
    try PeerHandshake.read(call: bytes, nonce: nonce, fingerprint: fingerprint, secrets: secrets)
  }

  private func finish(_ bytes: [UInt8], secret: Int = 0) throws -> [UInt8] {
    try PeerHandshake.read(
      welcome: bytes, nonces: try dial().nonces, from: NodeID(1), to: NodeID(2),
      secret: secrets[secret])
  }

  @Test(arguments: [0, 1])
  func `both ends authenticate with either secret during a rotation`(secret: Int) throws {
    let call = try accept(try dial(secret: secret).bytes)
    #expect(call.from == NodeID(1) && call.to == NodeID(2))
    #expect(call.handshake == [7])
    let welcome = PeerHandshake.welcome(call, handshake: [8])
    #expect(try finish(welcome, secret: secret) == [8])
    #expect(errorMessage { try finish(welcome, secret: 1 - secret) } == Self.unknownSecret)
  }

  @Test func `a handshake is bound to the secret, the challenge and the certificate`() throws {
    let withoutSecret = errorMessage {
      try PeerHandshake.read(
        call: try dial().bytes, nonce: nonce, fingerprint: [], secrets: PeerSecret.all([]))
    }
    #expect(withoutSecret == Self.unknownSecret)
    let earlier = PeerHandshake.challenge(nonce: PeerHandshake.nonce(offersTLS: false))
    #expect(errorMessage { try accept(try dial(challenge: earlier).bytes) } == Self.unknownSecret)
    let bytes = try dial(fingerprint: [5]).bytes
    #expect(errorMessage { try accept(bytes, fingerprint: [5]) } == nil)
    #expect(errorMessage { try accept(bytes, fingerprint: [6]) } == Self.unknownSecret)
  }

  @Test func `a changed or truncated handshake message is rejected`() throws {
    func check(_ bytes: [UInt8], _ read: ([UInt8]) throws -> Void) {
      for index in bytes.indices {
        var changed = bytes
        changed[index] ^= 1
        #expect(errorMessage { try read(changed) } != nil, "byte \(index)")
        #expect(errorMessage { try read(Array(bytes[..<index])) } != nil, "\(index) bytes")
      }
    }
    let bytes = try dial().bytes
    check(bytes) { _ = try accept($0) }
    check(PeerHandshake.welcome(try accept(bytes), handshake: [8])) { _ = try finish($0) }
  }

  @Test func `a rejection carries its reason and the peer's address book`() throws {
    let call = try accept(try dial().bytes)
    let bytes = PeerHandshake.rejection("no", call, handshake: introduction.encoded)
    let rejection = #expect(throws: PeerRejection.self) { try finish(bytes) }
    #expect(rejection?.description == "it rejected this node: no")
    #expect(rejection?.introduction.book == introduction.book)
    let unsigned = Array(bytes.dropLast(4 + introduction.encoded.count + 32))
    #expect(throws: WireError.self) { try finish(unsigned) }
  }

  @Test func `another protocol or version is named`() {
    let other = errorMessage { try dial(challenge: utf8("HTTP/1.1 400")) }
    #expect(other == "it does not use the Castle peer protocol")
    let newer = errorMessage { try dial(challenge: utf8("CSTL") + [0, 3]) }
    #expect(newer == "it uses peer protocol version 3, but this node uses version 2")
  }

  @Test(arguments: [true, false])
  func `a challenge offers TLS without changing its length`(offersTLS: Bool) {
    let challenge = PeerHandshake.challenge(nonce: PeerHandshake.nonce(offersTLS: offersTLS))
    #expect(PeerHandshake.offersTLS(challenge) == offersTLS)
    #expect(challenge.count == 38)
  }

  @Test func `an introduction round-trips, with at most 64 peers`() throws {
    var large = introduction
    large.book = Array(repeating: introduction.book[0], count: 70)
    let decoded = try PeerIntroduction(decoding: large.encoded)
    #expect(decoded.lane == .bulk && decoded.address == large.address)
    #expect(decoded.book == Array(large.book.prefix(64)))
    #expect(decoded.handshake == [9])
  }

  @Test func `an invalid introduction is rejected`() {
    var invalid = introduction
    invalid.address = NodeAddress(host: "a", port: -1)
    let bytes = introduction.encoded
    let unknownLane: [UInt8] = [2] + bytes.dropFirst()
    for wrong in [invalid.encoded, unknownLane, bytes + [0], Array(bytes.dropLast())] {
      #expect(errorMessage { try PeerIntroduction(decoding: wrong) } != nil)
    }
  }
}
