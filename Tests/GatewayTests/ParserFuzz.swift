// ParserFuzz: a fuzz target for each parser of untrusted input, with the properties it must
// satisfy.
//
// ParserFuzzTests runs the targets on mutated seeds, and scripts/fuzz.sh runs them under libFuzzer.
// The first byte selects the parser.
// Invariant: runs are deterministic. A trap ends the process and also counts as a finding.
// Not here: commands and the engine (Tests/Fuzz/EngineFuzz.swift).

import Market
import Replica
import Schema
import Support
import Wire

@testable import BinanceAPI
@testable import Gateway

/// A violated property.
struct FuzzFinding: Error {
  let reason: String
  init(_ reason: String) { self.reason = reason }
}

enum ParserFuzz {
  typealias Reader = @Sendable (_ input: [UInt8]) throws -> Void

  static let readers: [Reader] = [
    query, signature, json, restRequest, socketRequest, streamRequest, frames, proxyHeader,
    peerMessage, fixFrames, fixSession, providerResponse, passkey,
  ]

  /// Runs the parser that the first byte selects. Throws if a property is violated.
  static func run(_ input: [UInt8]) throws {
    guard let first = input.first else { return }
    try readers[Int(first) % readers.count](Array(input.dropFirst()))
  }

  // MARK: Passkeys

  /// A CBOR value has no more items than bytes, and no prefix of it is a value. An accepted key can be used.
  @Sendable static func passkey(_ input: [UInt8]) throws {
    func items(_ value: CBOR) -> Int {
      switch value {
      case .array(let all): all.reduce(1) { $0 + items($1) }
      case .map(let pairs): pairs.reduce(1) { $0 + items($1.key) + items($1.value) }
      case .integer, .bytes, .text, .simple: 1
      }
    }
    if let value = try? CBOR(input) {
      try require(items(value) <= input.count, "more items than bytes")
      try require((try? CBOR(Array(input.dropLast()))) == nil, "a truncated value decodes")
    }
    for data in [try? AuthenticatorData(input), try? AuthenticatorData(attestation: input)] {
      guard let credential = data?.credential else { continue }
      try require(ParsedKey(credential.key)?.verifies([], over: input) == false, "an unusable key")
    }
  }

  // MARK: HTTP

  /// A query and a body, separated by a line break, parse as in the reference, or fail with the same error.
  @Sendable static func query(_ input: [UInt8]) throws {
    let forms = input.split(separator: 10, maxSplits: 1, omittingEmptySubsequences: false)
    let (query, body) = (Array(forms[0]), Array(forms.dropFirst().joined()))
    let reference = Result { () throws(APIError) in
      try ReferenceForm(query: query, body: body).pairs
    }
    let parsed = Result { () throws(APIError) in
      try Parameters(query: query, body: body).sortedPairs
    }
    try require(
      parsed == reference.map(sorted), "other parameters or another error than the reference")
  }

  private static func sorted(_ pairs: [(name: [UInt8], value: [UInt8])]) -> [[[UInt8]]] {
    pairs.sorted { $0.name.lexicographicallyPrecedes($1.name) }.map { [$0.name, $0.value] }
  }

  /// A signature covers every byte except its own parameter. A public key survives re-encoding.
  @Sendable static func signature(_ input: [UInt8]) throws {
    let signed = SignedBytes(query: input, body: [])
    var pairs = input.split(separator: UInt8(ascii: "&"), omittingEmptySubsequences: false)
    let pair = pairs.firstIndex { $0.starts(with: "signature=".utf8) }.map { pairs.remove(at: $0) }
    try require(signed.signature == pair?.dropFirst("signature=".utf8.count), "another signature")
    try require(signed.text.elementsEqual(pairs.joined(separator: "&".utf8)), "other signed bytes")
    if let bytes = Base64.decode(input) {
      try require(Base64.decode(Base64.encode(bytes).utf8) == bytes, "other bytes in Base64")
    }
    if let key = try? PublicKey(text: input) {
      try require((try? PublicKey(text: Array(key.text.utf8))) == key, "another public key")
    }
  }

