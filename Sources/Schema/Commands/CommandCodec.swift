// CommandCodec: the binary encoding of requests in log entries.
//
// A frame holds kind u16, version u16, remaining length u32, header and body. Kinds and layouts are
// replicated: never renumber a kind, and give a changed layout a new version.
// Invariants: decode(encode(x)) == x for every request whose strings are within `Limit`. Decoding
// never traps or reads past the frame.
// Not here: kind numbers (Command), field validation (Exchange), log entries (Replica).

import Wire

typealias Limit = CommandCodec.Limit

/// Encodes and decodes requests.
public enum CommandCodec {
  /// Maximum field lengths in bytes. Callers must enforce them: the encoder does not check, and a
  /// longer field cannot be decoded.
  public enum Limit {
    /// Account names and cluster ids.
    public static let name = 64
    /// Stored account names. The engine extends a generated name until it is unique, at most to one byte more than
    /// any name that a command can carry.
    static let storedName = name + 1
    /// API keys.
    public static let apiKey = 64
    /// Encrypted secrets.
    public static let sealedSecret = 256
    /// Public keys. A 4096-bit RSA key with the usual exponent needs 550 bytes.
    public static let publicKey = 560
    /// API key labels.
    public static let label = 64
    /// Ids of deposits and withdrawals.
    public static let evidence = 64
    /// Symbol names.
    public static let symbol = 20
    /// Asset names.
    public static let asset = 20
    /// The hash of the genesis file.
    public static let hash = 32
    /// Withdrawal addresses, tags, transaction ids and notes.
    public static let address = 128
    /// Network names.
    public static let network = 20
  }

  /// The maximum size of a header and body, except for batches, user and funds commands, and commands with a proof.
  public static let frameBytesMax = 1024
  /// The maximum size of a batch. The largest valid one needs 4,571 bytes.
  private static let batchBytesMax = 5 << 10
  /// The maximum size of the other commands, large enough for a full `Reseal` or `JobPart`.
  private static let largeBytesMax = 48 << 10

  private static func check(_ length: Int, of kind: CommandKind) throws(WireError) {
    let limit =
      switch kind {
      case .batchOrders: batchBytesMax
      case .users, .funds, .proven: largeBytesMax
      default: frameBytesMax
      }
    guard length <= limit else { throw .tooLong(length: length, limit: limit) }
  }

  /// Appends one framed request.
  public static func encode(_ request: Request, into writer: inout ByteWriter) {
    let lengthOffset = writer.count + 4
    if case .placeOrder(let order) = request.command {
      encodeHead(request.header, .placeOrder, CommandKind.placeOrder.newestVersion, into: &writer)
      encode(order, into: &writer)
    } else {
      let (kind, body) = request.command.parts
      encodeHead(request.header, kind, version(of: request.command, body, kind), into: &writer)
      encodeBody(request.command, body, into: &writer)
    }
    writer.patch32(at: lengthOffset, UInt32(writer.count - lengthOffset - 4))
  }

  /// Appends the start of a frame, with a length of zero.
  private static func encodeHead(
    _ header: CommandHeader, _ kind: CommandKind, _ layout: UInt16, into writer: inout ByteWriter
  ) {
    writer.pack(atMost: 64) {
      $0.u16(kind.rawValue)
      $0.u16(layout)
      $0.u32(0)
      let id = header.requestID.words
      $0.u64(id.0)
      $0.u64(id.1)
      $0.u64(id.2)
      $0.u64(id.3)
      $0.u64(header.key.value)
      $0.i64(header.timestamp)
      $0.i64(header.deadline)
    }
  }

  /// Reads one framed request and advances the reader.
  public static func decode(_ reader: inout ByteReader) throws(WireError) -> Request {
    guard let kind = CommandKind(rawValue: try reader.u16()) else { throw .invalid("command kind") }
    let layout = try reader.u16()
    guard layout >= 1, layout <= kind.newestVersion else {
      throw .invalid("command version")
    }
    let length = Int(try reader.u32())
    try check(length, of: kind)
    guard length <= reader.left else { throw .truncated(needed: length, left: reader.left) }
    let end = reader.offset + length
    let header = CommandHeader(
      requestID: RequestID(try reader.u64(), try reader.u64(), try reader.u64(), try reader.u64()),
      key: KeyID(try reader.u64()), timestamp: try reader.i64(), deadline: try reader.i64())
    let command = try Command.decode(kind, version: layout, &reader)
    guard reader.offset == end else { throw .invalid("command length") }
    return Request(header: header, command: command)
  }

