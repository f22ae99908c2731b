// CustomerCall+Passkeys: lets customers list, add and remove their passkeys.
//
// Not here: the steps shared with operators (PasskeyEnrolment), using a passkey (PasskeyCheck).

import Gateway
import Market
import Schema

extension CustomerCall {
  private func enrolment(_ caller: AuthenticatedUser) -> PasskeyEnrolment {
    PasskeyEnrolment(
      caller.session, passkeyRequest(in: caller.session.id), device: device, vault, steps)
  }

  /// Returns `{passkeys: [{number, name, site, added, used}]}`.
  func listPasskeys(_ caller: AuthenticatedUser) -> Action {
    read(caller) { [vault, time] model, user in
      let stored = try StoredPasskeys(of: user, model, vault, at: time)
      return .json { $0.object { stored.write(to: &$0) } }
    }
  }

  /// `{password, code?}` -> the options for `navigator.credentials.create`.
  func beginPasskey(_ caller: AuthenticatedUser) throws(UserError) -> Action {
    let sent = try CustomerFields.read(request.body, ProofFields.init)
    let enrolment = enrolment(caller)
    try enrolment.checkAvailable()
    return try prove(sent, caller, needsPassword: true, needsVerification: true) {
      proof, _, _ throws(UserError) in
      enrolment.begin(proof)
    }
  }

  /// `{name, clientDataJSON, attestationObject}` -> `{number, recoveryCodes?}`.
  func addPasskey(_ caller: AuthenticatedUser) throws(UserError) -> Action {
    let sent = try CustomerFields.read(request.body) { fields throws(UserError) in
      PasskeyEnrolment.Registration(
        name: try fields.text("name"), clientData: try fields.text("clientDataJSON"),
        attestation: try fields.text("attestationObject"))
    }
    return enrolment(caller).finish(sent)
  }

  /// `{password, code?}` -> `{}`.
  func removePasskey(_ number: String, _ caller: AuthenticatedUser) throws(UserError) -> Action {
    let sent = try CustomerFields.read(request.body, ProofFields.init)
    let enrolment = enrolment(caller)
    return enrolment.checkRemoval(of: number) { [self] number in
      try prove(sent, caller, needsPassword: true) { proof, _, _ throws(UserError) in
        enrolment.remove(number, proof)
      }
    }
  }
}
