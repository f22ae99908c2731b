// Fixtures: settings from text, temporary files and in-memory channels for the Node tests.

import Gateway
import Glibc
import NIOCore
import NIOEmbedded
import Support
import TestSupport
import Testing

@testable import exnode

func utf8(_ text: String) -> [UInt8] { Array(text.utf8) }

func string(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }

/// Parses the file `node.conf` as `exnode config check` does, so required settings may be absent.
func parseSources(_ text: String, flags: [SettingName: String] = [:]) throws -> SettingSources {
  var errors: [SettingError] = []
  let sources = SettingSources(
    file: "node.conf", try PlainText(utf8(text)), flags: flags, environment: [:], &errors)
  if let first = errors.first { throw first }
  return sources
}

func parseSettings(_ text: String) throws -> NodeSettings {
  try NodeSettings(try parseSources(text))
}

/// Returns the message of the error that `body` throws, or `nil` if it succeeds.
func errorMessage<Value>(_ body: () throws -> Value) -> String? {
  do {
    _ = try body()
    return nil
  } catch {
    return "\(error)"
  }
}

extension TemporaryDirectory {
  /// Creates a file and returns its path.
  @discardableResult
  func write(_ name: String, _ bytes: [UInt8], mode: mode_t = 0o600) throws -> String {
    let descriptor = creat(file(name), mode)
    try #require(descriptor >= 0)
    defer { close(descriptor) }
    try #require(fchmod(descriptor, mode) == 0)
    try #require(Glibc.write(descriptor, bytes, bytes.count) == bytes.count)
    return file(name)
  }
}

/// Runs `body` with an active in-memory channel whose peer has the address `ip`.
func withChannel(from ip: String = "192.0.2.1", _ body: (EmbeddedChannel) throws -> Void) throws {
  let channel = EmbeddedChannel()
  defer {
    // Let a TLS shutdown time out, because `finish` would wait for it forever.
    channel.close(promise: nil)
    channel.embeddedEventLoop.advanceTime(by: .seconds(5))
    _ = try? channel.finish(acceptAlreadyClosed: true)
  }
  try channel.connect(to: SocketAddress(ipAddress: ip, port: 4000)).wait()
  try body(channel)
}

extension EmbeddedChannel {
  /// Feeds bytes to the pipeline and runs the tasks that it schedules.
  func receive(_ bytes: [UInt8]) throws {
    // A socket never delivers an empty read, and TLS would take one for the end of the stream.
    if !bytes.isEmpty { try writeInbound(ByteBuffer(bytes: bytes)) }
    embeddedEventLoop.run()
  }

  func receive(_ text: String) throws { try receive(utf8(text)) }

  /// Returns and clears the bytes that the pipeline has sent.
  func sent() throws -> [UInt8] {
    embeddedEventLoop.run()
    var bytes: [UInt8] = []
    while let data = try readOutbound(as: IOData.self) {
      if case .byteBuffer(let buffer) = data { bytes += buffer.readableBytesView }
    }
    return bytes
  }

  /// Returns and clears the bytes that have passed through all handlers.
  func forwarded() throws -> [UInt8] {
    var bytes: [UInt8] = []
    while let buffer = try readInbound(as: ByteBuffer.self) { bytes += buffer.readableBytesView }
    return bytes
  }
}

extension HTTPResponse {
  var body: [UInt8] { content.bytes }

  func header(_ name: String) -> String? { headers.first { $0.0 == name }?.1 }
}
