// AdminContext+Commands: submits admin commands under the caller's identity.
//
// Invariant: if the operator sent an authenticator code or a passkey's response, the command carries its proof,
// which `apply` consumes.
// Not here: building commands (the handlers), authorising them (Engine).

import Gateway
import Schema
import Support

/// The authenticated sender of an admin request.
enum AdminCaller: Sendable {
  /// An anonymous holder of the admin token.
  case token
  case user(OperatorLogin)

  var key: KeyID {
    switch self {
    case .token: .admin
    case .user(let login): login.session.id
    }
  }
}

extension AdminContext {
  /// Writes additional fields of the 202 response, given the proposal's number. Only the proposer
  /// sees that response, so it delivers secrets that start to work once the proposal is approved.
  typealias ProposalFields = @Sendable (UInt64, inout JSONWriter) -> Void

  /// Submits a command. On success, `fields` writes the response's fields.
  func write(
    _ command: Command, fields: @escaping @Sendable (Reply, inout JSONWriter) -> Void,
    proposed: @escaping ProposalFields = { _, _ in }
  ) -> Action {
    proving(command) { command in
      guard let request = self.request(command) else { return Self.tooLong }
      guard case .user = caller else {
        return .write(request) { self.response($0, fields, proposed) }
      }
      return .submit(request) {
        challenge(after: $0) ?? .respond(self.response($0, fields, proposed))
      }
    }
  }

  /// Submits a command and passes its reply and log index to `then`. A rejection becomes an error
  /// response unless `rejected` returns an action.
  func submit(
    _ command: Command, rejected: @escaping @Sendable (Rejection) -> Action? = { _ in nil },
    then: @escaping @Sendable (Reply, UInt64) -> Action,
    proposed: @escaping ProposalFields = { _, _ in }
  ) -> Action {
    proving(command) { command in
      guard let request = self.request(command) else { return Self.tooLong }
      return .submit(request) { outcome in
        if case .reply(let reply, let index, _) = outcome {
          switch reply {
          case .rejected(let rejection):
            if let action = rejected(rejection) { return action }
          // The command awaits approval, so the follow-up must not run.
          case .proposed: break
          default: return then(reply, index)
          }
        }
        return challenge(after: outcome) ?? .respond(self.response(outcome, { _, _ in }, proposed))
      }
    }
  }

  /// This request as one that the caller's passkey may authorise.
  var passkeyRequest: PasskeyRequest {
    PasskeyRequest(request, session: caller.key, party: authenticator?.relyingParty)
  }

  /// Returns the code in `X-Castle-Code`, or `nil` if there is none.
  func code() throws(AdminFailure) -> LoginCode? {
    guard let text = request.browser?.code, !text.isEmpty else { return nil }
    guard let code = LoginCode(text) else {
      throw AdminFailure(400, "the code must be a 6-digit authenticator code or a recovery code")
    }
    return code
  }

  /// Wraps the command in a second-factor proof if the request carries a code or a passkey's response.
  private func proving(
    _ command: Command, _ submit: @escaping @Sendable (Command) -> Action
  ) -> Action {
    guard case .user(let login) = caller, let authenticator, !command.skipsProof else {
      return submit(command)
    }
    do throws(AdminFailure) {
      let code = try code()
      guard code != nil || passkeyRequest.isSigned else { return submit(command) }
      return authenticator.prove(code, or: passkeyRequest, login, at: time) { proof in
        submit(.proven(ProvenCommand(proof: proof, command: command)))
      }
    } catch {
      return .respond(AdminResponse.error(error))
    }
  }

  /// Offers the operator's passkeys if the command was rejected because it lacks a second factor.
  private func challenge(after outcome: WriteOutcome) -> Action? {
    guard case .reply(.rejected(.proofMissing), _, _) = outcome, case .user(let login) = caller,
      let vault = authenticator?.vault
    else { return nil }
    return .withState { model in
      let user = model.catalog.directory.user(login.user.id) ?? login.user
      let error = try PasskeyCheck(passkeyRequest, of: user, model, vault, at: time).missingFactor
      return .respond(error == .code ? response(outcome, { _, _ in }, { _, _ in }) : error.response)
    }
  }

  /// Builds the request with a random id. Commands that must not run twice are themselves
  /// idempotent.
  func request(_ command: Command, as key: KeyID? = nil) -> Request? {
    let header = CommandHeader(
      requestID: RequestID(bytes: Random.bytes(32)), key: key ?? caller.key, timestamp: 0,
      deadline: time + AdminAPI.timeout)
    let request = Request(header: header, command: command)
    // The handlers already limit field lengths. Check again, because an undecodable command in the
    // log would permanently stop `apply` on every node.
    return CommandCodec.roundTrips(request) ? request : nil
  }

  private static var tooLong: Action {
    .respond(AdminResponse.error(AdminFailure(400, "a field of the command is too long")))
  }

  private func response(
    _ outcome: WriteOutcome, _ fields: (Reply, inout JSONWriter) -> Void,
    _ proposed: ProposalFields
  ) -> Response {
    if case .overloaded = outcome, !status.ready {
      return AdminResponse.error(AdminFailure(503, "not executed: \(status.reason)"))
    }
    if case .reply(.rejected(let rejection), let index, _) = outcome,
      let failure = failure(of: rejection)
    {
      return AdminResponse.at(index, AdminResponse.error(failure))
    }
    return AdminResponse.of(outcome, fields, proposed: proposed)
  }

  /// Returns a more specific error for this caller or route, or `nil` to use the general one.
  private func failure(of rejection: Rejection) -> AdminFailure? {
    switch (rejection, caller) {
    case (.roleMissing, .token): Self.operatorRequired
    case (.levelRefused, _)
    where !request.path.hasSuffix("/level") && !request.path.hasSuffix("/behaviour"):
      AdminFailure(
        409, "this request needs a newer behaviour version; run 'exctl settings behaviour'")
    default: nil
    }
  }

  static let operatorRequired = AdminFailure(
    403, "this requires an operator: log in instead of using the admin token", code: "person")
}

extension Command {
  /// Whether the command is sent without a second-factor proof. Either the request sends several
  /// commands and the first would consume the code, or the command sets the behaviour version,
  /// which nodes recognise only without a proof around it.
  fileprivate var skipsProof: Bool {
    switch self {
    case .cancelAllOrders, .setBehaviour, .people(.note), .people(.setSecret), .people(.reseal),
      .people(.identity(.reseal)):
      true
    default: false
    }
  }
}
