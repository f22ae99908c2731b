// Executes the Gateway's actions: submits writes, routes reads and issues barriers.
//
// Not here: turning requests into actions (services), producing results (core and publisher
// threads).

import Admin
import Gateway
import Market
import Replica
import Schema

/// Dispatches actions from an event loop to the worker threads.
struct ActionRunner: Sendable {
  let queues: NodeQueues
  let metrics: Metrics

  /// Runs `action` and responds through `reply`. `retry` is called after a barrier.
  func run(
    _ action: Action, _ reply: ReplySlot, on loop: LoopState, retry: @escaping () -> Void
  ) {
    switch action {
    case .respond(let response): reply.send(response)
    case .write(let command, let render):
      guard let ticket = loop.issue(.write(reply, render), mayUseReserve: command.mayUseReserve)
      else {
        return loop.rejectOverloaded(.write(reply, render))
      }
      metrics.submitted.add()
      if loop.requests.isOn {
        reply.connection.setRequestID(reply.number, command.header.requestID)
      }
      let event = CoreEvent.submit(Submission(ticket: ticket, request: command))
      loop.offer(event, to: queues.core)
    case .read(let linearizable, let answer):
      startRead(answer, linearizable, .read(reply), on: loop)
    case .barrier:
      startRead(nil, true, .barrier(reply, retry), on: loop)
    case .submit, .readState, .mail, .offload:
      runStep(action, reply, on: loop, retry: retry)
    }
  }

  /// Runs one step of a multi-step action, then the action that it yields.
  private func runStep(
    _ step: Action, _ reply: ReplySlot, on loop: LoopState, retry: @escaping () -> Void
  ) {
    let resume: (Action) -> Void = { [unowned loop] next in
      run(next, reply, on: loop, retry: retry)
    }
    switch step {
    case .submit(let command, let then):
      guard
        let ticket = loop.issue(.submit { resume(then($0)) }, mayUseReserve: command.mayUseReserve)
      else {
        return resume(then(.overloaded))
      }
      metrics.submitted.add()
      let event = CoreEvent.submit(Submission(ticket: ticket, request: command))
      loop.offer(event, to: queues.core)
    case .readState(let then, let failure):
      let waiting = LoopState.Waiting.step(reply, resume, failure: failure)
      guard let ticket = loop.issue(waiting) else { return reply.send(failure) }
      let query = Query(
        ticket: ticket, answer: .next(then), isLinearizable: true,
        until: SystemClock.monotonic() + LoopState.requestTimeout)
      loop.offer(.read(query), to: queues.core)
    case .mail(let mail, isAwaited: false, let then):
      if !queues.mail.offer(.send(mail)) { metrics.mails.lost.add() }
      resume(then(MailReceipt()))
    case .mail(let mail, isAwaited: true, let then):
      guard let ticket = loop.issue(.mail { resume(then($0)) }, timeout: LoopState.mailTimeout)
      else { return resume(then(MailReceipt(failure: "this node is busy"))) }
      if !queues.mail.offer(.sendNow(mail, ticket: ticket)) {
        loop.completeUnqueued(.mailed(ticket, MailReceipt(failure: "the email queue is full")))
      }
    case .offload(let queue, let work, let failure):
      let pool = queues.workers[queue]
      let waiting = LoopState.Waiting.step(reply, resume, failure: failure)
      guard let ticket = loop.issue(waiting, timeout: pool.settings.timeout) else {
        return reply.send(failure)
      }
      if !pool.offer(work, ticket: ticket, on: loop) { loop.completeUnqueued(.readFailed(ticket)) }
    default: preconditionFailure("not a step of a multi-step action")
    }
  }

  /// Sends a control request to the core thread.
  func run(_ control: ControlRequest, _ reply: ReplySlot, on loop: LoopState) {
    var timeout = LoopState.requestTimeout
    switch control {
    case .saveSnapshot, .copySnapshot: timeout = LoopState.snapshotTimeout
    case .cluster, .readLog: break
    }
    guard let ticket = loop.issue(.control(reply), timeout: timeout, mayUseReserve: true) else {
      return reply.send(ServiceReply.overloaded)
    }
    loop.offer(
      .control(control, ticket: ticket), to: queues.core)
  }

  /// Submits an audit record, then runs `control` once its outcome is known.
  func run(
    _ control: ControlRequest, after record: Request, _ reply: ReplySlot, on loop: LoopState
  ) {
    let resume: (WriteOutcome) -> Void = { [unowned loop] _ in run(control, reply, on: loop) }
    guard let ticket = loop.issue(.submit(resume), mayUseReserve: true) else {
      return reply.send(ServiceReply.overloaded)
    }
    loop.offer(
      .submit(Submission(ticket: ticket, request: record)), to: queues.core)
  }

  private func startRead(
    _ answer: (@Sendable (ReadModel) -> Response)?, _ linearizable: Bool,
    _ waiting: LoopState.Waiting, on loop: LoopState
  ) {
    guard let ticket = loop.issue(waiting) else { return loop.rejectOverloaded(waiting) }
    let until = SystemClock.monotonic() + LoopState.requestTimeout
    let query = Query(
      ticket: ticket, answer: answer.map { .response($0) } ?? .passage,
      isLinearizable: linearizable, until: until)
    if linearizable { return loop.offer(.read(query), to: queues.core) }
    if !queues.publisher.offer(.query(query)) {
      loop.completeUnqueued(.response(ticket, ServiceReply.overloaded))
    }
  }
}
