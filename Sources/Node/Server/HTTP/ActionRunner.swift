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

  /// Runs `action` and responds through `slot`. `retry` is called after a barrier.
  func run(
    _ action: Action, _ slot: ResponseSlot, on loop: LoopState, retry: @escaping () -> Void
  ) {
    switch action {
    case .respond(let response): slot.send(response)
    case .write(let command, let renderer): write(command, renderer, slot, on: loop)
    case .read(let linearizable, let payer, let render):
      startRead(render, linearizable, payer, .read(slot), slot, on: loop)
    case .barrier:
      startRead(nil, true, .nobody, .barrier(slot, retry), slot, on: loop)
    case .submit, .readState, .mail, .offload:
      runStep(action, slot, on: loop, retry: retry)
    }
  }

  /// Submits a write and responds through `slot`.
  func write(
    _ command: Request, _ renderer: WriteRenderer, _ slot: ResponseSlot, on loop: LoopState
  ) {
    guard let ticket = loop.issue(.write(slot, renderer), mayUseReserve: command.mayUseReserve)
    else {
      return loop.finishWrite(slot, renderer(WriteOutcome(command.outcomeIfUnqueued)))
    }
    metrics.submitted.add()
    if loop.requests.isOn { slot.connection.setRequestID(slot.number, command.header.requestID) }
    loop.submit(command, ticket: ticket, to: queues.core)
  }

  /// Runs one step of a multi-step action, then the action that it yields.
  ///
  /// - Parameter earlier: the payer and the archive blocks of the read that directly precedes the step, if one does.
  private func runStep(
    _ step: Action, _ slot: ResponseSlot, on loop: LoopState,
    earlier: (payer: Payer, blocks: Counter)? = nil,
    retry: @escaping () -> Void
  ) {
    let resume: (Action) -> Void = { [unowned loop] next in
      run(next, slot, on: loop, retry: retry)
    }
    switch step {
    case .submit(let command, let then):
      guard
        let ticket = loop.issue(.submit { resume(then($0)) }, mayUseReserve: command.mayUseReserve)
      else {
        return resume(then(WriteOutcome(command.outcomeIfUnqueued)))
      }
      metrics.submitted.add()
      loop.submit(command, ticket: ticket, to: queues.core)
    case .readState(let linearizable, let named, let then, let failure):
      let charged: (payer: Payer, blocks: Counter) =
        switch named {
        case .sameQuery: earlier ?? (named, Counter())
        case .client: (earlier?.payer ?? named, Counter())
        case .account, .nobody: (named, Counter())
        }
      let resumeRead: (Action) -> Void = { [unowned loop] next in
        guard case .readState = next else { return resume(next) }
        runStep(next, slot, on: loop, earlier: charged, retry: retry)
      }
      let waiting = LoopState.Waiting.step(slot, resumeRead, failure: failure)
      guard let ticket = loop.issue(waiting) else {
        return slot.send(failure.lacksCause ? ServiceResponse.overloaded : failure)
      }
      let query = Query(
        ticket: ticket, kind: .next(then), isLinearizable: linearizable,
        until: SystemClock.monotonic() + LoopState.requestTimeout,
        blocksMissed: charged.blocks, client: slot.connection.presence(for: slot.number),
        sender: slot.sender(for: charged.payer),
        isContinuation: earlier != nil)
      send(query, on: loop)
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
      let waiting = LoopState.Waiting.step(slot, resume, failure: failure)
      guard let ticket = loop.issue(waiting, timeout: pool.settings.timeout) else {
        return slot.send(failure)
      }
      if !pool.offer(work, ticket: ticket, on: loop) { loop.completeUnqueued(.readFailed(ticket)) }
    default: preconditionFailure("not a step of a multi-step action")
    }
  }

  /// Runs a barrier that responds with `failure` whatever stops it.
  func runBarrier(
    _ slot: ResponseSlot, on loop: LoopState, failure: Response, retry: @escaping () -> Void
  ) {
    guard let ticket = loop.issue(.step(slot, { _ in retry() }, failure: failure)) else {
      return slot.send(failure)
    }
    let query = Query(
      ticket: ticket, kind: .next { _ in .barrier }, isLinearizable: true,
      until: SystemClock.monotonic() + LoopState.requestTimeout)
    loop.offer(.read(query), to: queues.core)
  }

  /// Sends a control request to the core thread.
  func run(_ control: ControlRequest, _ slot: ResponseSlot, on loop: LoopState) {
    var timeout = LoopState.requestTimeout
    switch control {
    case .saveSnapshot, .copySnapshot, .digestHistory: timeout = LoopState.snapshotTimeout
    case .cluster, .readLog, .logArchived: break
    }
    guard let ticket = loop.issue(.control(slot), timeout: timeout, mayUseReserve: true) else {
      return slot.send(ServiceResponse.overloaded)
    }
    loop.offer(
      .control(control, ticket: ticket), to: queues.core)
  }

  /// Submits an audit record, then runs `control` once its outcome is known.
  func run(
    _ control: ControlRequest, after record: Request, _ slot: ResponseSlot, on loop: LoopState
  ) {
    let resume: (WriteOutcome) -> Void = { [unowned loop] _ in run(control, slot, on: loop) }
    guard let ticket = loop.issue(.submit(resume), mayUseReserve: true) else {
      return slot.send(ServiceResponse.overloaded)
    }
    loop.submit(record, ticket: ticket, to: queues.core)
  }

  private func startRead(
    _ render: (@Sendable (ReadModel) -> Response)?, _ linearizable: Bool, _ payer: Payer,
    _ waiting: LoopState.Waiting, _ slot: ResponseSlot, on loop: LoopState
  ) {
    guard let ticket = loop.issue(waiting) else { return slot.send(ServiceResponse.overloaded) }
    let until = SystemClock.monotonic() + LoopState.requestTimeout
    let query = Query(
      ticket: ticket, kind: render.map { .response($0) } ?? .passage,
      isLinearizable: linearizable, until: until,
      // A barrier may precede a write.
      client: render == nil ? nil : slot.connection.presence(for: slot.number),
      sender: slot.sender(for: payer))
    send(query, on: loop)
  }

  private func send(_ query: Query, on loop: LoopState) {
    if query.isLinearizable { return loop.offer(.read(query), to: queues.core) }
    if !queues.publisher.offer(.query(query)) {
      loop.completeUnqueued(.response(query.ticket, ServiceResponse.overloaded))
    }
  }
}

extension Response {
  /// Whether this is the trading API's general failure of a read, which a more specific error may replace.
  var lacksCause: Bool { error?.code == ErrorCode.noLeader.code }
}

extension ResponseSlot {
  fileprivate func sender(for payer: Payer) -> QuerySender? {
    switch payer {
    case .nobody: nil
    case .client, .sameQuery: connection.sender(of: number)
    case .account(let account):
      connection.sender(of: number).map { QuerySender(address: $0.address, account: account) }
    }
  }
}
