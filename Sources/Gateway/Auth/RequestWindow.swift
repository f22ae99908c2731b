// RequestWindow: the period in which a signed request is valid, from `timestamp` and `recvWindow`.
// This provides replay protection: a captured request cannot be executed after its window ends.
//
// Not here: the final deadline check, which `apply` makes on every replica just before execution.

/// The interval in which a signed request is valid.
public struct RequestWindow: Equatable, Sendable {
  /// The time at which the client signed the request, in microseconds.
  public var timestamp: Int64
  /// The time at which the request expires (`timestamp` plus `recvWindow`), in microseconds.
  public var deadline: Int64

  /// The earliest time that a query can cover: 2017-01-01, in microseconds. No market data is
  /// older.
  static let earliest: Int64 = 1_483_228_800_000_000
  private static let defaultWindow: Int64 = 5_000_000
  /// The minimum time for which replicas retain a request's outcome after its deadline.
  private static let outcomeRetention: Int64 = 55_000_000
  private static let longestWindow: Int64 = 60_000_000

  /// Reads `timestamp` and `recvWindow` (milliseconds, up to three decimals).
  ///
  /// - Throws: -1102 without a timestamp, -1100, -1105, -1111, -1131 for malformed ones.
  package init(_ parameters: Parameters) throws(APIError) {
    guard let sent = try parameters.integer(.timestamp) else { throw .missing("timestamp") }
    timestamp = Self.microseconds(sent)
    let window = try parameters.decimal(.receiveWindow, scale: 3) ?? Self.defaultWindow
    guard window <= Self.longestWindow else { throw .receiveWindowTooLong }
    let (end, overflow) = timestamp.addingReportingOverflow(window)
    guard !overflow else { throw .invalid("timestamp") }
    deadline = end
  }

  /// Creates a window starting now, for browser requests, which have no timestamp.
  package init(from now: Int64) {
    timestamp = now
    deadline = now + Self.defaultWindow
  }

  /// Rejects a request that is dated in the future or has expired.
  ///
  /// - Throws: -1021.
  package func check(at now: Int64) throws(APIError) {
    guard timestamp < now + 1_000_000 else { throw .timestampAhead }
    guard now <= deadline else { throw .outsideWindow }
  }

  /// Rejects a write that is dated in the future, or so old that its outcome is no longer retained.
  ///
  /// Other expired writes go to the replicas. A retry of an executed request then gets the original
  /// response, and `apply` rejects the rest with -1021. Rejecting them here could report an
  /// executed request as failed.
  ///
  /// - Throws: -1021.
  package func checkWrite(at now: Int64) throws(APIError) {
    guard timestamp < now + 1_000_000 else { throw .timestampAhead }
    guard now <= deadline + Self.outcomeRetention else { throw .outsideWindow }
  }

  /// Converts a client's timestamp to microseconds. It is read as milliseconds unless that would
  /// put it after the year 5138.
  package static func microseconds(_ sent: Int64) -> Int64 {
    sent >= 100_000_000_000_000 ? sent : sent * 1000
  }
}

extension APIError {
  static let timestampAhead = APIError(
    400, -1021, "Timestamp for this request was 1000ms ahead of the server's time."
  ).because(.clock)
  static let outsideWindow = APIError(
    400, -1021, "Timestamp for this request is outside of the recvWindow.")
  static let receiveWindowTooLong = APIError(400, -1131, "recvWindow must be less than 60000.")
}
