// RepairChunksTests: a row of any size is repaired with messages that fit in a frame.
//
// Not here: running nodes (Tests/Cluster/test_history_repair.py).

import Disk
import Raft
import TestSupport
import Testing
import Wire

@testable import Replica
@testable import Storage

@Suite struct RepairChunksTests {
  private let folder = TemporaryDirectory("chunks")
  private let peer = NodeID(2)

  /// Encodes and decodes a message, and checks its size.
  private func transmit(_ message: RepairMessage) throws -> RepairMessage? {
    var writer = ByteWriter()
    PeerCodec.encode(PeerMessage(wall: 0, .repair(message)), into: &writer)
    #expect(writer.count <= 4 << 20)
    var reader = ByteReader(writer.bytes)
    guard case .repair(let decoded) = try PeerCodec.decode(&reader).body else { return nil }
    return decoded
  }

  /// Sends a page, and returns it as received, with the number of its chunks.
  private func transfer(_ page: RowPage) throws -> (page: RowPage, chunks: Int) {
    var (outgoing, incoming, count) = (OutgoingPages(), IncomingPage(), 0)
    var response = try transmit(outgoing.start(page, index: 9, number: 1, for: peer, 0))
    while case .chunk(1, let chunk) = response {
      count += 1
      if case (let page, 9)? = try incoming.add(chunk) { return (page, count) }
      response = try transmit(outgoing.chunk(at: incoming.nextOffset, number: 1, for: peer, 0))
    }
    guard case .page(1, let page, 9) = response else { throw WireError.invalid("response") }
    return (page, count)
  }

  private func page(valueBytes: Int) -> RowPage {
    RowPage(rows: [RowChange(key: [1], value: value(valueBytes))], isLast: true)
  }

  /// Returns bytes whose period is not that of the chunks.
  private func value(_ count: Int) -> [UInt8] {
    var random = SeededRandom(1)
    var bytes = random.bytes(1009)
    while bytes.count < count { bytes += bytes.prefix(count - bytes.count) }
    return bytes
  }

  /// The events of 400,000 trades take less than 80 MiB.
  @Test func `a row of 80 MiB is committed, merged, repaired and copied`() throws {
    let values = [[1], value(80 << 20), [3]]
    let keys = (0..<3).map { RowKey.start(0x50).bytes + [UInt8($0)] }
    var options = StateStoreOptions()
    options.mergeWidth = 3
    let stores = try ["damaged", "intact"].map { name in
      let store = try StateStore.open(path: folder.file(name), options: options)
      let buffer = StoreBuffer(store, writtenUpTo: 0)
      buffer.segmentVersion = 1
      for index in keys.indices {
        var rows = RowBatch()
        rows.put(keys[index], values[index])
        try buffer.write(rows, upTo: UInt64(index + 1))
        try buffer.writeOut()
      }
      try store.maintainSegments()
      try #require(store.segments.entries.count == 1)
      return store
    }
    let file = stores[0].segments.entries[0].file.contents
    try LinuxDisk().open(file.path, writable: true).write([1, 2, 3], at: file.bytes / 2)
    #expect(throws: (any Error).self) { _ = try stores[0].row(keys[1]) }

    let repair = try #require(try stores[0].repair(file.name))
    while case let step = try repair.step(), step != .finish {
      guard case .fetch(let request) = step else { continue }
      try repair.supply(try transfer(stores[1].page(of: request)).page)
    }
    try repair.finish()
    #expect(repair.rowsFetched == 1 && stores[0].damage == nil)
    try stores[0].checkpoint(to: folder.file("copy"))
    let checksums = try StateStore.withReadOnly(path: folder.file("copy")) { rows in
      try keys.map { CRC32C.of(try rows.row($0) ?? []) }
    }
    #expect(checksums == values.map { CRC32C.of($0) })
  }

  /// The message has 44 bytes besides the value, of which 29 are divided into chunks.
  @Test(
    arguments: [((4 << 20) - 44, 0), ((4 << 20) - 43, 4), ((4 << 20) - 29, 4), ((4 << 20) - 28, 5)]
      as [(Int, Int)])
  func `only a page that exceeds a message is sent in chunks`(valueBytes: Int, chunks: Int) throws {
    let received = try transfer(page(valueBytes: valueBytes))
    #expect(received.chunks == chunks)
    #expect(received.page.rows.map { CRC32C.of($0.value ?? []) } == [CRC32C.of(value(valueBytes))])
  }

  @Test func `a request for an unknown or expired chunk is rejected`() {
    var outgoing = OutgoingPages()
    func isRejected(_ offset: UInt64, number: UInt64, from peer: NodeID) -> Bool {
      outgoing.chunk(at: offset, number: number, for: peer, 0) == .refused(number: number)
    }
    for number in [1, 2] as [UInt64] {
      _ = outgoing.start(page(valueBytes: 5 << 20), index: 9, number: number, for: peer, 0)
    }
    #expect(isRejected(0, number: 1, from: peer))
    #expect(isRejected(0, number: 2, from: NodeID(3)))
    #expect(isRejected(.max, number: 2, from: peer))
    outgoing.expire(OutgoingPages.idleTimeout)
    #expect(!isRejected(0, number: 2, from: peer))
    outgoing.expire(OutgoingPages.idleTimeout + 1)
    #expect(isRejected(0, number: 2, from: peer))
  }

  @Test(arguments: [
    RepairMessage.Chunk(offset: .max, isLast: false, bytes: [1]),
    RepairMessage.Chunk(offset: 0, isLast: false, bytes: []),
    RepairMessage.Chunk(offset: 0, isLast: true, bytes: [3, 0, 0, 0, 0, 0, 0, 0, 1]),
  ])
  func `a chunk that does not continue a page is rejected`(chunk: RepairMessage.Chunk) {
    var incoming = IncomingPage()
    #expect(throws: WireError.self) { try incoming.add(chunk) }
  }

  @Test func `the second kind of request, which release 0.6 sends, is accepted`() throws {
    let request = RepairMessage.request(number: 1, RowRequest(from: [1], upTo: [2]), atLeast: 0)
    var writer = ByteWriter()
    request.encode(into: &writer)
    var reader = ByteReader([4] + writer.bytes.dropFirst())
    #expect(try RepairMessage(decoding: &reader) == request)
  }
}
