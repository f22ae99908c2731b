// AdminWrites: commands of the admin port, under the name of whoever sends them.
//
// Invariant: a command that an operator sent a code with goes out with the proof, which `apply` uses up.
// Not here: what the commands are (the handlers), who may send them (Engine's Permits).

import Gateway
import Schema

/// Who sends a request to the admin port.
enum AdminCaller: Sendable {
  /// Who has the admin token, so somebody without a name.
  case token
  case person(OperatorLogin)

  var key: KeyID {
    switch self {
    case .token: .admin
    case .person(let login): login.session.id
    }
  }
}

extension AdminContext {
  /// Writes additional members of the 202 response, given the proposal's number. Only the proposer sees that response,
  /// so it delivers secrets that start to work once the proposal is approved.
  typealias ProposalMembers = @Sendable (UInt64, inout JSONWriter) -> Void

  /// Submits a command, and answers what `answer` writes of a reply that is no refusal.
  func write(
    _ command: Command, answer: @escaping @Sendable (Reply, inout JSONWriter) -> Void,
    proposed: @escaping ProposalMembers = { _, _ in }
  ) -> Action {
    proving(command) { command in
      guard let request = self.request(command) else { return Self.tooLong }
      return .write(request) { self.response($0, answer, proposed) }
    }
  }

  /// Submits a command, and goes on with its reply and the log index that it got. Refusals are answered, unless
  /// `refused` knows how to go on.
  func submit(
    _ command: Command, refused: @escaping @Sendable (Rejection) -> Action? = { _ in nil },
    then: @escaping @Sendable (Reply, UInt64) -> Action,
    proposed: @escaping ProposalMembers = { _, _ in }
  ) -> Action {
    proving(command) { command in
      guard let request = self.request(command) else { return Self.tooLong }
      return .submit(request) { outcome in
        if case .reply(let reply, let index, _) = outcome {
          switch reply {
          case .rejected(let rejection):
            if let action = refused(rejection) { return action }
          // What was to follow has to wait, too.
          case .proposed: break
          default: return then(reply, index)
          }
        }
        return .respond(self.response(outcome, { _, _ in }, proposed))
      }
    }
  }

  /// Puts the proof around a command that came with a code.
  private func proving(
    _ command: Command, _ submit: @escaping @Sendable (Command) -> Action
  ) -> Action {
    guard case .person(let login) = caller, let door, let text = request.browser?.code,
      !text.isEmpty, !command.isStep
    else { return submit(command) }
    guard let code = LoginCode(text) else {
      return .respond(
        AdminAnswer.error(
          AdminFailure(400, "the code must be the 6 digits of your app, or a recovery code")))
    }
    return door.prove(code, login, at: time) { proof in
      submit(.proven(ProvenCommand(proof: proof, command: command)))
    }
  }

  /// The request id is random: what must not run twice is idempotent by itself.
  func request(_ command: Command) -> Request? {
    let header = CommandHeader(
      requestID: RequestID(bytes: Random.bytes(32)), key: caller.key, timestamp: 0,
      deadline: time + AdminAPI.patience)
    let request = Request(header: header, command: command)
    // The handlers bound their fields; this is the last look, because a command in the log that cannot be read back
    // would end `apply` on every node for good.
    return CommandCodec.reads(request) ? request : nil
  }

  private static var tooLong: Action {
    .respond(AdminAnswer.error(AdminFailure(400, "a field of the command is too long")))
  }

  private func response(
    _ outcome: WriteOutcome, _ answer: (Reply, inout JSONWriter) -> Void,
    _ proposed: ProposalMembers
  ) -> Response {
    if case .overloaded = outcome, !status.ready {
      return AdminAnswer.error(AdminFailure(503, "not executed: \(status.reason)"))
    }
    if case .reply(.rejected(let rejection), let index, _) = outcome,
      let failure = failure(of: rejection)
    {
      return AdminAnswer.at(index, AdminAnswer.error(failure))
    }
    return AdminAnswer.of(outcome, answer, proposed: proposed)
  }

  /// What a refusal means to this caller, where that is more than it means to all.
  private func failure(of rejection: Rejection) -> AdminFailure? {
    switch (rejection, caller) {
    case (.roleMissing, .token): Self.personMissing
    case (.levelRefused, _)
    where !request.path.hasSuffix("/level") && !request.path.hasSuffix("/behaviour"):
      AdminFailure(409, "this needs a newer behaviour version: 'exctl settings behaviour'")
    default: nil
    }
  }

  static let personMissing = AdminFailure(
    403, "this takes a person: log in instead of using the admin token", code: "person")
}

extension Command {
  /// Takes no code: one of several that a request sends, of which the first would use it up, or the behaviour version,
  /// which nodes have to see as it is.
  fileprivate var isStep: Bool {
    switch self {
    case .cancelAllOrders, .setBehaviour, .people(.note), .people(.setSecret), .people(.reseal):
      true
    default: false
    }
  }
}
