// RateLimiter: per-address rate limits and bans, and per-account cancel budgets, in calendar-aligned windows.
//
// State is local to a node. Callers pass cluster time in microseconds.
// Invariants: at most `addressesMax` addresses are tracked, and the least recently seen are evicted
// first; every call is O(1).
// Not here: ORDERS limits, which are replicated (Engine).

import Schema
import Synchronization

/// Counts request weight and raw requests per address.
///
/// An address may have connections on several event loops, so all loops share one limiter. Each
/// call holds its lock for a single table lookup.
public final class RateLimiter: Sendable {
  /// A request's share of its account's cancel budget.
  public enum Cancels: Sendable {
    case single(Int)
    case mass

    /// The position of the counter, and the amount to add to an account's.
    fileprivate var share: (kind: Int, count: Int) {
      if case .single(let count) = self { (0, count) } else { (1, 1) }
    }
  }

  /// The single cancels, and the mass cancels, that an account may send per minute from limited addresses. They are
  /// counted separately, so that single cancels cannot crowd out a mass cancel.
  public static let cancelsPerMinute = 600
  /// The cancels of each kind per minute from a limited address that may fail a check, such as that of the signature.
  public static let failedChecksPerMinute = 100

  private struct Usage {
    var minute: Int64 = 0
    var weight = 0
    var rawWindow: Int64 = 0
    var raw = 0
    /// Requests rejected with 429 in this minute.
    var strikes = 0
    var bannedUntil: Int64 = 0
    var bans: Int64 = 0
    /// This minute's single and mass cancels. For an address, these are the checks that have failed or are in progress.
    var cancels = SIMD2<Int>.zero

    /// Resets the counters of windows that ended before `time`.
    mutating func advance(to time: Int64) {
      // A node that starts with a fast clock counts in the future until it hears the others.
      if time / RateLimiter.minute < minute - 1 { self = Usage() }
      if time / RateLimiter.minute > minute {
        (minute, weight, strikes) = (time / RateLimiter.minute, 0, 0)
        cancels = .zero
      }
      if time / RateLimiter.rawWindow > rawWindow {
        (rawWindow, raw) = (time / RateLimiter.rawWindow, 0)
      }
    }

    /// Returns whether the strike begins a ban.
    mutating func strike(at time: Int64, _ settings: GatewaySettings) -> Bool {
      strikes += 1
      guard strikes >= settings.strikesUntilBan else { return false }
      let longest = settings.longestBanMilliseconds
      if time > bannedUntil + longest * 1000 { bans = 0 }
      let length = min(settings.firstBanMilliseconds << min(bans, 20), longest)
      bannedUntil = time + length * 1000
      bans += 1
      strikes = 0
      return true
    }
  }

  private struct State {
    var settings: GatewaySettings
    // Active addresses move to `recent`. When it is full, it replaces `previous`.
    var recent: [String: Usage] = [:]
    var previous: [String: Usage] = [:]
    /// The last address that was found in `recent`. Requests and responses come in runs from one connection.
    var last: (address: String, index: [String: Usage].Index)?

    /// Returns the position of an address in `recent`.
    mutating func find(_ address: String) -> [String: Usage].Index? {
      if let last, last.address == address { return last.index }
      // After a miss, the caller inserts the address, which invalidates all positions.
      last = recent.index(forKey: address).map { (address, $0) }
      return last?.index
    }

    /// Returns the usage of an address that is not in `recent`, and makes space for it there.
    mutating func recall(_ address: String) -> Usage {
      let usage = previous.removeValue(forKey: address) ?? Usage()
      if recent.count >= max(1, settings.addressesMax / 2) { (previous, recent) = (recent, [:]) }
      return usage
    }
  }

  private static let minute: Int64 = 60_000_000
  private static let rawWindow: Int64 = 300_000_000
  private let state: Mutex<State>
  private let onBan: @Sendable (_ address: String, _ until: Int64) -> Void

  /// - Parameter onBan: called when a ban begins, with its end in cluster time. It must not use the limiter.
  public init(
    settings: GatewaySettings = GatewaySettings(),
    onBan: @escaping @Sendable (_ address: String, _ until: Int64) -> Void = { _, _ in }
  ) {
    state = Mutex(State(settings: settings))
    self.onBan = onBan
  }

  /// Applies new limits without resetting the counters.
  public func apply(_ settings: GatewaySettings) { state.withLock { $0.settings = settings } }

  /// How many addresses are tracked.
  public var trackedCount: Int { state.withLock { $0.recent.count + $0.previous.count } }

