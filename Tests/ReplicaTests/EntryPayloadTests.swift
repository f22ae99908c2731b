// EntryPayloadTests: valid, newer and malformed command entries, peer messages and handshakes.

import Raft
import Schema
import Testing
import Wire

@testable import Replica
@testable import Simulator

@Suite struct EntryPayloadTests {
  static let request = Request(
    header: CommandHeader(
      requestID: RequestID(1, 2, 3, 4), key: KeyID(5), timestamp: 6, deadline: 7),
    command: .revokeKey(RevokeKey(apiKey: "abc")))

  static var payload: [UInt8] {
    let bytes = request.encoded
    return EntryPayload.encode(stamp: 1234, requests: [bytes, bytes])
  }

  @Test func `a payload round-trips`() throws {
    let payload = try EntryPayload(decoding: Self.payload)
    #expect(payload.stamp == 1234)
    #expect(payload.behaviour == 1)
    #expect(payload.requests == [Self.request, Self.request])
  }

  @Test func `a payload begins with version, behaviour, timestamp and count`() {
    let header: [UInt8] = [0, 1, 0, 1, 0, 0, 0, 0, 0, 0, 4, 210, 0, 0, 0, 2]
    #expect(Array(Self.payload.prefix(16)) == header)
  }

  @Test func `every truncated payload is rejected`() {
    let whole = Self.payload
    for count in 0..<whole.count {
      #expect(throws: EntryPayload.Fault.self) {
        try EntryPayload(decoding: Array(whole.prefix(count)))
      }
    }
    #expect(throws: EntryPayload.Fault.self) { try EntryPayload(decoding: whole + [0]) }
  }

  @Test func `random bytes never trap`() {
    var random = SeededRandom(5)
    for _ in 0..<2000 {
      var bytes = Self.payload
      for _ in 0...random.below(4) {
        bytes[random.below(bytes.count)] = UInt8(truncatingIfNeeded: random.next())
      }
      if let payload = try? EntryPayload(decoding: bytes) {
        #expect(EntryPayload.stamps.contains(payload.stamp))
      }
    }
  }

  @Test func `the error for a newer format or behaviour version names it`() {
    var newer = Self.payload
    newer[1] = 3
    #expect(throws: EntryPayload.Fault.unknownVersion(3)) { try EntryPayload(decoding: newer) }
    newer[1] = 1
    newer[3] = 9
    #expect(throws: EntryPayload.Fault.unknownBehaviour(9)) { try EntryPayload(decoding: newer) }
    #expect(EntryPayload.Fault.unknownBehaviour(9).description.contains("upgrade exnode"))
  }

  @Test func `a payload with system entries has version 2 and round-trips`() throws {
    let report = HashReport(node: NodeID(3), incarnation: 9, index: 4096, hash: 1 << 99)
    let notes: [SystemEntry] = [.point, .hash(report)]
    let bytes = EntryPayload.encode(stamp: 5, requests: [], systemEntries: notes)
    #expect(bytes.prefix(4) == [0, 2, 0, 1])
    #expect(try EntryPayload(decoding: bytes).systemEntries == notes)
    var unknown = bytes
    unknown[18] = 9
    #expect(throws: EntryPayload.Fault.malformed(.invalid("note kind"))) {
      try EntryPayload(decoding: unknown)
    }
  }

  @Test func `a count beyond the limit is rejected before anything is read`() {
    var bytes = EntryPayload.encode(stamp: 1, requests: [])
    bytes[12] = 0xFF
    #expect(throws: EntryPayload.Fault.self) { try EntryPayload(decoding: bytes) }
  }

  @Test func `peer messages round-trip, and corrupt ones never trap`() throws {
    let member = Member(id: NodeID(1), incarnation: 9)
    let handshake = HandshakeMessage(
      genesisHash: [1, 2], node: NodeID(1), incarnation: 9, initialMembers: [member],
      configuration: Configuration(voters: [member]), priority: 7)
    let heartbeat = Message(
      from: NodeID(1), to: NodeID(2), term: Term(3),
      body: .heartbeat(
        .init(
          commit: EntryID(term: Term(3), index: LogIndex(4)), compactable: LogIndex(1), round: 5)))
    let bodies: [PeerMessage.Body] = [
      .raft(heartbeat), .handshake(handshake),
      .forward(.init(boot: 3, epoch: 2, number: 1, requests: [[1], [2, 3]])),
      .report(.init(node: NodeID(2), incarnation: 7, index: 64, hash: 1 << 100)),
      .health([.lowSpace, .draining]),
      .refusal(.init(term: Term(4), request: RequestID(1, 2, 3, 4), reason: "it is too old")),
      .adminRequest(.init(boot: 1, ticket: 2, content: .transferLeadership(to: nil))),
      .adminRequest(.init(boot: 1, ticket: 2, content: .replaceMember(NodeID(3), with: NodeID(4)))),
      .adminRequest(.init(boot: 1, ticket: 2, content: .drain(NodeID(3), true))),
      .adminResponse(.init(boot: 1, ticket: 2, content: .refused("it lags", code: "lagging"))),
      .adminResponse(.init(boot: 1, ticket: 2, content: .done(index: 7))),
      .statusReport(Self.statusReport),
      .repair(.request(number: 1, RowRequest(from: [1], upTo: [2, 3], times: 4...5), atLeast: 6)),
      .repair(
        .page(number: 1, RowPage(rows: [RowChange(key: [1], value: [2])], isLast: true), index: 3)),
      .repair(.refused(number: 1)),
      .repair(.chunk(number: 1, .init(offset: 2, isLast: true, bytes: [3]))),
      .repair(.chunkRequest(number: 1, offset: 2)),
      .probe(Probe(sentAt: 1)),
      .probe(
        Probe(
          isResponse: true, sentAt: -1,
          report: .init(staleness: 2, applyTail: 3, toMajority: Latency(best: 4, tail: 5)),
          commit: 6,
          slowVoter: NodeID(7), handOver: .manual)),
    ]
    var random = SeededRandom(6)
    for body in bodies {
      var writer = ByteWriter()
      PeerCodec.encode(PeerMessage(wall: -7, body), into: &writer)
      var reader = ByteReader(writer.bytes)
      let back = try PeerCodec.decode(&reader)
      #expect(back.wall == -7)
      var again = ByteWriter()
      PeerCodec.encode(back, into: &again)
      #expect(again.bytes == writer.bytes)
      for _ in 0..<500 {
        var bytes = writer.bytes
        bytes[random.below(bytes.count)] = UInt8(truncatingIfNeeded: random.next())
        var broken = ByteReader(Array(bytes.prefix(random.below(bytes.count + 1))))
        _ = try? PeerCodec.decode(&broken)
      }
    }
  }

  static var statusReport: NodeStatusReport {
    var statusReport = NodeStatusReport()
    statusReport.isLeader = true
    statusReport.reason = "catching up"
    statusReport.clockOffset = -5
    statusReport.slowestLag = 9
    statusReport.zone = "eu-central-1a"
    (statusReport.gaps, statusReport.restorableTime) = ([.plainHTTP, .backupDamaged], 7)
    statusReport.release.runTime = 90
    statusReport.release.noteOld(.connector)
    return statusReport
  }

  @Test func `the status report of release 0.6 has no run time`() throws {
    var expected = Self.statusReport
    expected.release = ReleaseRecord()
    #expect(try NodeStatusReport(decoding: Self.statusReport.encoded.dropLast(16)) == expected)
  }

  @Test func `fields that newer binaries add to a status report are ignored`() throws {
    #expect(
      try NodeStatusReport(decoding: Self.statusReport.encoded + [1, 2, 3]) == Self.statusReport)
  }
}