  /// Reads one framed request into `batch` and advances the reader.
  static func decode(
    _ reader: inout RawReader, into batch: inout RequestBatch
  ) throws(WireError) {
    let frame = try reader.take(8)
    guard let kind = CommandKind(rawValue: frame.big(UInt16.self, 0)) else {
      throw .invalid("command kind")
    }
    let layout = frame.big(UInt16.self, 2)
    guard layout >= 1, layout <= kind.newestVersion else { throw .invalid("command version") }
    let length = Int(frame.big(UInt32.self, 4))
    try check(length, of: kind)
    // A local reader lets the compiler keep its state in registers.
    var body = RawReader(
      UnsafeRawBufferPointer(start: try reader.take(length), count: length))
    let start = try body.take(56)
    let header = CommandHeader(
      requestID: RequestID(
        start.big(UInt64.self, 0), start.big(UInt64.self, 8), start.big(UInt64.self, 16),
        start.big(UInt64.self, 24)),
      key: KeyID(start.big(UInt64.self, 32)), timestamp: start.big(Int64.self, 40),
      deadline: start.big(Int64.self, 48))
    switch kind {
    case .placeOrder:
      batch.begin(header, .place)
      batch.append(try placeOrder(&body, version: layout))
    case .cancelOrder:
      batch.begin(header, .cancel)
      batch.append(try cancelOrder(&body))
    default:
      batch.begin(header, .other)
      var rest = ByteReader(try body.raw(body.left))
      batch.append(try Command.decode(kind, version: layout, &rest))
      guard rest.left == 0 else { throw .invalid("command length") }
    }
    guard body.left == 0 else { throw .invalid("command length") }
  }

  /// Returns whether the request survives encoding and decoding unchanged. A request that fails
  /// this check must never enter the log, because no replica could apply it.
  public static func roundTrips(_ request: Request) -> Bool {
    var writer = ByteWriter(capacity: 256)
    encode(request, into: &writer)
    var reader = ByteReader(writer.bytes)
    guard let decoded = try? decode(&reader) else { return false }
    return decoded == request && reader.left == 0
  }

  /// Encodes a command nested in another value.
  package static func encode(inner command: Command, into writer: inout ByteWriter) {
    let (kind, body) = command.parts
    writer.u16(kind.rawValue)
    writer.u16(version(of: command, body, kind))
    encodeBody(command, body, into: &writer)
  }

  /// Decodes a command nested in another value.
  package static func inner(_ r: inout ByteReader) throws(WireError) -> Command {
    // Allow only one level of nesting, to bound recursion. `setBehaviour` cannot be nested, because
    // nodes do not look inside other commands when they check for a behaviour version change.
    guard let kind = CommandKind(rawValue: try r.u16()), kind != .proven, kind != .setBehaviour
    else {
      throw .invalid("command kind")
    }
    let layout = try r.u16()
    guard layout >= 1, layout <= kind.newestVersion else { throw .invalid("command version") }
    return try Command.decode(kind, version: layout, &r)
  }

  /// Returns the layout version in which a command is written.
  private static func version(of command: Command, _ body: Command.Body, _ kind: CommandKind)
    -> UInt16
  {
    if case .admin(let command) = body { return command.layoutVersion }
    if case .setCountdown(let set) = command, set.session == 0 { return 1 }
    return kind.newestVersion
  }

  private static func encodeBody(
    _ command: Command, _ body: Command.Body, into writer: inout ByteWriter
  ) {
    switch body {
    case .order: encodeOrder(command, into: &writer)
    case .admin(let command): command.encode(into: &writer)
    case .users(let command): writer.write(command)
    case .funds(let command): writer.write(command)
    case .proven(let proven): writer.write(proven)
    }
  }
}

// As a field of another record, a command has its kind, version and body, but no header.
extension Command: BinaryCodable {
  func encode(into w: inout ByteWriter) { CommandCodec.encode(inner: self, into: &w) }
  static func decode(_ r: inout ByteReader) throws(WireError) -> Self { try CommandCodec.inner(&r) }
}