  /// A signed request yields a JSON response or a command that round-trips through the codec. The
  /// second byte selects the route.
  @Sendable static func restRequest(_ input: [UInt8]) throws {
    guard let choice = input.first else { return }
    let route = FuzzVenue.routes[Int(choice) % FuzzVenue.routes.count]
    var query = Array("timestamp=\(FuzzVenue.time / 1000)&".utf8) + input.dropFirst()
    let code = FuzzVenue.signer.sign(SignedBytes(query: query, body: []).text)
    query += Array("&signature=".utf8) + Hex.encode(code).utf8
    let limiter = RateLimiter()
    let action = FuzzVenue.rest.handle(
      HTTPRequest(method: route.method, path: route.path, query: query, apiKey: FuzzVenue.apiKey),
      catalog: FuzzVenue.catalog, secrets: FuzzVenue.secrets, time: FuzzVenue.time,
      limiter: limiter)
    try check(action)
  }

  private static func check(_ action: Action) throws {
    switch action {
    case .respond(let response): try check(response)
    case .write(let request, let render):
      try check(request)
      for outcome in [WriteOutcome.unknown, .expired, .overloaded, .noLeader] {
        try check(render(outcome))
      }
    case .offload(.signature, let then, _): try check(then())
    case .submit(let request, _): try check(request)
    case .readState(_, _, _, let failure), .offload(_, _, let failure): try check(failure)
    case .read, .barrier, .mail: break
    }
  }

  static func check(_ request: Request) throws {
    var writer = ByteWriter()
    CommandCodec.encode(request, into: &writer)
    var reader = ByteReader(writer.bytes)
    try require(try CommandCodec.decode(&reader) == request, "another command on other nodes")
  }

  private static func check(_ response: Response) throws {
    try require(
      (200..<500).contains(response.status) || response.status == 503, "status \(response.status)")
    _ = try JSONValue.parse(response.body)
  }

  // MARK: JSON

  /// Parsed JSON survives re-encoding.
  @Sendable static func json(_ input: [UInt8]) throws {
    guard let value = try? JSONValue.parse(input) else { return }
    var writer = JSONWriter()
    write(value, &writer)
    try require(try JSONValue.parse(writer.bytes) == value, "another value when written again")
  }

  private static func write(_ value: JSONValue, _ json: inout JSONWriter) {
    switch value {
    case .null: json.null()
    case .bool(let value): json.bool(value)
    case .number(let text): json.raw(Array(text.utf8))
    case .string(let text): json.string(text)
    case .array(let values): json.array { for value in values { write(value, &$0) } }
    case .object(let fields):
      json.object {
        for field in fields {
          $0.key(dynamic: field.name)
          write(field.value, &$0)
        }
      }
    }
  }

  /// A WebSocket API message gets exactly one JSON response, which carries its id.
  @Sendable static func socketRequest(_ input: [UInt8]) throws {
    // The frame reader has already validated text frames as UTF-8.
    guard String(validating: input, as: UTF8.self) != nil else { return }
    var session = try WebSocketAPISession(query: [], address: ClientAddress(""), at: 0)
    let request = WebSocketRequest(input)
    try compare(request, ReferenceWebSocketRequest(input))
    let number = session.begin(request)
    let limiter = RateLimiter()
    let action = FuzzVenue.socket.handle(
      request, of: session.sender, catalog: FuzzVenue.catalog, secrets: FuzzVenue.secrets,
      time: FuzzVenue.time, limiter: limiter)
    try check(action)
    var response = Response(body: Array("{}".utf8))
    if case .respond(let own) = action { response = own }
    let text =
      session.end(number, response, at: FuzzVenue.time, used: 1, weightMax: 6000)?.bytes ?? []
    try require(
      try JSONValue.parse(text)["id"] == JSONValue.parse(request.echoedID),
      "an answer with another id")
  }

