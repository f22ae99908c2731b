// The FIX targets of ParserFuzz, and the client through which they and the FIX tests drive a session.
//
// Not here: seeds (ParserSeeds), tests of single rules (FIX/).

import Market
import Schema
import Support
import Wire

@testable import FIX
@testable import Gateway

/// Drives a `FIXSession` in tests: sends it messages as a client would, and answers its reads and
/// writes in place of a node. Messages use `|` as the field separator.
final class FIXClient {
  static let apiKey = String(repeating: "E", count: 64)
  private static let key = SigningKey()
  /// The terms of the API key.
  static let keyTerms = KeyTerms(
    kind: .ed25519, publicKey: (try? PublicKey(text: Array(key.pem.utf8)).der) ?? [])

  let session: FIXSession
  private(set) var ending: FIXSession.Ending?
  /// The sum of the session's subscription changes.
  private(set) var subscriptions = 0
  /// The actions that `perform` left without a response.
  var held: [(number: UInt64, action: Action)] = []
  var sent = 0
  private var received = 0
  private let perform: (Action) throws -> Response?

  init(
    _ port: FIXSession.Port, at time: Int64, secrets: SecretBox, catalog: @escaping () -> Catalog,
    perform: @escaping (Action) throws -> Response?
  ) {
    self.perform = perform
    session = FIXSession(
      port, from: ClientAddress("192.0.2.1"),
      gateway: FIXGateway(limits: FIXLimits(), secrets: secrets, limiter: RateLimiter()),
      clock: FIXSession.Clock(time: time, uptime: 0), catalog: catalog)
  }

  /// Adds BeginString, BodyLength and CheckSum.
  static func frame(_ body: some Collection<UInt8>) -> [UInt8] {
    let text = Array("8=FIX.4.4|9=\(body.count)|".utf8) + body
    let bytes = text.map { $0 == UInt8(ascii: "|") ? 1 : $0 }
    return bytes + "10=\(String(1000 + Int(bytes.reduce(0, &+))).dropFirst())\u{1}".utf8
  }

  /// The session's time as a FIX timestamp.
  var now: String {
    let line = FIXWriter.lines { $0.time(.sendingTime, session.clock.time) }
    return line.dropFirst(3).dropLast().string
  }

  /// The fields of a Logon that is the first message.
  var logonFields: String { Self.logonFields(signing: "A|ME|SPOT|1|\(now)") }

  static func logonFields(signing text: String) -> String {
    let signature = Base64.encode(key.sign(text.replacing("|", with: "\u{1}")))
    return "98=0|108=5|141=Y|25035=2|95=\(signature.count)|96=\(signature)|553=\(apiKey)"
  }

  /// Returns the next message for a type and its fields, written as `D|11=a`.
  func message(_ line: some Collection<UInt8>) -> [UInt8] {
    sent += 1
    let type = line.prefix { $0 != UInt8(ascii: "|") }
    var body = Array("35=".utf8) + type
    body += "|49=ME|56=SPOT|34=\(sent)|52=\(now)".utf8
    body += line.dropFirst(type.count)
    return Self.frame(body + "|".utf8)
  }

  /// Sends a message and returns the session's output.
  @discardableResult func send(_ line: String) throws -> [FIXMessage] {
    try send(bytes: message(line.utf8))
  }

  func send(bytes: [UInt8]) throws -> [FIXMessage] {
    bytes.withUnsafeBytes { session.receive($0) }
    return try advance()
  }

  /// Lets time pass, second by second, and returns the session's output.
  func wait(seconds: Int) throws -> [FIXMessage] {
    try (0..<seconds).flatMap { _ in
      session.clock.time += 1_000_000
      session.clock.uptime += 1_000_000
      session.tick()
      return try advance()
    }
  }

