// Cancel on disconnect, built on a replicated countdown, which expires even if this node dies.
//
// Each session has its own countdown. A client that can no longer reach this session may have moved to another, so the
// countdown yields to that session's.
// Invariant: a session changes the countdown only while its own last renewal is still running.
// Not here: cancelling the orders (Engine).

import Gateway
import Schema
import Support

/// The state of a session's renewals. Times are on the monotonic clock.
struct Countdown {
  /// When the latest renewal was submitted, and the latest that succeeded.
  var submitted: Int64
  var confirmed: Int64
  var hasFailed = false
  /// Whether the client has shown signs of life since the latest renewal.
  var isClientAlive = false

  init(at uptime: Int64) { (submitted, confirmed) = (uptime, uptime) }
}

extension FIXSession {
  private var countdownLength: Int64 { 3 * (logon?.interval ?? 0) }

  func startCountdown() {
    countdownID = Random.u64() | 1
    if let action = write(countdown: countdownLength) { run(.firstCountdown, action) }
  }

  /// Renews the countdown once per heartbeat interval while the client is alive. Ends the session
  /// if the countdown has expired, so that the client does not rely on it.
  func renewCountdown() {
    guard let logon, let last = countdown else { return }
    guard clock.uptime - last.confirmed < countdownLength else {
      return close(.server, FIXError(-1035, "The cancel-on-disconnect countdown has expired."))
    }
    guard last.hasFailed || last.isClientAlive && clock.uptime - last.submitted >= logon.interval
    else { return }
    countdown = Countdown(at: clock.uptime)
    countdown?.confirmed = last.confirmed
    if let action = write(countdown: countdownLength) { run(.countdown, action) }
  }

  func receiveRenewal(_ response: Response) {
    guard let submitted = countdown?.submitted else { return }
    if response.status == 200 {
      countdown?.confirmed = submitted
    } else {
      countdown?.hasFailed = true
    }
  }

  /// Stops the countdown after the client's Logout, and lets it expire now if the client closed the
  /// connection or broke a rule. Otherwise it keeps running, and a new session can outlast it.
  func endCountdown(_ cause: Ending.Cause) {
    guard let last = countdown else { return }
    countdown = nil
    guard clock.uptime - last.confirmed < countdownLength else { return }
    // After News, a client leaves this session for a new one. Its orders stay only if it gets there.
    if let announced = activity.announced, clock.uptime - announced < 60_000_000 { return }
    switch cause {
    case .server, .silence, .slowReader: break
    case .lost, .policy:
      if let action = write(countdown: 1, yields: false) { run(.countdown, action) }
    case .logout:
      // The Logout is confirmed only after the countdown has stopped, or a Reject says it has not.
      guard let request = logoutRequest, let action = write(countdown: 0) else { return }
      effects.append(.run(action, number: responses.begin(request), method: nil))
    }
  }

  /// Returns the write that sets the countdown. It bypasses the address's rate limits, because a
  /// client that exceeds them must still be protected.
  private func write(countdown duration: Int64, yields: Bool = true) -> Action? {
    guard let key else { return nil }
    let window = RequestWindow(from: clock.time)
    let header = CommandHeader(
      requestID: RequestID(bytes: Random.bytes(32)), key: key.id, timestamp: window.timestamp,
      deadline: window.deadline)
    var command = SetCountdown(account: key.account, symbol: nil, duration: duration)
    (command.session, command.yields) = (countdownID, yields)
    return .write(Request(header: header, command: .setCountdown(command))) { outcome in
      switch outcome {
      case .reply(.rejected(let rejection), _, _):
        .error(ErrorCode.error(rejection, kind: .setting))
      case .reply: Response(body: [])
      case .overloaded: .error(ErrorCode.overloaded)
      case .expired, .refused, .noLeader: .error(ErrorCode.noLeader)
      case .unknown: .error(ErrorCode.unknown)
      }
    }
  }
}