  /// Counts one request.
  ///
  /// - Throws: 418 for a banned address, 429 above the raw limit; both with Retry-After.
  public func admit(_ address: String, at time: Int64) throws(APIError) {
    let rejection = update(address, at: time) { usage, settings -> APIError? in
      if usage.bannedUntil > time { return Self.banned(usage, time) }
      usage.raw += 1
      guard usage.raw > settings.rawRequestsPer5Minutes else { return nil }
      if usage.strike(at: time, settings) { onBan(address, usage.bannedUntil) }
      return APIError(
        429, -1003, "Too many requests queued.",
        retryAfter: Self.seconds(Self.rawWindow - time % Self.rawWindow))
    }
    if let rejection { throw rejection }
  }

  /// Consumes `weight` if it fits this minute's limit; otherwise counts a strike towards a ban.
  ///
  /// - Throws: 429, or 418 once banned, with Retry-After.
  public func use(_ weight: Int, _ address: String, at time: Int64) throws(APIError) {
    let rejection = update(address, at: time) { usage, settings -> APIError? in
      guard usage.weight + weight > settings.weightPerMinute else {
        usage.weight += weight
        return nil
      }
      if usage.strike(at: time, settings) { onBan(address, usage.bannedUntil) }
      if usage.bannedUntil > time { return Self.banned(usage, time) }
      return APIError(
        429, -1003,
        "Too much request weight used; current limit is \(settings.weightPerMinute) request weight "
          + "per 1 MINUTE. Please use WebSocket Streams for live updates to avoid polling the API.",
        retryAfter: Self.seconds(Self.minute - time % Self.minute))
    }
    if let rejection { throw rejection }
  }

  /// Calls `admit` and `use`, and returns their error, if any.
  public func rejection(_ weight: Int, _ address: String, at time: Int64) -> APIError? {
    do {
      try admit(address, at: time)
      try use(weight, address, at: time)
      return nil
    } catch {
      return error
    }
  }

  /// Counts a request and its weight if `admit` and `use` would accept it. Otherwise changes nothing.
  public func tryUse(_ weight: Int, _ address: String, at time: Int64) -> Bool {
    update(address, at: time) { usage, settings in
      guard usage.bannedUntil <= time, usage.raw < settings.rawRequestsPer5Minutes,
        usage.weight + weight <= settings.weightPerMinute
      else { return false }
      usage.raw += 1
      usage.weight += weight
      return true
    }
  }

  public func isBanned(_ address: String, at time: Int64) -> Bool {
    update(address, at: time) { usage, _ in usage.bannedUntil > time }
  }

  /// Returns whether a cancel from a limited address may be checked. The check counts as failed until `passCheck`.
  public func beginCheck(_ cancels: Cancels, _ address: String, at time: Int64) -> Bool {
    update(address, at: time) { usage, _ in
      guard usage.cancels[cancels.share.kind] < Self.failedChecksPerMinute else { return false }
      usage.cancels[cancels.share.kind] += 1
      return true
    }
  }

  public func passCheck(_ cancels: Cancels, _ address: String, at time: Int64) {
    update(address, at: time) { usage, _ in
      usage.cancels[cancels.share.kind] = max(0, usage.cancels[cancels.share.kind] - 1)
    }
  }

  /// Returns whether the account's budget covers the cancels, and takes them from it if `spending`.
  public func affords(_ cancels: Cancels, _ account: AccountID, spending: Bool, at time: Int64)
    -> Bool
  {
    update("account \(account.value)", at: time) { usage, _ in
      let (kind, count) = cancels.share
      guard usage.cancels[kind] + count <= Self.cancelsPerMinute else { return false }
      if spending { usage.cancels[kind] += count }
      return true
    }
  }

  /// Adds weight regardless of the limit, and returns the total used in this minute.
  public func charge(_ weight: Int, _ address: String, at time: Int64) -> Int {
    update(address, at: time) { usage, _ in
      usage.weight += weight
      return usage.weight
    }
  }

  /// Calls `body` with the usage of `address` in the windows that contain `time`.
  private func update<Result: Sendable>(
    _ address: String, at time: Int64, _ body: (inout Usage, GatewaySettings) -> Result
  ) -> Result {
    state.withLock { state in
      let index = state.find(address)
      var usage = index.map { state.recent.values[$0] } ?? state.recall(address)
      usage.advance(to: time)
      let result = body(&usage, state.settings)
      if let index { state.recent.values[index] = usage } else { state.recent[address] = usage }
      return result
    }
  }

  private static func banned(_ usage: Usage, _ time: Int64) -> APIError {
    APIError(
      418, -1003,
      "Way too much request weight used; IP banned until \(usage.bannedUntil / 1000). Please use "
        + "WebSocket Streams for live updates to avoid bans.",
      retryAfter: seconds(usage.bannedUntil - time))
  }

  private static func seconds(_ microseconds: Int64) -> Int64 {
    max(1, (microseconds + 999_999) / 1_000_000)
  }
}
