// SnapshotTransferTests: unit tests of the snapshot sender and receiver: limits, throttling, timeouts and
// switching sources.

import Raft
import Testing
import Wire

@testable import Replica

@Suite struct SnapshotTransferTests {
  static let id = EntryID(term: Term(2), index: LogIndex(100))
  static let chunk = SnapshotChunk(file: 1, offset: 0, count: 1000)

  static func server(_ bytesPerSecond: Int64 = 1 << 30, transfers: Int = 1) -> SnapshotServer {
    var server = SnapshotServer(transfersMax: transfers, bytesPerSecond: bytesPerSecond)
    server.made(.init(id: id, manifest: [1, 2, 3]))
    return server
  }

  static func ask(_ number: UInt64, atLeast: UInt64 = 90) -> SnapshotMessage {
    .manifestRequest(transfer: number, atLeast: atLeast, offset: 0)
  }

  @Test
  func `a server limits concurrent transfers, and starts the next when one ends or times out`() {
    var server = Self.server()
    var effects: [SnapshotEffect] = []
    let manifest = SnapshotMessage.manifest(
      transfer: 5, id: Self.id, total: 3, offset: 0, bytes: [1, 2, 3])
    #expect(
      server.receive(Self.ask(5), from: NodeID(2), stored: 100, .agreed, 0, &effects) == manifest)
    let busy = SnapshotMessage.refused(transfer: 6, .busy)
    #expect(server.receive(Self.ask(6), from: NodeID(3), stored: 100, .agreed, 0, &effects) == busy)
    #expect(server.inUse == [Self.id])
    server.tick(SnapshotServer.silenceMax + 1, &effects)
    #expect(server.inUse == [])
    _ = server.receive(Self.ask(6), from: NodeID(3), stored: 100, .agreed, 0, &effects)
    _ = server.receive(.done(transfer: 6), from: NodeID(3), stored: 100, .agreed, 0, &effects)
    #expect(server.isIdle)
  }

  @Test func `a client that retries is notified once that snapshot creation failed`() {
    var server = Self.server()
    var effects: [SnapshotEffect] = []
    let preparing = SnapshotMessage.refused(transfer: 5, .preparing)
    let ask = Self.ask(5, atLeast: 200)
    #expect(server.receive(ask, from: NodeID(2), stored: 300, .agreed, 0, &effects) == preparing)
    server.failed()
    let unable = SnapshotMessage.refused(transfer: 5, .unable)
    #expect(server.receive(ask, from: NodeID(2), stored: 300, .agreed, 1, &effects) == unable)
    #expect(server.receive(ask, from: NodeID(2), stored: 300, .agreed, 2, &effects) == preparing)
    #expect(effects.count == 2)
  }

  @Test func `an old snapshot is replaced once, and a diverged or lagging state is not served`() {
    var server = Self.server()
    var effects: [SnapshotEffect] = []
    for _ in 0..<2 {
      #expect(
        server.receive(
          Self.ask(5, atLeast: 101), from: NodeID(2), stored: 200, .agreed, 0, &effects)
          == .refused(transfer: 5, .preparing))
    }
    #expect(effects == [.make])
    for stored in [nil, 50] as [UInt64?] {
      #expect(
        server.receive(Self.ask(6), from: NodeID(2), stored: stored, .agreed, 0, &effects)
          == .refused(transfer: 6, .unable))
    }
  }

  @Test func `a state is sent only after a comparison or a long silence of the voters`() {
    var server = Self.server()
    var effects: [SnapshotEffect] = []
    func ask(_ trust: StateTrust, _ now: Int64) -> SnapshotMessage? {
      server.receive(Self.ask(5), from: NodeID(2), stored: 100, trust, now, &effects)
    }
    let preparing = SnapshotMessage.refused(transfer: 5, .preparing)
    let limit = SnapshotServer.compareMax
    #expect(server.wantsComparison == nil)
    #expect(ask(.open, 0) == preparing)
    #expect(server.wantsComparison == 100)
    #expect(ask(.open, limit - 1) == preparing)
    #expect(ask(.disputed, limit + 1) == .refused(transfer: 5, .unable))
    #expect(server.transferCount == 0)
    server.tick(limit + SnapshotServer.silenceMax + 2, &effects)
    #expect(server.wantsComparison == nil && server.isIdle)
    #expect(ask(.open, 3 * limit + SnapshotServer.silenceMax) == preparing, "the wait restarts")
    _ = ask(.agreed, 3 * limit + SnapshotServer.silenceMax + 1)
    #expect(server.isAgreed(for: NodeID(2)) == true)
    #expect(server.wantsComparison == nil)
    var silent = Self.server()
    _ = silent.receive(Self.ask(5), from: NodeID(2), stored: 100, .open, 0, &effects)
    _ = silent.receive(Self.ask(5), from: NodeID(2), stored: 100, .open, limit, &effects)
    #expect(silent.isAgreed(for: NodeID(2)) == false)
    // The transfer is aborted once the sender's own state becomes unusable.
    let gone = SnapshotMessage.refused(transfer: 5, .gone)
    let chunk = SnapshotMessage.chunkRequest(transfer: 5, chunk: Self.chunk)
    #expect(silent.receive(chunk, from: NodeID(2), stored: nil, .open, limit, &effects) == gone)
  }

  @Test func `an unconfirmed transfer ends when it is contradicted`() {
    let chunk = SnapshotMessage.chunkRequest(transfer: 5, chunk: Self.chunk)
    var effects: [SnapshotEffect] = []
    func startedServer() -> SnapshotServer {
      var server = Self.server()
      for time in [0, SnapshotServer.compareMax] {
        _ = server.receive(Self.ask(5), from: NodeID(2), stored: 100, .open, time, &effects)
      }
      _ = server.receive(chunk, from: NodeID(2), stored: 100, .open, 0, &effects)
      return server
    }
    var server = startedServer()
    #expect(effects.count == 1 && server.unconfirmed == [Self.id])
    let refused = server.receive(chunk, from: NodeID(2), stored: 100, .disputed, 0, &effects)
    #expect(refused == .refused(transfer: 5, .unable))
    #expect(effects.count == 1 && server.transferCount == 0)
    // This also holds between two requests, and a chunk already being read is not sent.
    server = startedServer()
    server.contradicted(Self.id)
    let bytes = [UInt8](repeating: 0, count: 1000)
    #expect(server.read(NodeID(2), 5, Self.chunk, bytes, 0) == nil)
    // The transfer continues if a majority has confirmed the snapshot in the meantime.
    server = startedServer()
    let count = effects.count
    let next = SnapshotChunk(file: 2, offset: 0, count: 1000)
    for (trust, chunk) in [(StateTrust.agreed, Self.chunk), (.disputed, next)] {
      let ask = SnapshotMessage.chunkRequest(transfer: 5, chunk: chunk)
      #expect(server.receive(ask, from: NodeID(2), stored: 100, trust, 0, &effects) == nil)
      server.contradicted(Self.id)
    }
    #expect(effects.count == count + 2 && server.transferCount == 1)
  }

  @Test
  func `the wait for a newer snapshot restarts for responsive voters, but not for silent ones`() {
    let limit = SnapshotServer.compareMax
    var effects: [SnapshotEffect] = []
    for speak in [true, false] {
      var server = Self.server()
      server.agreed(at: 50, 0)
      _ = server.receive(Self.ask(5), from: NodeID(2), stored: 200, .open, 1, &effects)
      server.agreed(at: speak ? 120 : 50, limit)
      server.made(.init(id: EntryID(term: Term(2), index: LogIndex(150)), manifest: [4]))
      func ask(_ now: Int64) -> SnapshotMessage? {
        server.receive(
          Self.ask(6, atLeast: 130), from: NodeID(2), stored: 200, .open, now, &effects)
      }
      let preparing = SnapshotMessage.refused(transfer: 6, .preparing)
      #expect((ask(limit + 1) == preparing) == speak)
      #expect((ask(2 * limit - 1) == preparing) == speak)
      #expect(ask(2 * limit) != preparing)
      #expect(server.transferCount == 1)
    }
  }

  @Test func `the transfer rate is limited by the token bucket`() {
    var server = Self.server(1_000_000)
    var effects: [SnapshotEffect] = []
    _ = server.receive(Self.ask(5), from: NodeID(2), stored: 100, .agreed, 0, &effects)
    let big = UInt32(SnapshotMessage.chunkBytesMax)
    for i in 0..<4 as Range<UInt32> {
      let chunk = SnapshotChunk(file: i, offset: 0, count: big)
      _ = server.receive(
        .chunkRequest(transfer: 5, chunk: chunk), from: NodeID(2), stored: 100, .agreed, 0, &effects
      )
    }
    #expect(effects.count == 1, "the bucket starts with one chunk")
    for step in 1...300 as ClosedRange<Int64> { server.tick(step * 10_000, &effects) }
    #expect(effects.count == 3, "three seconds allow fewer than three more chunks")
  }

  @Test func `an unreadable chunk ends the transfer and discards the snapshot`() {
    var server = Self.server()
    var effects: [SnapshotEffect] = []
    _ = server.receive(Self.ask(5), from: NodeID(2), stored: 100, .agreed, 0, &effects)
    #expect(server.read(NodeID(2), 5, Self.chunk, nil, 0) == .refused(transfer: 5, .gone))
    #expect(server.latest == nil && server.isIdle)
  }

  // MARK: The client

  final class Fetch {
    var client = SnapshotClient(seed: 8)
    var output = Effects()
    var now: Int64 = 0

    var moment: Moment { Moment(monotonic: now, wall: 0) }
    var effects: [SnapshotEffect] { output.snapshots }
    var messages: [SnapshotMessage] {
      output.messages.compactMap {
        if case .snapshot(let message) = $0.message.body { message } else { nil }
      }
    }

    init() { client.want(atLeast: 90, from: [NodeID(2), NodeID(3)], 0) }

    func tick(_ duration: Int64 = 10_000) {
      now += duration
      client.tick(moment, &output)
    }

    var transfer: UInt64 {
      for message in messages.reversed() {
        if case .manifestRequest(let number, _, _) = message { return number }
      }
      return 0
    }

    func receive(_ message: SnapshotMessage) {
      guard let source = client.source else { return }
      client.receive(message, from: source, moment, &output)
    }

    func begin(_ chunks: [SnapshotChunk]) {
      tick()
      receive(.manifest(transfer: transfer, id: id, total: 1, offset: 0, bytes: [7]))
      client.began(chunks, moment, &output)
    }

    var asked: [SnapshotChunk] {
      messages.compactMap { if case .chunkRequest(_, let chunk) = $0 { chunk } else { nil } }
    }
  }

  static let chunks = (0..<10).map { SnapshotChunk(file: 0, offset: UInt64($0) * 10, count: 10) }

  @Test func `a few chunks are requested at a time, and the fetch ends when all are written`() {
    let fetch = Fetch()
    fetch.begin(Self.chunks)
    #expect(fetch.asked == Array(Self.chunks.prefix(SnapshotClient.windowMax)))
    for chunk in Self.chunks {
      fetch.receive(
        .chunk(
          transfer: fetch.transfer, chunk: chunk, bytes: [UInt8](repeating: 0, count: 10)))
      fetch.client.wrote(chunk, again: [], fetch.moment, &fetch.output)
    }
    #expect(fetch.asked == Self.chunks)
    #expect(fetch.effects.last == .finish)
    #expect(fetch.effects.count { if case .write = $0 { true } else { false } } == 10)
  }

  @Test func `a fetch moves on from a silent source and keeps the written chunks`() {
    let fetch = Fetch()
    fetch.begin(Self.chunks)
    #expect(fetch.client.source == NodeID(2))
    for _ in 0..<600 where fetch.client.source == NodeID(2) { fetch.tick() }
    fetch.tick()
    #expect(fetch.client.source == NodeID(3))
    #expect(fetch.asked.count == SnapshotClient.windowMax * SnapshotClient.attemptsMax)
  }

  @Test func `a source that has sent chunks is retried once before the next`() {
    let fetch = Fetch()
    fetch.begin(Self.chunks)
    let bytes = [UInt8](repeating: 0, count: 10)
    fetch.receive(.chunk(transfer: fetch.transfer, chunk: Self.chunks[0], bytes: bytes))
    fetch.client.wrote(Self.chunks[0], again: [], fetch.moment, &fetch.output)
    for source in [2, 3] as [UInt64] {
      fetch.receive(.refused(transfer: fetch.transfer, .gone))
      fetch.tick(SnapshotClient.pauseMin)
      #expect(fetch.client.source == NodeID(source))
    }
  }

  @Test func `a busy client sends keepalives, which keep its transfer open`() {
    let fetch = Fetch()
    fetch.tick()
    #expect(fetch.client.keepalive(fetch.now) == nil)
    fetch.receive(.manifest(transfer: fetch.transfer, id: Self.id, total: 1, offset: 0, bytes: [7]))
    #expect(fetch.client.keepalive(fetch.now) == fetch.transfer)
    #expect(fetch.client.keepalive(fetch.now) == nil, "not all the time")
    var server = Self.server()
    var effects: [SnapshotEffect] = []
    _ = server.receive(Self.ask(5), from: NodeID(2), stored: 100, .agreed, 0, &effects)
    // The receiver spends hours verifying the files that it already has.
    var now: Int64 = 0
    for _ in 0..<10_000 {
      now += SnapshotClient.keepaliveInterval
      _ = server.receive(
        .keepalive(transfer: 5), from: NodeID(2), stored: 100, .agreed, now, &effects)
      server.tick(now, &effects)
    }
    #expect(server.transferCount == 1)
    server.tick(now + SnapshotServer.silenceMax + 1, &effects)
    #expect(server.transferCount == 0)
  }

  @Test func `a rejected fetch tries the next source, and pauses after a full round`() {
    let fetch = Fetch()
    fetch.tick()
    fetch.receive(.refused(transfer: fetch.transfer, .busy))
    fetch.tick()
    #expect(fetch.client.source == NodeID(3))
    fetch.receive(.refused(transfer: fetch.transfer, .unable))
    fetch.tick(SnapshotClient.pauseMin / 2)
    #expect(fetch.client.source == nil)
    fetch.tick(SnapshotClient.pauseMin)
    #expect(fetch.client.source == NodeID(2))
  }

  @Test func `stale or mismatched chunks are not written`() {
    let fetch = Fetch()
    fetch.begin(Self.chunks)
    let before = fetch.effects.count
    fetch.receive(.chunk(transfer: fetch.transfer - 1, chunk: Self.chunks[0], bytes: [1]))
    #expect(fetch.effects.count == before)
    fetch.receive(.chunk(transfer: fetch.transfer, chunk: Self.chunks[0], bytes: [1]))
    #expect(fetch.effects.count == before)
    #expect(fetch.client.source == nil, "the source is left")
  }

  @Test func `verifying an installed snapshot never times out`() {
    let fetch = Fetch()
    fetch.begin([])
    #expect(fetch.effects.last == .finish)
    let before = fetch.effects.count
    for _ in 0..<10 { fetch.tick(3_600_000_000) }
    #expect(fetch.client.installing == Self.id && fetch.effects.count == before)
  }

  @Test func `comparing local files and verifying a received one may take hours`() {
    let fetch = Fetch()
    fetch.tick()
    fetch.receive(.manifest(transfer: fetch.transfer, id: Self.id, total: 1, offset: 0, bytes: [7]))
    fetch.tick(36_000_000_000)
    fetch.client.began([Self.chunks[0]], fetch.moment, &fetch.output)
    let bytes = [UInt8](repeating: 0, count: 10)
    fetch.receive(.chunk(transfer: fetch.transfer, chunk: Self.chunks[0], bytes: bytes))
    fetch.tick(36_000_000_000)
    fetch.client.wrote(Self.chunks[0], again: [], fetch.moment, &fetch.output)
    #expect(fetch.effects.last == .finish)
  }

  @Test func `an old snapshot is replaced by a newer one of the same source, a few times`() {
    let fetch = Fetch()
    fetch.tick()
    for round in 0...UInt64(SnapshotClient.refreshesMax) {
      #expect(fetch.client.source == NodeID(2) && fetch.client.installing == nil)
      let id = EntryID(term: Term(1), index: LogIndex(Self.id.index.value + 1000 * round))
      fetch.receive(.manifest(transfer: fetch.transfer, id: id, total: 1, offset: 0, bytes: [7]))
      fetch.client.recentIndex = id.index.value + 1000
      fetch.client.began([], fetch.moment, &fetch.output)
    }
    #expect(fetch.effects.count { $0 == .finish } == 1 && !fetch.effects.contains(.discard))
    #expect(fetch.client.installing?.index.value == Self.id.index.value + 3000)
  }

  @Test func `a source whose files have all arrived is retried for a newer snapshot`() {
    let fetch = Fetch()
    fetch.client.recentIndex = Self.id.index.value + 1000
    fetch.begin([])
    for _ in 0...SnapshotClient.attemptsMax {
      #expect(fetch.client.source == NodeID(2))
      fetch.tick(SnapshotClient.responseMax + 1)
      fetch.tick(SnapshotClient.pauseMin)
    }
    #expect(fetch.client.source != NodeID(2))
  }

  @Test func `a fetch can be cancelled until all chunks are written`() {
    for chunks in 0..<4 {
      let fetch = Fetch()
      if chunks > 0 { fetch.begin(Array(Self.chunks.prefix(chunks - 1))) }
      let isSwapping = chunks == 1
      #expect((fetch.client.installing == Self.id) == isSwapping)
      fetch.client.cancel(fetch.moment, &fetch.output)
      #expect(fetch.client.isActive == isSwapping)
      #expect((fetch.effects.last == .discard) == !isSwapping)
      if chunks > 1 {
        #expect(fetch.messages.last == .done(transfer: fetch.transfer))
        let late = SnapshotMessage.chunk(
          transfer: fetch.transfer, chunk: Self.chunks[0],
          bytes: [UInt8](repeating: 0, count: 10))
        let count = fetch.effects.count
        fetch.client.receive(late, from: NodeID(2), fetch.moment, &fetch.output)
        fetch.client.wrote(Self.chunks[0], again: [], fetch.moment, &fetch.output)
        #expect(fetch.effects.count == count)
      }
    }
  }

  @Test func `an old manifest is rejected`() {
    let fetch = Fetch()
    fetch.tick()
    let old = EntryID(term: Term(1), index: LogIndex(89))
    fetch.receive(.manifest(transfer: fetch.transfer, id: old, total: 1, offset: 0, bytes: [7]))
    #expect(!fetch.effects.contains { if case .begin = $0 { true } else { false } })
    #expect(fetch.client.source == nil)
  }
}
