// PasskeyHandlers: admin routes with which operators list, add and remove their own passkeys.
//
// Not here: the steps shared with customers (PasskeyEnrolment), using a passkey (AdminContext+Commands).

import Gateway
import Market
import Schema
import Support

/// The routes for the caller's passkeys.
struct PasskeyHandlers: AdminHandlers {
  let context: AdminContext

  /// Returns `{site, passkeys: [{number, name, site, added, used}]}`. The first `site` is the relying party's id.
  func list() throws(AdminRequestError) -> Action {
    let (login, authenticator, _) = try caller()
    return .reading { model in
      let stored = try StoredPasskeys(of: login.user, model, authenticator.vault, at: context.time)
      return AdminResponse.object(at: model.appliedIndex) { w in
        w.field("site", optional: authenticator.relyingParty?.id)
        stored.write(to: &w)
      }
    }
  }

  /// `{password}` and a second factor -> the options for `navigator.credentials.create`.
  func begin() throws(AdminRequestError) -> Action {
    let (_, _, enrolment) = try caller()
    return try prove(needsVerification: true)(enrolment.begin)
  }

  /// `{name, clientDataJSON, attestationObject}` -> `{number}`.
  func add() throws(AdminRequestError) -> Action {
    let (_, _, enrolment) = try caller()
    let sent = try context.readBody { fields throws(AdminFailure) in
      PasskeyEnrolment.Registration(
        name: try fields.text("name"), clientData: try fields.text("clientDataJSON"),
        attestation: try fields.text("attestationObject"))
    }
    return enrolment.finish(sent)
  }

  /// `{password}` and a second factor -> `{}`.
  func remove(_ number: String) throws(AdminRequestError) -> Action {
    let (_, _, enrolment) = try caller()
    let prove = try prove()
    return enrolment.checkRemoval(of: number) { number in prove { enrolment.remove(number, $0) } }
  }

  private func caller() throws(AdminRequestError) -> (
    OperatorLogin, OperatorAuthenticator, PasskeyEnrolment
  ) {
    guard case .user(let login) = context.caller else {
      throw .failure(AdminContext.operatorRequired)
    }
    let authenticator = try context.requireAuthenticator()
    let enrolment = PasskeyEnrolment(
      login.session, context.passkeyRequest(), device: Device(of: context.request),
      authenticator.vault, UserSteps(time: context.time))
    return (login, authenticator, enrolment)
  }

  /// Reads the credentials, and returns the step that verifies them and continues with their proof.
  private func prove(needsVerification: Bool = false) throws(AdminRequestError)
    -> @Sendable (@escaping @Sendable (Proof) -> Action) -> Action
  {
    let (login, authenticator, _) = try caller()
    let (password, code) = try context.readBody { fields throws(AdminFailure) in
      (try fields.text("password"), try context.code())
    }
    let (request, time) = (
      context.passkeyRequest(needsVerification: needsVerification), context.time
    )
    return { then in
      guard code != nil || request.isSigned else {
        return authenticator.flow.requireFactor(of: login.user.id, request, UserSteps(time: time))
      }
      return authenticator.prove(code, or: request, password: password, login, at: time, then: then)
    }
  }
}
