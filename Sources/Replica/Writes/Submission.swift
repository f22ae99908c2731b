// Submission: a local client's write, encoded for the log.
//
// The client's thread encodes and validates the write, so the core thread handles only plain values and bytes.
// Invariant: the bytes of a valid submission decode to exactly its request.
// Not here: admission (Coordinator+Writes).

import Schema
import Wire

/// A write from a local client. It gets exactly one `Completion` with the same ticket.
public struct Submission: Sendable {
  public let ticket: UInt64
  public let header: CommandHeader
  /// The command's class if a customer sent it.
  public let kind: WriteClass
  /// See `Request.mayBeRetry`.
  public let mayBeRetry: Bool
  /// See `Request.isLookup`.
  let isLookup: Bool
  /// Whether `apply` can decode the request. Otherwise it would halt on every node.
  let isValid: Bool
  let weight: Int
  /// The behaviour version that the command needs.
  let behaviour: UInt32
  /// The behaviour version that the command sets, if any.
  let raisesTo: UInt32?
  /// The request as encoded in the log. The submissions of one `SubmissionBuffer.take` share their memory.
  fileprivate(set) var bytes: ArraySlice<UInt8> = []

  /// Encodes a single write.
  public init(ticket: UInt64, request: Request) {
    var buffer = SubmissionBuffer()
    buffer.append(request, ticket: ticket)
    self = buffer.take()[0]
  }

  fileprivate init(ticket: UInt64, _ request: borrowing Request, isValid: Bool) {
    (self.ticket, self.isValid, header) = (ticket, isValid, request.header)
    (mayBeRetry, isLookup) = (request.mayBeRetry, request.isLookup)
    let command = request.command
    (kind, weight, behaviour) = (WriteClass(command), command.weight, command.behaviour)
    raisesTo = if case .setBehaviour(let set) = command { set.version } else { nil }
  }
}

/// Encodes writes into one buffer.
public struct SubmissionBuffer: ~Copyable {
  private var submissions: [Submission] = []
  /// The end of each submission in `writer`.
  private var ends: [Int] = []
  private var writer = ByteWriter(capacity: 256)
  private var decoded = RequestBatch()

  public init() {}

  public var isEmpty: Bool { submissions.isEmpty }

  /// Adds a write. Decoding it again catches anything that the gateway's field limits miss.
  public mutating func append(_ request: Request, ticket: UInt64) {
    let start = writer.count
    CommandCodec.encode(request, into: &writer)
    // A single order or cancel has no field that the encoder could shorten.
    let isValid =
      decoded.replace(withOnly: writer.bytes[start...])
      && (decoded.isPlain || decoded[0] == request)
    submissions.append(Submission(ticket: ticket, request, isValid: isValid))
    ends.append(writer.count)
  }

  /// Removes and returns all writes.
  public mutating func take() -> [Submission] {
    var taken: [Submission] = []
    // The next batch probably has the same size.
    taken.reserveCapacity(submissions.count)
    swap(&taken, &submissions)
    let bytes = exchange(&writer, with: ByteWriter(capacity: writer.count)).bytes
    var start = 0
    for (position, end) in ends.enumerated() {
      taken[position].bytes = bytes[start..<end]
      start = end
    }
    ends.removeAll(keepingCapacity: true)
    return taken
  }
}

extension RequestBatch {
  /// Decodes a request as `apply` would. Returns `false` unless the bytes are exactly one valid request.
  mutating func replace(withOnly bytes: ArraySlice<UInt8>) -> Bool {
    removeAll()
    return bytes.withUnsafeBytes { all in
      var reader = RawReader(all)
      return (try? decode(&reader)) != nil && reader.left == 0
    }
  }
}