  /// The parser agrees with the reference, also on which of several errors wins.
  private static func compare(_ request: WebSocketRequest, _ reference: ReferenceWebSocketRequest)
    throws
  {
    try require(request.parseError == reference.error, "another error than the reference")
    try require(
      request.echoedID == reference.id && request.method == reference.method, "another id or method"
    )
    try require(request.signedText() == reference.signedText, "another signed text")
    for name in ["apiKey", "signature", "symbol", "side", "timeUnit", "timestamp"]
      as [ParameterName]
    {
      try require(
        request.value(name).map(Array.init) == reference.value("\(name)"), "another \(name)")
    }
    let own = request.parameters(.millisecond, now: 0)
    let transport = ["apiKey", "returnRateLimits", "timeUnit"].map { Array($0.utf8) }
    try require(
      own.sortedPairs == sorted(reference.pairs.filter { !transport.contains($0.name) }),
      "other parameters")
  }

  /// Market stream messages get JSON responses, and a connection URL cannot exceed the stream
  /// limit.
  @Sendable static func streamRequest(_ input: [UInt8]) throws {
    if let session = try? StreamSession(path: "/stream", query: Array("streams=".utf8) + input) {
      try require(session.streams.count <= StreamSession.streamsMax, "too many streams")
    }
    guard String(validating: input, as: UTF8.self) != nil else { return }
    var session = try StreamSession(path: "/ws", query: [])
    for case .send(let text) in session.receive(input, time: 0) { _ = try JSONValue.parse(text) }
  }

  // MARK: OpenID Connect

  /// The input is a URL, a token, or the lines of a token's header, claims and signature and of a key set. No such
  /// token has a valid signature, and accepted claims name this issuer and nonce.
  @Sendable static func providerResponse(_ input: [UInt8]) throws {
    let text = String(decoding: input, as: UTF8.self)
    if let url = ProviderURL(text) {
      try require(ProviderURL(url.description) == url, "another URL when written again")
      try require(url.server.isSecure || url.isLoopback, "plain HTTP to another machine")
    }
    _ = try? IDToken(text)
    let lines = input.split(separator: 0x0A).map(Array.init)
    guard lines.count == 4, let issuer = ProviderURL(issuer: "https://id.example"),
      let token = try? IDToken(lines[..<3].map(Base64URL.encode).joined(separator: "."))
    else { return }
    let keys = Gateway.SigningKey.all(in: (try? JSONValue.parse(lines[3])) ?? .null)
    try require(!keys.contains { $0.hasSigned(token) }, "a forged signature")
    if let identity = try? token.identity(issuer: issuer, client: "c", nonce: "n", at: 0) {
      try require(!identity.subject.isEmpty && token.claims["nonce"] == .string("n"), "a bad token")
    }
  }

  // MARK: Frames

  /// Messages do not depend on how the bytes are split, and survive re-encoding.
  @Sendable static func frames(_ input: [UInt8]) throws {
    guard let size = input.first.map({ Int($0 % 16) + 1 }) else { return }
    let bytes = Array(input.dropFirst())
    let whole = messages(bytes, size: bytes.count + 1)
    try require(messages(bytes, size: size) == whole, "other messages in pieces of \(size)")
    for case .text(let text) in whole {
      let frame = Packer.bytes(ServerFrame.headBytesMax) {
        ServerFrame.writeHead(.text, text.count, to: &$0)
      }
      // Client frames must be masked. A zero mask leaves the payload unchanged.
      let masked = [frame[0], frame[1] | 0x80] + frame[2...] + [0, 0, 0, 0] + text
      try require(
        messages(masked, size: masked.count) == [.text(text)], "another text when sent again")
    }
  }

  private static func messages(_ bytes: [UInt8], size: Int) -> [FrameReader.Message] {
    var reader = FrameReader()
    var messages: [FrameReader.Message] = []
    for start in stride(from: 0, to: bytes.count, by: size) {
      bytes[start..<min(start + size, bytes.count)].withUnsafeBytes { reader.append($0) }
      while let message = reader.next() { messages.append(message) }
    }
    return messages
  }

