// RateLimiter: per-address rate limits and bans, in calendar-aligned windows.
//
// State is local to a node. Callers pass cluster time in microseconds.
// Invariants: at most `addressesMax` addresses are tracked, and the least recently seen are evicted
// first; every call is O(1).
// Not here: ORDERS limits, which are replicated (Engine).

/// Counts request weight and raw requests per address.
public struct RateLimiter: Sendable {
  private struct Usage: Sendable {
    var minute: Int64 = 0
    var weight = 0
    var rawWindow: Int64 = 0
    var raw = 0
    /// Requests rejected with 429 in this minute.
    var strikes = 0
    var bannedUntil: Int64 = 0
    var bans: Int64 = 0
  }

  /// The configured limits.
  public var settings: GatewaySettings
  // Active addresses move to `recent`. When it is full, it replaces `previous`.
  private var recent: [String: Usage] = [:]
  private var previous: [String: Usage] = [:]

  private static let minute: Int64 = 60_000_000
  private static let rawWindow: Int64 = 300_000_000

  public init(settings: GatewaySettings = GatewaySettings()) { self.settings = settings }

  /// How many addresses are tracked.
  public var trackedCount: Int { recent.count + previous.count }

  /// Counts one request.
  ///
  /// - Throws: 418 for a banned address, 429 above the raw limit; both with Retry-After.
  public mutating func admit(_ address: String, at time: Int64) throws(APIError) {
    var usage = take(address, at: time)
    defer { recent[address] = usage }
    if usage.bannedUntil > time { throw Self.banned(usage, time) }
    usage.raw += 1
    guard usage.raw <= settings.rawRequestsPer5Minutes else {
      strike(&usage, at: time)
      throw APIError(
        429, -1003, "Too many requests queued.",
        retryAfter: Self.seconds(Self.rawWindow - time % Self.rawWindow))
    }
  }

  /// Consumes `weight` if it fits this minute's limit; otherwise counts a strike towards a ban.
  ///
  /// - Throws: 429, or 418 once banned, with Retry-After.
  public mutating func use(_ weight: Int, _ address: String, at time: Int64) throws(APIError) {
    var usage = take(address, at: time)
    defer { recent[address] = usage }
    guard usage.weight + weight > settings.weightPerMinute else {
      usage.weight += weight
      return
    }
    strike(&usage, at: time)
    if usage.bannedUntil > time { throw Self.banned(usage, time) }
    throw APIError(
      429, -1003,
      "Too much request weight used; current limit is \(settings.weightPerMinute) request weight "
        + "per 1 MINUTE. Please use WebSocket Streams for live updates to avoid polling the API.",
      retryAfter: Self.seconds(Self.minute - time % Self.minute))
  }

  /// Adds weight regardless of the limit, and returns the total used in this minute.
  public mutating func charge(_ weight: Int, _ address: String, at time: Int64) -> Int {
    var usage = take(address, at: time)
    usage.weight += weight
    recent[address] = usage
    return usage.weight
  }

  // MARK: Windows

  private mutating func take(_ address: String, at time: Int64) -> Usage {
    var usage: Usage
    if let known = recent[address] {
      usage = known
    } else {
      usage = previous.removeValue(forKey: address) ?? Usage()
      if recent.count >= max(1, settings.addressesMax / 2) {
        previous = recent
        recent = [:]
      }
    }
    if time / Self.minute > usage.minute {
      usage.minute = time / Self.minute
      usage.weight = 0
      usage.strikes = 0
    }
    if time / Self.rawWindow > usage.rawWindow {
      usage.rawWindow = time / Self.rawWindow
      usage.raw = 0
    }
    return usage
  }

  private func strike(_ usage: inout Usage, at time: Int64) {
    usage.strikes += 1
    guard usage.strikes >= settings.strikesUntilBan else { return }
    let longest = settings.longestBanMilliseconds
    if time > usage.bannedUntil + longest * 1000 { usage.bans = 0 }
    let length = min(settings.firstBanMilliseconds << min(usage.bans, 20), longest)
    usage.bannedUntil = time + length * 1000
    usage.bans += 1
    usage.strikes = 0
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
