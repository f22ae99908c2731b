// CoreInboxTests: the core thread's queue shares its event loop with the peers' sockets.

import NIOCore
import NIOPosix
import Replica
import Schema
import Synchronization
import Testing

@testable import exnode

@Suite struct CoreInboxTests {
  private final class Reader: ChannelInboundHandler, Sendable {
    typealias InboundIn = ByteBuffer
    let hasRead = Atomic(false)

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
      hasRead.store(true, ordering: .relaxed)
    }
  }

  @Test func `each write of a batch counts towards the capacity`() {
    let header = CommandHeader(
      requestID: RequestID(0, 0, 1, 1), key: .admin, timestamp: 0, deadline: .max)
    let request = Request(header: header, command: .addAsset(AddAsset(name: "ABC", scale: 2)))
    let batch = CoreEvent.submit((1...3).map { Submission(ticket: $0, request: request) })
    let inbox = CoreInbox(capacity: 5)
    #expect(inbox.offer(contentsOf: [batch, batch, batch]) == 2 && inbox.count == 6)
    #expect(!inbox.offer(.resume))
    var events: [CoreEvent] = []
    inbox.take(into: &events)
    #expect(events.count == 2 && inbox.offer(batch))
  }

  @Test func `a receiver that always has work lets the loop read its sockets`() async throws {
    let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    let (loop, reader, inbox) = (group.next(), Reader(), CoreInbox(capacity: 8))
    let server = try await ServerBootstrap(group: loop)
      .childChannelInitializer { $0.pipeline.addHandler(reader) }
      .bind(host: "127.0.0.1", port: 0).get()
    let done = loop.makePromise(of: Bool.self)
    let deadline = NIODeadline.now() + .seconds(60)
    inbox.open(on: loop) {
      var events: [CoreEvent] = []
      inbox.take(into: &events)
      let hasRead = reader.hasRead.load(ordering: .relaxed)
      if hasRead || .now() > deadline { done.succeed(hasRead) } else { inbox.post(.resume) }
    }
    let client = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
      .connect(to: try #require(server.localAddress)).get()
    try await client.writeAndFlush(ByteBuffer(bytes: [1]))
    #expect(try await done.futureResult.get())
    inbox.close()
    try await client.close()
    try await group.shutdownGracefully()
  }
}
