// FIXGateway: the limits, counters and request pipeline that all FIX sessions of a node share.
//
// Invariant: logons are counted per account only after the signature is verified, so strangers
// cannot use up an account's allowance.
// Not here: limits per address (Gateway's RateLimiter, Node's AddressConnections).

import BinanceAPI
import Gateway
import Schema
import Support
import Synchronization
import Wire

/// The purpose of a session.
public enum SessionKind: String, Sendable {
  case orderEntry = "order entry"
  case dropCopy = "drop copy"
  case marketData = "market data"
}

/// The configurable limits, counted per node. The defaults are Binance's.
public struct FIXLimits: Sendable {
  /// Messages that one session may send.
  public var messagesPer10Seconds = 10_000
  public var dropCopyMessagesPerMinute = 60
  public var marketMessagesPerMinute = 2000
  /// Open sessions of one account. Order entry and drop copy are counted separately.
  public var connections = 10
  public var marketConnections = 100
  /// Logons of one account. Order entry and drop copy are counted separately.
  public var logonsPer30Seconds = 15
  public var marketLogonsPer5Minutes = 300
  /// Streams of one market data session.
  public var marketStreams = 1000

  public init() {}

  func messages(_ kind: SessionKind) -> Rate {
    switch kind {
    case .orderEntry: Rate(count: messagesPer10Seconds, seconds: 10)
    case .dropCopy: Rate(count: dropCopyMessagesPerMinute, seconds: 60)
    case .marketData: Rate(count: marketMessagesPerMinute, seconds: 60)
    }
  }

  fileprivate func logons(_ kind: SessionKind) -> Rate {
    kind == .marketData
      ? Rate(count: marketLogonsPer5Minutes, seconds: 300)
      : Rate(count: logonsPer30Seconds, seconds: 30)
  }
}

/// A maximum number of occurrences in a period.
struct Rate {
  let count: Int
  let seconds: Int64
}

/// Counts occurrences in a period that starts with the first of them.
struct RateWindow: Sendable {
  private(set) var count = 0
  /// The end of the period, on the monotonic clock.
  private(set) var end = Int64.min
  /// Further occurrences that will not be counted.
  private var excused = 0

  /// Allows for one second of occurrences that will be seen late, up to two periods in all.
  mutating func excuseSecond(_ rate: Rate) {
    excused = min(excused + rate.count / Int(rate.seconds) + 1, 2 * rate.count)
  }

  /// Counts an occurrence and returns whether it is within the limit.
  mutating func admit(_ rate: Rate, at uptime: Int64) -> Bool {
    guard excused == 0 else {
      excused -= 1
      return true
    }
    if uptime >= end { (count, end) = (0, uptime + rate.seconds * 1_000_000) }
    count += 1
    return count <= rate.count
  }
}

/// The state shared by a node's FIX sessions. Thread-safe.
public final class FIXGateway: Sendable {
  private struct Owner: Hashable {
    let account: AccountID
    let kind: SessionKind
  }

  private struct Usage {
    var open = 0
    var logons = RateWindow()
  }

  private struct State {
    var limits: FIXLimits
    var usage: [Owner: Usage] = [:]
    /// When to forget the accounts that have neither sessions nor recent logons.
    var nextCleanup = Int64.min
  }

  let api: SessionAPI
  let limiter: RateLimiter
  /// A random UUID that identifies this server process in Logon responses.
  let uuid: String
  private let state: Mutex<State>

  /// `limiter` is the one that counts the REST and WebSocket requests of each address.
  public init(limits: FIXLimits, secrets: SecretBox, limiter: RateLimiter) {
    api = SessionAPI(secrets: secrets, limiter: limiter)
    self.limiter = limiter
    state = Mutex(State(limits: limits))
    var bytes = Random.bytes(16)
    bytes[6] = bytes[6] & 0x0F | 0x40
    bytes[8] = bytes[8] & 0x3F | 0x80
    let parts: [Range<Int>] = [0..<4, 4..<6, 6..<8, 8..<10, 10..<16]
    uuid = parts.map { Hex.encode(bytes[$0]) }.joined(separator: "-")
  }

  /// The current limits. Open sessions adopt new message limits within a second.
  public var limits: FIXLimits {
    get { state.withLock { $0.limits } }
    set { state.withLock { $0.limits = newValue } }
  }

  /// Counts an authenticated logon. Unless it throws, the caller must call `release` later.
  func admit(_ account: AccountID, _ kind: SessionKind, at uptime: Int64) throws(FIXError) {
    let owner = Owner(account: account, kind: kind)
    let problem = state.withLock { state -> String? in
      if uptime >= state.nextCleanup {
        state.usage = state.usage.filter { $0.value.open > 0 || $0.value.logons.end > uptime }
        state.nextCleanup = uptime + 300_000_000
      }
      let rate = state.limits.logons(kind)
      let most = kind == .marketData ? state.limits.marketConnections : state.limits.connections
      guard state.usage[owner, default: Usage()].logons.admit(rate, at: uptime) else {
        return "logons; the limit is \(rate.count) per account in \(rate.seconds) seconds"
      }
      guard state.usage[owner, default: Usage()].open < most else {
        return "sessions; the limit is \(most) per account on each server"
      }
      state.usage[owner]?.open += 1
      return nil
    }
    if let problem { throw FIXError(-1034, "Too many \(kind.rawValue) \(problem).") }
  }

  func release(_ account: AccountID, _ kind: SessionKind) {
    state.withLock { $0.usage[Owner(account: account, kind: kind)]?.open -= 1 }
  }
}
