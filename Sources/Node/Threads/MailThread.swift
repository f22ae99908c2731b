// Sends the node's emails one at a time.
//
// Invariants: only this thread blocks on the mail server; without one, nothing is sent.
// Not here: notifications from the audit log (AuditMailer), emails about orders (OrderMailer), queueing and retries
// (Outbox), email texts (MailComposer).

import Gateway
import Glibc
import Remote
import Schema
import Support
import Synchronization

/// The thread that sends email.
final class MailThread: Sendable {
  /// The sources of the emails that only the leader sends.
  private struct Mailers {
    var audit: AuditMailer?
    var orders: OrderMailer?
    /// The term in which this node leads.
    var term: UInt64?
  }

  private static let second: Int64 = 1_000_000

  private let smtp: (client: SMTPClient, sender: String, senderName: String?)?
  /// Whether the previous accepted mail had a warning. Repeated warnings are not logged.
  private let hasWarned = Atomic(false)
  /// The second in which a deferral was last logged.
  private let deferralLoggedAt = Atomic<Int64>(0)
  /// Composes the emails; `nil` if email or user logins are disabled.
  private let composer: MailComposer?
  private let queues: NodeQueues
  private let shared: NodeShared
  private let loops: [LoopState]

  init(
    _ settings: MailSettings?, composer: MailComposer?, queues: NodeQueues, shared: NodeShared,
    loops: [LoopState]
  ) {
    smtp = settings.map { (SMTPClient($0.server), $0.sender, $0.senderName) }
    self.composer = composer
    self.queues = queues
    self.shared = shared
    self.loops = loops
  }

  /// Aborts the mail that is being sent, so that a shutdown does not wait for the server.
  func cancel() { smtp?.client.cancel() }

  /// Runs until `.stop`.
  func run() {
    var outbox = Outbox()
    var batch: [MailEvent] = []
    let runner = ActionRunner(queues: queues, metrics: shared.metrics)
    var mailers = Mailers(
      audit: composer.map { AuditMailer($0, runner: runner, shared: shared, loop: loops[0]) },
      orders: composer.map { OrderMailer($0, runner: runner, loop: loops[0]) })
    var isBusy = false
    while true {
      let pause = composer == nil ? nil : isBusy ? 0 : Self.second
      queues.mail.take(into: &batch, until: pause.map { SystemClock.monotonic() + $0 })
      for event in batch {
        let time = shared.clusterTime
        switch event {
        case .stop: return reportStop(outbox)
        case .send(let mail): outbox.add(mail, at: time)
        case .sendNow(let mail, let ticket):
          let (outcome, receipt) = send(mail)
          // A probe does not show that the server accepts emails.
          if outcome == .accepted, mail != .probe { outbox.wake(at: time) }
          // This email is not queued, so nothing else would report its deferral.
          if outcome == .deferred { shared.isMailFailing.store(true, ordering: .relaxed) }
          loops[LoopState.index(of: ticket)].deliver([.mailed(ticket, receipt)])
        case .trail(let result, let step):
          mailers.audit?.receive(result, step: step, into: &outbox, at: time)
        case .orders(let result, let step):
          for mail in mailers.orders?.receive(result, step: step, at: time) ?? [] {
            outbox.add(mail, at: time)
          }
        }
      }
      batch.removeAll(keepingCapacity: true)
      isBusy = sendNext(of: &outbox)
      follow(&mailers, &outbox)
      while let note = composer?.quota.takeNote() {
        mailers.audit?.record(note, at: shared.clusterTime)
      }
      report(outbox.takeLost(), mailers.audit)
      publish(outbox, uncomposed: mailers.orders?.count ?? 0)
    }
  }

  private func follow(_ mailers: inout Mailers, _ outbox: inout Outbox) {
    let term = shared.status.withLock { $0.role == .leader ? $0.term : nil }
    // Terms are compared because another node may have led while this thread waited for the mail server.
    if exchange(&mailers.term, with: term) != term {
      mailers.audit?.reset()
      mailers.orders?.reset()
      outbox.dropLeaderMails()
    }
    let newest = shared.catalog.withLock { $0 }.directory.auditHead?.number ?? 0
    guard term != nil, newest > 0 else { return }
    mailers.audit?.advance(&outbox, newest: newest, at: shared.clusterTime)
    mailers.orders?.advance(outbox, at: shared.clusterTime)
  }