  /// Carries out the session's effects and returns its output, which must be well-formed.
  func advance() throws -> [FIXMessage] {
    session.advance()
    while !session.effects.isEmpty {
      switch session.effects.removeFirst() {
      case .run(let action, let number, _): try run(action, number)
      case .follow(_, let change), .watch(_, let change): subscriptions += change
      case .close(let ending): self.ending = ending
      case .loggedOn, .rejected: break
      }
      session.advance()
    }
    var chunks: [[UInt8]] = []
    session.output.drain { chunks.append(Array($0)) }
    return try chunks.flatMap(read)
  }

  private func run(_ action: Action, _ number: UInt64) throws {
    switch action {
    case .barrier: session.retryLogon()
    case .respond(let response): session.respond(number, response)
    case .offload(.signature, let then, _): try run(then(), number)
    default:
      guard let response = try perform(action) else { return held.append((number, action)) }
      session.respond(number, response)
    }
  }

  private func read(_ chunk: [UInt8]) throws -> [FIXMessage] {
    var reader = FIXReader(bytesMax: .max)
    chunk.withUnsafeBytes { reader.append($0) }
    var messages: [FIXMessage] = []
    while let message = try reader.next() {
      received += 1
      try ParserFuzz.require(message.error == nil, "a malformed field in \(message.text)")
      try ParserFuzz.require(message[34] == "\(received)", "a gap before \(message.text)")
      messages.append(message)
    }
    try ParserFuzz.require(reader.isEmpty, "a chunk ends within a message")
    try ParserFuzz.require(chunk.count <= 4096 || messages.count == 1, "a chunk is too long")
    return messages
  }
}

extension FIXMessage {
  var text: String { bytes.map { $0 == 1 ? UInt8(ascii: "|") : $0 }[...].string }

  subscript(number: Int) -> String? { FIXTag(rawValue: number).flatMap { self[$0]?.string } }
}

extension ParserFuzz {
  /// FIX messages and framing errors do not depend on how the bytes are split.
  @Sendable static func fixFrames(_ input: [UInt8]) throws {
    guard let size = input.first.map({ Int($0 % 16) + 1 }) else { return }
    let bytes = Array(input.dropFirst())
    func read(size: Int) -> (bodies: [[UInt8]], error: FIXError?) {
      var (reader, bodies) = (FIXReader(), [[UInt8]]())
      for start in stride(from: 0, to: bytes.count, by: size) {
        bytes[start..<min(start + size, bytes.count)].withUnsafeBytes { reader.append($0) }
        do throws(FIXError) {
          while let message = try reader.next() { bodies.append(message.bytes) }
        } catch {
          return (bodies, error)
        }
      }
      return (bodies, nil)
    }
    try require(read(size: size) == read(size: bytes.count + 1), "other messages in pieces")
  }

  /// A session's output is well-formed and its commands survive encoding. Only a Logout ends it, and
  /// it then has no subscriptions. The first line extends the Logon; each further line is a message.
  @Sendable static func fixSession(_ input: [UInt8]) throws {
    guard let choice = input.first else { return }
    let client = FIXClient(
      choice % 2 == 0 ? .orders : .marketData, at: FuzzVenue.time, secrets: FuzzVenue.secrets,
      catalog: { FuzzVenue.catalog },
      perform: { action in
        guard case .write(let request, let render) = action else {
          var response = Response(body: [])
          response.index = 1
          return response
        }
        try check(request)
        if case .setCountdown = request.command { return render(.reply(.done, index: 1, stamp: 1)) }
        return render(.reply(.rejected(.insufficientBalance), index: 1, stamp: FuzzVenue.time))
      })
    var lines = input.dropFirst().split(separator: 10, omittingEmptySubsequences: false)
    lines[0].insert(contentsOf: "A|\(client.logonFields)".utf8, at: lines[0].startIndex)
    var output = try lines.flatMap { try client.send(bytes: client.message($0)) }
    try require(!output.isEmpty, "a Logon without an answer")
    try require((client.ending != nil) == (output.last?[35] == "5"), "an end without a Logout")
    client.session.disconnected()
    output += try client.advance()
    try require(output.count { $0[35] == "5" } == 1, "not exactly one Logout")
    try require(client.subscriptions == 0, "a subscription outlives its session")
  }
}
