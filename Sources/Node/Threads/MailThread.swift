// Sends the node's emails one at a time.
//
// Invariants: only this thread blocks on the mail server; without one, nothing is sent.
// Not here: notifications from the audit log (AuditMailer), emails about orders (OrderMailer), queueing and retries
// (Outbox), email texts (MailComposer).

import Gateway
import Glibc
import Remote
import Support
import Synchronization

/// The thread that sends email.
final class MailThread: Sendable {
  private static let second: Int64 = 1_000_000

  private let smtp: (client: SMTPClient, sender: String, senderName: String?)?
  /// Whether the previous accepted mail had a warning. Repeated warnings are not logged.
  private let hasWarned = Atomic(false)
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
    var auditMailer = composer.map {
      AuditMailer($0, queues: queues, shared: shared, loop: loops[0])
    }
    var orderMailer = composer.map {
      OrderMailer($0, runner: ActionRunner(queues: queues, metrics: shared.metrics), loop: loops[0])
    }
    while true {
      var pause = outbox.due.map { max(0, $0 - shared.clusterTime) }
      if auditMailer != nil { pause = min(pause ?? .max, Self.second) }
      queues.mail.take(into: &batch, until: pause.map { SystemClock.monotonic() + $0 })
      for event in batch {
        switch event {
        case .stop: return
        case .send(let mail): queue([mail], in: &outbox)
        case .sendNow(let mail, let ticket):
          let (outcome, receipt) = send(mail)
          if outcome == .accepted { outbox.wake() }
          loops[LoopState.index(of: ticket)].deliver([.mailed(ticket, receipt)])
        case .trail(let page): queue(auditMailer?.receive(page) ?? [], in: &outbox)
        case .orders(let result, let step):
          queue(orderMailer?.receive(result, step: step, at: shared.clusterTime) ?? [], in: &outbox)
        }
      }
      batch.removeAll(keepingCapacity: true)
      if let mail = outbox.next(at: shared.clusterTime), send(mail, of: &outbox),
        mail.record != nil
      {
        auditMailer?.recordUndeliverable(mail, at: shared.clusterTime)
      }
      follow(&auditMailer, &orderMailer, &outbox)
      shared.mailsWaiting.store(outbox.count + (orderMailer?.count ?? 0), ordering: .relaxed)
    }
  }

  private func queue(_ mails: [Mail], in outbox: inout Outbox) {
    for mail in mails where !outbox.add(mail, at: shared.clusterTime) {
      shared.metrics.mails.lost.add()
    }
  }

  private func follow(
    _ auditMailer: inout AuditMailer?, _ orderMailer: inout OrderMailer?, _ outbox: inout Outbox
  ) {
    guard let term = shared.status.withLock({ $0.role == .leader ? $0.term : nil }) else {
      auditMailer?.reset()
      orderMailer?.reset()
      return outbox.dropRecords()
    }
    let newest = shared.catalog.withLock { $0 }.directory.auditHead?.number ?? 0
    guard newest > 0 else { return }
    auditMailer?.advance(outbox, newest: newest, at: shared.clusterTime)
    orderMailer?.advance(outbox, term: term, at: shared.clusterTime)
  }

  /// Sends a queued email. Returns whether it was abandoned.
  private func send(_ mail: Mail, of outbox: inout Outbox) -> Bool {
    let (outcome, receipt) = send(mail)
    let reason = receipt.redactedFailure ?? ""
    let isAbandoned = outbox.record(outcome, of: mail, at: shared.clusterTime)
    switch outcome {
    case .accepted: shared.metrics.mails.sent.add()
    case .unavailable: shared.log.warning("email delivery is delayed: \(reason)")
    case .rejected:
      if isAbandoned { shared.metrics.mails.lost.add() }
      shared.log.notice("the mail server rejected an email: \(reason)")
    }
    return isAbandoned
  }

  private func send(_ mail: Mail) -> (MailResult, MailReceipt) {
    guard let smtp else {
      return (.unavailable, MailReceipt(failure: "this node has no --mail-url"))
    }
    guard mail != .probe else {
      let failure = smtp.client.probe()
      return (failure == nil ? .accepted : .unavailable, MailReceipt(failure: failure))
    }
    let name = mail.record.map { "record-\($0)" } ?? mail.digestName ?? Random.alphanumeric(24)
    var mail = mail
    mail.senderName = smtp.senderName ?? mail.senderName
    let message = mail.message(from: smtp.sender, name: name, at: SystemClock.wall())
    let result = smtp.client.send(message, from: smtp.sender, to: mail.to)
    let isFailing = if case .unavailable = result { true } else { false }
    shared.isMailFailing.store(isFailing, ordering: .relaxed)
    switch result {
    case .accepted(let warning):
      let isRepeated = hasWarned.exchange(warning != nil, ordering: .relaxed)
      if let warning, !isRepeated { shared.log.warning("mail: \(warning)") }
      return (.accepted, MailReceipt(warning: warning))
    case .rejected(let reason): return (.rejected, MailReceipt(failure: reason))
    case .unavailable(let reason): return (.unavailable, MailReceipt(failure: reason))
    }
  }
}
