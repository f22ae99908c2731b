// AdminContext+Commands: submits admin commands under the caller's identity.
//
// Invariants: if the operator sent an authenticator code or a passkey's response, the command carries its proof,
// which `apply` consumes. Identical requests with the same `Idempotency-Key` execute an identical command once.
// Not here: building commands (the handlers), authorising them (Engine).

import Gateway
import Schema
import Support
import Wire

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
    guard case .user = caller else {
      guard let request = request(command, id: retryID(of: command)) else { return Self.tooLong }
      return .write(request) { self.response($0, fields, proposed) }
    }
    return send(command) { .respond(self.response($0, fields, proposed)) }
  }

  /// Submits a command and passes its reply and log index to `then`. A rejection becomes an error
  /// response unless `rejected` returns an action.
  func submit(
    _ command: Command, rejected: @escaping @Sendable (Rejection) -> Action? = { _ in nil },
    then: @escaping @Sendable (Reply, UInt64) -> Action,
    proposed: @escaping ProposalFields = { _, _ in }
  ) -> Action {
    send(command) { outcome in
      if case .reply(let reply, let index, _) = outcome {
        switch reply {
        case .rejected(let rejection):
          if let action = rejected(rejection) { return action }
        // The command awaits approval, so the follow-up must not run.
        case .proposed: break
        default: return then(reply, index)
        }
      }
      return .respond(self.response(outcome, { _, _ in }, proposed))
    }
  }

  /// Returns this request as one that the caller's passkey may authorise.
  func passkeyRequest(needsVerification: Bool = false) -> PasskeyRequest {
    PasskeyRequest(
      request, session: caller.key, party: authenticator?.relyingParty,
      needsVerification: needsVerification)
  }

  /// Returns the code in `X-Castle-Code`, or `nil` if there is none.
  func code() throws(AdminFailure) -> LoginCode? {
    guard let text = request.browser?.code, !text.isEmpty else { return nil }
    guard let code = LoginCode(text) else {
      throw AdminFailure(400, "the code must be a 6-digit authenticator code or a recovery code")
    }
    return code
  }

  /// Submits a command, with a second-factor proof if the request carries a code or a passkey's response, and continues
  /// with its outcome.
  func send(_ command: Command, then: @escaping @Sendable (WriteOutcome) -> Action) -> Action {
    let id = retryID(of: command)
    @Sendable func submit(_ proof: Proof?, then: @escaping @Sendable (WriteOutcome) -> Action)
      -> Action
    {
      let proven = proof.map { Command.proven(ProvenCommand(proof: $0, command: command)) }
      return request(proven ?? command, id: id).map { .submit($0, then: then) } ?? Self.tooLong
    }
    guard case .user(let login) = caller, let authenticator, !command.skipsProof else {
      return submit(nil, then: then)
    }
    let passkey = passkeyRequest(needsVerification: command.needsVerification)
    let code: LoginCode?
    do throws(AdminFailure) { code = try self.code() } catch {
      return .respond(AdminResponse.error(error))
    }
    guard code != nil || passkey.isSigned else {
      return submit(nil) { outcome in
        guard case .reply(.rejected(.proofMissing), _, _) = outcome else { return then(outcome) }
        return self.challenge(passkey, login, authenticator.vault, otherwise: then(outcome))
      }
    }
    return authenticator.prove(
      code, or: passkey, login, at: time,
      failed: { failure in
        guard let id else { return failure }
        return failure.replaying(RequestID(bytes: id)) {
          then(.reply($0, index: $1, stamp: self.time))
        }
      }, then: { submit($0, then: then) })
  }

  /// Offers the operator's passkeys, if there are any, for a command that lacks a second factor.
  private func challenge(
    _ passkey: PasskeyRequest, _ login: OperatorLogin, _ vault: Vault, otherwise: Action
  ) -> Action {
    .withState { model in
      let user = model.catalog.directory.user(login.user.id) ?? login.user
      let error = try PasskeyCheck(passkey, of: user, model, vault, at: self.time).missingFactor
      return error == .code ? otherwise : .respond(error.response)
    }
  }

  /// Returns the request id that retries of this request share, or `nil` without an `Idempotency-Key`.
  ///
  /// The id covers the second factor, because a rejection for a missing one is stored too. It covers the command,
  /// because a request may submit several, and a reply must not be shown with a secret that was generated later.
  private func retryID(of command: Command) -> [UInt8]? {
    guard let headers = request.browser, let key = headers.idempotencyKey else { return nil }
    var w = ByteWriter(capacity: 256)
    w.u64(caller.key.value)
    for part in [key, headers.code ?? "", headers.passkey ?? ""] { w.raw(SHA256.of(part.utf8)) }
    CommandCodec.encode(inner: command, into: &w)
    return SHA256.of(w.bytes)
  }

  /// Builds the request, by default with a random id.
  func request(_ command: Command, as key: KeyID? = nil, id: [UInt8]? = nil) -> Request? {
    let header = CommandHeader(
      requestID: RequestID(bytes: id ?? Random.bytes(32)), key: key ?? caller.key, timestamp: 0,
      deadline: time + AdminAPI.timeout)
    var request = Request(header: header, command: command)
    request.mayBeRetry = id != nil && self.request.browser?.isFirstAttempt != true
    // The handlers already limit field lengths. Check again, because an undecodable command in the
    // log would permanently stop `apply` on every node.
    return CommandCodec.roundTrips(request) ? request : nil
  }

  /// Builds the request for an audit record of a cluster operation. Once logins are mandatory, the admin token may not
  /// write records, so the node writes them.
  func request(recording note: AuditNote) -> Request? {
    request(
      .users(.note(note)),
      as: caller.key == .admin && catalog.directory.policy.requiresUsers ? .edge : nil)
  }

  static var tooLong: Action {
    .respond(AdminResponse.error(AdminFailure(400, "a field of the command is too long")))
  }

  /// Returns the response for an outcome, as `AdminResponse.of` does, with errors that suit this caller and route.
  func response(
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
    case (.behaviourRefused, _)
    where ![AdminAPI.prefix + "behaviour", AdminAPI.prefix + "level"].contains(request.path):
      Self.behaviourTooOld
    default: nil
    }
  }

  static let behaviourTooOld = AdminFailure(
    409, "this request needs a newer behaviour version; run 'exctl settings behaviour'")

  static let operatorRequired = AdminFailure(
    403, "this requires an operator: log in instead of using the admin token", code: "person")
}

extension Command {
  /// Whether the command is sent without a second-factor proof. Either the request sends several
  /// commands and the first would consume the code, or the command sets the behaviour version,
  /// which nodes recognise only without a proof around it.
  fileprivate var skipsProof: Bool {
    switch self {
    case .cancelAllOrders, .setBehaviour, .users(.note), .users(.setSecret), .users(.reseal),
      .users(.identity(.reseal)), .users(.issueLink), .funds(.books(.reseal)):
      true
    default: false
    }
  }

  /// Whether the command makes, permits or approves a withdrawal, redirects funds or an account, or approves a proposal
  /// (`PasskeyRequest`).
  fileprivate var needsVerification: Bool {
    switch self {
    case .withdraw, .requestWithdrawal, .funds(.correct), .funds(.books), .users(.recover): true
    case .createKey(let create): create.permissions.contains(.withdraw)
    case .funds(.custody(.reviewDeposit(let review))): review.action == .return
    case .moveWithdrawal(let move): move.state == .approved
    case .users(.decide(let decide)): decide.agrees
    default: false
    }
  }
}
