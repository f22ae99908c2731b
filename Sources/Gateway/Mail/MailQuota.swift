// MailQuota: limits the emails that strangers and markets cause to shares of the provider's daily quota. The rest is
// left for notifications.
//
// Each node counts its own emails, and writes an audit record for every hundredth of a share. The other nodes, and
// this one after a restart, read those records. No 24 hours therefore exceed a share by more than about a hundredth for
// each node and restart.
// Not here: the limit for one customer (CustomerMailLimit), writing the records (the callers of `take`).

import Market
import Schema
import Support
import Synchronization

/// The cluster's use of the quota, as far as this node knows it. Safe to share. Times are in microseconds.
package final class MailQuota: Sendable {
  /// A cause of emails. Raw values appear in audit records.
  package enum Share: String, Sendable {
    case signUps
    /// Password resets.
    case links
    case failedLogins
    /// Emails about orders and delistings.
    case announcements
    /// Requests for password resets, with or without an email. Unlike `links`, their count reveals no account.
    case resetRequests

    /// The shares that count emails.
    package static let ofMails: [Share] = [.signUps, .links, .failedLogins, .announcements]

    var percent: Int {
      switch self {
      case .signUps: 40
      case .links, .resetRequests: 10
      case .failedLogins: 5
      case .announcements: 20
      }
    }
  }

  /// The remaining capacity of a share.
  package enum Level: Sendable {
    case plenty
    /// At least half is used.
    case scarce
    case exhausted
  }

  private struct Usage {
    /// The emails of each hour since 1970.
    var hours: [Int64: Int] = [:]
    /// This node's emails that no audit record has.
    var unrecorded = 0
  }

  private struct State {
    var usage: [Share: Usage] = [:]
    /// The last audit record that was read; `nil` before the first read.
    var seen: UInt64?
    var notes: [AuditNote] = []
  }

  /// The initial quota of an Amazon SES account in production.
  package static let standard = 50_000
  package static let range = 100...1_000_000_000
  static let action = "mail.quota"
  private static let hour: Int64 = 3_600_000_000
  /// The number of clock hours that 24 hours can touch.
  private static let window = 25
  /// More than the records of one window, which are at most 200 for each share.
  private static let recordsMax = 1_200

  /// The number of emails that the provider accepts in 24 hours.
  package let perDay: Int
  /// Marks the records of this process, which has counted their emails already.
  private let run = Random.alphanumeric(8)
  private let state = Mutex(State())

  package init(perDay: Int = standard) { self.perDay = perDay }

  /// Returns the seconds until an exhausted share may have room again.
  package static func wait(at time: Int64) -> Int64 { (hour - time % hour) / 1_000_000 + 1 }

  /// Reads the records that are new since the last call.
  package func refresh(_ model: ReadModel) throws {
    let oldest = model.stamp - Int64(Self.window) * Self.hour
    let after = try state.withLock { $0.seen } ?? model.firstRecord(from: oldest) - 1
    let records = try model.records(
      of: .mailQuota, after: after, before: nil, limit: Self.recordsMax)
    state.withLock { state in
      let seen = max(after, state.seen ?? 0)
      for record in records where record.number > seen {
        let details = MailComposer.details(of: record.note)
        guard details["run"] != run, let share = details["share"].flatMap(Share.init),
          let count = details["count"].flatMap({ UInt32($0) })
        else { continue }
        Self.add(Int(count), at: record.stamp, to: &state.usage[share, default: Usage()])
      }
      state.seen = max(seen, records.first?.number ?? 0)
    }
  }

  package func level(of share: Share, at time: Int64) -> Level {
    state.withLock { level(of: share, $0, at: time) }
  }

  /// Counts an email if its share has room. Nothing has room before the first `refresh`.
  package func take(_ share: Share, at time: Int64) -> Bool {
    state.withLock { state in
      guard state.seen != nil, level(of: share, state, at: time) != .exhausted else { return false }
      var usage = state.usage[share] ?? Usage()
      Self.add(1, at: time, to: &usage)
      usage.unrecorded += 1
      if usage.unrecorded >= size(of: share) / 100 {
        let details = "share=\(share.rawValue) count=\(usage.unrecorded) run=\(run)"
        state.notes.append(AuditNote(subject: .mailQuota, action: Self.action, details: details))
        usage.unrecorded = 0
      }
      state.usage[share] = usage
      return true
    }
  }

  /// Returns a record that the caller must write, if `take` has produced one.
  package func takeNote() -> AuditNote? { state.withLock { $0.notes.popLast() } }

  private func size(of share: Share) -> Int { perDay * share.percent / 100 }

  private func level(of share: Share, _ state: State, at time: Int64) -> Level {
    let (hours, now, size) = (state.usage[share]?.hours ?? [:], time / Self.hour, size(of: share))
    let used = hours.reduce(0) { $0 + ($1.key > now - Int64(Self.window) ? $1.value : 0) }
    // The last fifth is spread over the day, so that one burst does not block all requests for 24 hours.
    let isPaced =
      used >= size - size / 5 && hours[now, default: 0] >= max(1, size / 5 / Self.window)
    return used >= size || isPaced ? .exhausted : used >= size / 2 ? .scarce : .plenty
  }

  private static func add(_ count: Int, at time: Int64, to usage: inout Usage) {
    usage.hours[time / hour, default: 0] += count
    if usage.hours.count > window {
      usage.hours = usage.hours.filter { $0.key > time / hour - Int64(window) }
    }
  }
}