  /// Attempts the next email. Returns `false` if none is due.
  private func sendNext(of outbox: inout Outbox) -> Bool {
    let time = shared.clusterTime
    let admit = { [composer] in composer?.quota.take(.announcements, at: time) ?? false }
    guard let mail = outbox.next(at: time, admit: admit) else { return false }
    let (outcome, receipt) = send(mail)
    let reason = receipt.redactedFailure ?? ""
    outbox.record(outcome, of: mail, at: shared.clusterTime)
    switch outcome {
    case .accepted: shared.metrics.mails.sent.add()
    case .unavailable: shared.log.warning("email delivery is delayed: \(reason)")
    case .rejected: shared.log.notice("the mail server rejected an email: \(reason)")
    case .deferred:
      // Thousands of emails may be retried every minute.
      let second = time / Self.second
      if deferralLoggedAt.exchange(second, ordering: .relaxed) != second {
        shared.log.notice("the mail server deferred an email: \(reason)")
      }
    }
    return true
  }

  /// Counts and logs lost emails. A notification that the server did not take also gets an audit record.
  private func report(_ lost: [LostMail], _ mailer: AuditMailer?) {
    for (cause, group) in Dictionary(grouping: lost, by: \.cause) {
      shared.log.warning("emails lost: \(group.count), each because \(cause.rawValue)")
    }
    for loss in lost {
      shared.metrics.mails.lost.add()
      guard let record = loss.mail.record, loss.cause == .rejected || loss.cause == .expired else {
        continue
      }
      let note = AuditNote(
        subject: loss.mail.user, action: "mail.refused", details: "record=\(record)")
      mailer?.record(note, at: shared.clusterTime)
    }
  }

  private func reportStop(_ outbox: Outbox) {
    guard outbox.linkCount > 0 else { return }
    shared.log.warning("emails lost: \(outbox.linkCount), each because this node stops")
  }

  private func publish(_ outbox: Outbox, uncomposed: Int) {
    shared.mailsWaiting.store(outbox.count + uncomposed, ordering: .relaxed)
    let exhausted = MailQuota.Share.ofMails.filter {
      composer?.quota.level(of: $0, at: shared.clusterTime) == .exhausted
    }
    let queue = MailMetrics.Queue(
      links: outbox.linkCount, deferred: outbox.deferredCount, exhaustedShares: exhausted)
    shared.metrics.mails.queue.withLock { $0 = queue }
  }

  private func send(_ mail: Mail) -> (MailResult, MailReceipt) {
    guard let smtp else {
      return (.unavailable, MailReceipt(failure: "this node has no --mail-url"))
    }
    guard mail != .probe else {
      let failure = smtp.client.probe()
      return (failure == nil ? .accepted : .unavailable, MailReceipt(failure: failure))
    }
    let name = mail.digestName ?? mail.record.map { "record-\($0)" } ?? Random.alphanumeric(24)
    var mail = mail
    mail.to = SMTPClient.withASCIIDomain(mail.to)
    mail.senderName = smtp.senderName ?? mail.senderName
    let message = mail.message(from: smtp.sender, name: name, at: SystemClock.wall())
    let result = smtp.client.send(message, from: smtp.sender, to: mail.to)
    switch result {
    case .accepted, .rejected: shared.isMailFailing.store(false, ordering: .relaxed)
    case .unavailable: shared.isMailFailing.store(true, ordering: .relaxed)
    // A deferral may concern one recipient or all, so it does not show that the server works again.
    case .deferred: break
    }
    switch result {
    case .accepted(let warning):
      let isRepeated = hasWarned.exchange(warning != nil, ordering: .relaxed)
      if let warning, !isRepeated { shared.log.warning("mail: \(warning)") }
      return (.accepted, MailReceipt(warning: warning))
    case .rejected(let reason): return (.rejected, MailReceipt(failure: reason))
    case .deferred(let reason): return (.deferred, MailReceipt(failure: reason))
    case .unavailable(let reason): return (.unavailable, MailReceipt(failure: reason))
    }
  }
}
