// RequestPipeline+Outcome: turns an authenticated handler's result into an action, and its outcome into a
// response. Assigns request ids to writes.
//
// Not here: request checks (RequestPipeline), the responses to failed writes (WriteRenderer).

import Gateway
import Market
import Reserves
import Schema
import Support

extension RequestPipeline {
  func action(
    _ result: HandlerResult, _ call: Call, _ bytes: SignedBytes, _ window: RequestWindow,
    _ caller: Caller, failureWeight: Int
  ) -> Action {
    switch result {
    case .respond(let response): return .respond(response)
    case .steps(let action): return action
    case .readProof(let response): return readProof(response)
    case .readState(let isSameQuery, let next):
      let (key, time) = (caller.key.id, call.parameters.now)
      return .readState(
        payer: isSameQuery ? .sameQuery : .account(caller.account.id),
        then: { model in
          guard let now = model.catalog.directory.credential(key), now.isActive(at: time) else {
            return .respond(.error(.keyRejected))
          }
          guard let result = try? next(model) else { return .respond(.error(.unexpected)) }
          return action(result, call, bytes, window, caller, failureWeight: failureWeight)
        }, failure: .error(call.isDeduplicated ? ErrorCode.unknown : ErrorCode.noLeader))
    case .read(let linearizable, let response):
      let (key, time) = (caller.key.id, call.parameters.now)
      return Self.indexed(
        .read(
          linearizable: linearizable, payer: .account(caller.account.id),
          render: Self.catchingErrors { model in
            // The earlier check may have used a stale catalog. Check again after the read index, so
            // that a revoked key cannot read through a lagging node.
            guard let now = model.catalog.directory.credential(key), now.isActive(at: time) else {
              return .error(.keyRejected)
            }
            return try response(model)
          }))
    case .order(let command, let kind, let format):
      let errors = WriteErrors(kind, caller.account.limits, weight: failureWeight)
      return .write(
        Self.request(command, call, bytes, window, caller.key.id),
        renderer: WriteRenderer(format, errors))
    case .write(let command, let kind, let success):
      let request = Self.request(command, call, bytes, window, caller.key.id)
      let errors = WriteErrors(kind, caller.account.limits, weight: failureWeight)
      let render: @Sendable (WriteOutcome) -> Response = { errors.response(to: $0, success) }
      guard case .withdrawal(let pay) = kind else { return .write(request, render: render) }
      return .submit(request) { outcome in Self.explain(outcome, pay, render(outcome)) }
    }
  }

  /// Gives a command its request id. This happens once per request: if the leader fails, the node resubmits the command
  /// under the same id.
  private static func request(
    _ command: Command, _ call: Call, _ bytes: SignedBytes, _ window: RequestWindow, _ key: KeyID
  ) -> Request {
    var id = call.requestID(bytes, key)
    if command.isMassCancel, !call.hasOwnID { id = id.attempt(Random.u64()) }
    let header = CommandHeader(
      requestID: id, key: key, timestamp: window.timestamp, deadline: window.deadline)
    var request = Request(header: header, command: command)
    request.mayBeRetry = call.isDeduplicated
    return request
  }

  /// Returns the action that builds a response from the proof of liabilities.
  func readProof(_ render: @escaping @Sendable (ProofFile?) throws -> Response) -> Action {
    guard let proofs else { return .respond((try? render(nil)) ?? .error(.unexpected)) }
    return .offload(
      .proof, then: { .respond(proofs.withProof(render) ?? .error(.proofUnreadable)) },
      failure: .error(ErrorCode.overloaded))
  }

  /// Reads the state to add details, such as times and amounts, to a rejected withdrawal's error.
  /// Falls back to `result`.
  private static func explain(
    _ outcome: WriteOutcome, _ pay: PayOut, _ result: Response
  ) -> Action {
    guard case .reply(.rejected(let rejection), _, let stamp) = outcome else {
      return .respond(result)
    }
    return .readState(
      payer: .account(pay.account),
      then: { model in
        guard let detail = try? FundsRejection(rejection, of: pay, model, at: stamp) else {
          return .respond(result)
        }
        var response = Response.error(detail.error)
        response.index = result.index
        return .respond(response)
      }, failure: result)
  }

  /// Adds the applied log index to a read's response.
  static func indexed(_ action: Action) -> Action {
    guard case .read(let linearizable, let payer, let response) = action else { return action }
    return .read(linearizable: linearizable, payer: payer) { model in
      var response = response(model)
      response.index = model.appliedIndex
      return response
    }
  }

  /// Converts storage errors into an error response, so that they do not stop the process.
  static func catchingErrors(
    _ response: @escaping @Sendable (ReadModel) throws -> Response
  ) -> @Sendable (ReadModel) -> Response {
    { model in
      do { return try response(model) } catch { return .error(.unexpected) }
    }
  }
}
