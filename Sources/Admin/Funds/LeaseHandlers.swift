// LeaseHandlers: lets one excustody process at a time serve a network.
//
// Invariant: a request that names a lease is executed only while its process has that lease.
// Not here: the rules (Schema's ConnectorLease).

import Gateway
import Market
import Schema
import Support

/// The route for a connector's lease.
struct LeaseHandlers: AdminHandlers {
  let context: AdminContext

  /// Takes or renews `{network, holder, process, seconds, starting?, reconciling?, caughtUp?}`. Returns `{behind}`.
  func hold() throws(AdminRequestError) -> Action {
    let request = try context.readBody { fields throws(AdminFailure) in
      let seconds = HoldLease.secondsRange
      var request = HoldLease(
        network: try fields.networkName(),
        holder: try fields.word("holder", 1...CommandCodec.Limit.address),
        process: UInt64(try fields.integer("process", in: 1...Int64.max)),
        seconds: UInt16(
          try fields.integer("seconds", in: Int64(seconds.lowerBound)...Int64(seconds.upperBound))))
      request.isStarting = try fields.optionalFlag("starting") ?? false
      request.isReconciling = try fields.optionalFlag("reconciling") ?? false
      request.hasCaughtUp = try fields.optionalFlag("caughtUp") ?? false
      return request
    }
    // A standby asks in every round, which must not fill the log.
    return .withState { model in
      if let old = try model.lease(request.network),
        ConnectorLease.granting(request, to: context.connector, after: old, at: context.time) == nil
      {
        let problem = "another excustody (\(old.request.holder)) serves \(request.network)"
        return .respond(AdminResponse.error(AdminFailure(409, problem, code: "lease")))
      }
      return context.submit(.funds(.custody(.holdLease(request)))) { _, _ in granted(request) }
    }
  }

  private func granted(_ request: HoldLease) -> Action {
    .reading { model in
      guard let lease = try model.lease(request.network), lease.request.process == request.process
      else { return AdminResponse.rejected(.leaseHeld) }
      return AdminResponse.object(at: model.appliedIndex) { $0.field("behind", lease.isBehind) }
    }
  }
}

extension AdminContext {
  /// Makes the action depend on the lease in `?lease=NETWORK:PROCESS`, if the request names one. A process that was
  /// suspended cannot know that it has lost it.
  func fenced(_ action: AdminAction) throws(AdminRequestError) -> AdminAction {
    guard let text = queryText("lease"), case .exchange(let inner) = action else { return action }
    let parts = text.split(separator: ":")
    guard parts.count == 2, let process = UInt64(parts[1]) else {
      throw .failure(AdminFailure(400, "lease must have the form NETWORK:PROCESS"))
    }
    let network = String(parts[0])
    let expired = AdminFailure(
      409, "the lease for \(network.prefix(20)) has expired", code: "lease")
    let unread = AdminFailure(503, "not executed: the lease could not be read")
    return .exchange(
      .withState(failure: AdminResponse.error(unread)) { [time] model in
        guard let lease = try model.lease(network), lease.request.process == process,
          lease.end > time
        else { return .respond(AdminResponse.error(expired)) }
        return inner
      })
  }
}
