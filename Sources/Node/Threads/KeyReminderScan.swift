// Walks all API keys, and writes an audit record for each one that expires soon.
//
// Invariants: one step examines a bounded number of keys, so it does not delay market data. A scan that fails is
// completed by the next one.
// Not here: when a key is due, and the email (Gateway's KeyReminder).

import Gateway
import Market
import Schema

enum KeyReminderScan {
  /// The time between scans, in microseconds.
  static let interval: Int64 = 3_600_000_000
  private static let keysPerStep = 500

  /// Continues with the key after `start`.
  static func step(after start: KeyID = .admin, _ shared: NodeShared) -> Action {
    let end = Response(body: [])
    return .readState(
      then: { model in
        guard shared.status.withLock({ $0.role == .leader })
        else { return .respond(end) }
        let time = shared.clusterTime
        var last = start
        for _ in 0..<keysPerStep {
          guard let key = model.catalog.directory.nextKey(after: last) else { return .respond(end) }
          last = key.id
          guard KeyReminder.isDue(key, at: time) else { continue }
          let next = step(after: last, shared)
          return KeyReminder.note(for: key, model, failure: end) { note in
            guard let note else { return next }
            return .submit(AuditMailer.request(.users(.note(note)), at: time)) { _ in next }
          }
        }
        return step(after: last, shared)
      }, failure: end)
  }
}