  /// A header's length does not depend on how much has arrived or what follows it. A client address
  /// that it reports is valid.
  @Sendable static func proxyHeader(_ input: [UInt8]) throws {
    let header = ProxyHeader(input)
    if case .present(let length, _) = header {
      try require(length <= input.count, "a header that is not there")
      try require(ProxyHeader(Array(input[..<length])) == header, "a header that reads on")
      try require(ProxyHeader(Array(input[..<(length - 1)])) == .incomplete, "half a header")
    }
    let forwarded = String(decoding: input, as: UTF8.self)
    let sender = FuzzVenue.proxies.origin(
      on: .client, peer: ClientAddress("127.0.0.1"), announced: nil, forwarded: [forwarded]
    ).client
    try require(sender.ip != nil, "a sender without an address")
  }

  /// A peer message survives re-encoding.
  @Sendable static func peerMessage(_ input: [UInt8]) throws {
    func written(_ bytes: [UInt8]) throws -> [UInt8] {
      var reader = ByteReader(bytes)
      var writer = ByteWriter()
      PeerCodec.encode(try PeerCodec.decode(&reader), into: &writer)
      return writer.bytes
    }
    guard let first = try? written(input) else { return }
    try require(try written(first) == first, "another message when written again")
  }

  static func require(_ holds: Bool, _ reason: @autoclosure () -> String) throws {
    if !holds { throw FuzzFinding(reason()) }
  }
}

/// An exchange with one symbol and one account.
enum FuzzVenue {
  static let time: Int64 = 1_790_000_000_000_000
  static let apiKey = String(repeating: "K", count: 64)
  static let secret = Array("a secret".utf8)
  static let signer = HMACKey(secret: secret)
  static let secrets = SecretBox(clusterKey: Array("a cluster key of the tests".utf8))
  static let rest = RESTAPI()
  static let socket = WebSocketAPI()
  static let proxies = TrustedProxies("127.0.0.0/8") ?? TrustedProxies()
  static let routes = RouteTable.all.sorted { $0.method + $0.path < $1.method + $1.path }

  static let catalog: Catalog = {
    let assets = [("BTC", 8 as UInt8), ("USDT", 6)].enumerated().map {
      AssetInfo(id: AssetID(UInt32($0.offset + 1)), name: $0.element.0, scale: $0.element.1)
    }
    let filters = SymbolFilters(
      minPrice: 10_000, maxPrice: 1_000_000_000_000, tickSize: 10_000, minQuantity: 1000,
      maxQuantity: 900_000_000_000, stepSize: 1000, minNotional: 5_000_000)
    let symbol = SymbolInfo(
      id: SymbolID(1), name: "BTCUSDT", base: assets[0].id, quote: assets[1].id, status: .trading,
      filters: filters, makerRate: 100_000, takerRate: 150_000)
    let account = AccountInfo(
      id: AccountID(1001), name: "alice", permissions: [.trade], limits: .standard, createdAt: 1)
    let key = KeyInfo(
      id: KeyID(1), account: account.id, apiKey: apiKey, sealedSecret: secrets.seal(secret),
      permissions: [.trade], revoked: false, createdAt: 1)
    let sessionKey = KeyInfo(
      id: KeyID(2), account: account.id, apiKey: FIXClient.apiKey, sealedSecret: [],
      permissions: [.trade], revoked: false, createdAt: 1,
      terms: FIXClient.keyTerms)
    var catalog = Catalog()
    var settings = ExchangeSettings()
    settings.behaviour = Behaviour.newest
    let events: [Event] =
      assets.map { .assetAdded($0) }
      + [
        .settingsChanged(settings),
        .symbolChanged(symbol), .accountChanged(account), .keyChanged(key), .keyChanged(sessionKey),
      ]
    for event in events { _ = catalog.fold(event) }
    return catalog
  }()
}

extension Parameters {
  /// The name and value of each parameter, sorted by name.
  fileprivate var sortedPairs: [[[UInt8]]] {
    var pairs: [[[UInt8]]] = []
    table.forEachSorted { pairs.append([Array($0), Array($1)]) }
    return pairs
  }
}

extension WebSocketRequest {
  fileprivate var echoedID: [UInt8] { id.isEmpty ? Array("null".utf8) : Array(id) }
}
