// AdminResponse: converts command outcomes and errors to admin API responses.
//
// Invariant: a response says "not executed" only if the command can never take effect; otherwise it
// reports an unknown outcome (504).
// Not here: each route's response fields (the handlers).

import Gateway
import Market
import Schema
import Support

/// Builds admin API responses.
enum AdminResponse {
  /// Returns `{"error": message}` with the failure's HTTP status and its `code`, if any.
  static func error(_ failure: AdminFailure) -> Response {
    .json(status: failure.status) { w in
      w.object {
        $0.field("error", failure.message)
        if let code = failure.code { $0.field("code", code) }
      }
    }
  }

  static var unreadable: Response { error(AdminFailure(500, "the stored state could not be read")) }

  /// Returns the response for a command's outcome. `fields` writes the fields of a successful
  /// response. `proposed` writes additional fields if the command awaits approval.
  static func of(
    _ outcome: WriteOutcome, _ fields: (Reply, inout JSONWriter) -> Void,
    proposed: (UInt64, inout JSONWriter) -> Void = { _, _ in }
  ) -> Response {
    switch outcome {
    case .reply(.rejected(let rejection), let index, _):
      return at(index, error(failure(of: rejection)))
    case .reply(.proposed(let number), let index, _):
      let response = Response.json(status: 202) { w in
        w.object { w in
          w.field("proposal", number)
          proposed(number, &w)
        }
      }
      return at(index, response)
    case .reply(let reply, let index, _):
      return at(index, .json { w in w.object { fields(reply, &$0) } })
    case .expired:
      return error(AdminFailure(503, "not executed: timed out before it was committed"))
    case .overloaded:
      return error(AdminFailure(503, "not executed: too many requests in progress; retry later"))
    case .refused(let reason):
      return error(AdminFailure(409, reason))
    case .noLeader:
      return error(AdminFailure(503, "not executed: the cluster has no leader"))
    case .unknown:
      return error(AdminFailure(504, "outcome unknown: it may or may not have been executed"))
    }
  }

  /// Returns `{name: [...]}` as of log index `index`. `write` writes each element's fields, and
  /// `rest` writes the fields after the array.
  static func list<Element>(
    _ name: StaticString, _ elements: [Element], at index: UInt64,
    rest: (inout JSONWriter) -> Void = { _ in }, _ write: (Element, inout JSONWriter) -> Void
  ) -> Response {
    let response = Response.json(capacity: 4096) { w in
      w.object { w in
        w.key(name)
        w.array { w in for element in elements { w.object { write(element, &$0) } } }
        rest(&w)
      }
    }
    return at(index, response)
  }

  /// Tags a response with the log index that it reflects.
  static func at(_ index: UInt64, _ response: Response) -> Response {
    var response = response
    response.index = index
    return response
  }

  /// Returns the HTTP status and message for an engine rejection.
  static func failure(of rejection: Rejection) -> AdminFailure {
    switch rejection {
    case .accountUnknown: AdminFailure(404, "no such account")
    case .assetUnknown: AdminFailure(404, "no such asset")
    case .symbolUnknown: AdminFailure(404, "no such symbol")
    case .keyUnknown: AdminFailure(404, "no such key")
    case .accountExists: AdminFailure(409, "an account with this name already exists")
    case .apiKeyExists: AdminFailure(409, "this API key already exists")
    case .assetExists: AdminFailure(409, "the asset already exists with a different scale")
    case .symbolExists: AdminFailure(409, "the symbol already exists")
    case .fundsIDReused:
      AdminFailure(409, "the id was already used for a different request; use a new id")
    case .insufficientBalance: AdminFailure(409, "the account's free balance is insufficient")
    case .limitReached:
      AdminFailure(409, "the exchange already has the maximum number of records of this kind")
    case .invalidDefinition:
      AdminFailure(400, "a value in the request is outside its allowed range")
    case .amountInvalid:
      AdminFailure(400, "the amount exceeds the maximum total of one asset (2^61 units)")
    case .permissionsExceedAccount:
      AdminFailure(400, "a key cannot have permissions that its account lacks")
    case .withdrawalUnknown: AdminFailure(404, "no such withdrawal")
    case .withdrawalStateRefused:
      AdminFailure(409, "the withdrawal's current state does not allow this change")
    case .levelRefused:
      AdminFailure(
        409, "the behaviour version can only be raised, up to the newest that this binary supports")
    case .featureRefused: AdminFailure(409, "this feature is disabled")
    case .personUnknown: AdminFailure(404, "no such user")
    case .personExists:
      AdminFailure(409, "this name is already in use, or the account already has an owner")
    case .personStateRefused: AdminFailure(409, "the user's current state does not allow this")
    case .personKept:
      AdminFailure(
        409, "the user's retention period has not ended; see keepDays in 'exctl people policy'")
    case .secretOutdated:
      AdminFailure(409, "the cluster secret changed during this request; retry it")
    case .proofMissing: AdminFailure(401, "enter your authenticator code", code: "code")
    case .proofOutdated: AdminFailure(409, "your login details have changed: log in again")
    case .proofUsed:
      AdminFailure(409, "this code was already used: wait for the next one", code: "used")
    case .roleMissing: AdminFailure(403, "your roles do not allow this", code: "role")
    case .proposalUnknown:
      AdminFailure(404, "no such proposal: it was already decided or has expired")
    case .proposalOutdated:
      AdminFailure(
        409,
        "the affected settings or credentials changed after the proposal; reject it and propose again"
      )
    case .sessionUnknown:
      AdminFailure(401, "your session has expired or was ended: log in again", code: "login")
    case .networkClosed:
      AdminFailure(409, "the network is closed, or the daily limit is 0 at this verification level")
    case .addressesOut:
      AdminFailure(
        409, "the network has no unused deposit addresses; add some with 'exctl address add'")
    case .addressUnknown: AdminFailure(404, "the address is not assigned to any account")
    case .depositDiffers:
      AdminFailure(409, "this deposit was already reported with different details")
    case .depositCredited:
      AdminFailure(
        409, "this report contradicts a deposit that was credited before; review the deposit")
    case .reversalUnknown:
      AdminFailure(404, "no reversal has this id; 'exctl reversal list' shows the open ones")
    case .claimedByOther: AdminFailure(409, "another connector has claimed the withdrawal")
    case .deadlinePassed: AdminFailure(503, "not executed: the request timed out")
    case .engineFault: AdminFailure(500, "internal engine error; the command was rolled back")
    default: custodyFailure(of: rejection) ?? AdminFailure(400, "rejected: \(rejection)")
    }
  }
}

extension Action {
  /// Continues with the current state, and responds with 500 if it cannot be read.
  static func withState(_ then: @escaping @Sendable (ReadModel) throws -> Action) -> Action {
    .readState(
      then: { (try? then($0)) ?? .respond(AdminResponse.unreadable) },
      failure: AdminResponse.unreadable)
  }
}
