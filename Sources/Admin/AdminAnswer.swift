// AdminAnswer: converts command outcomes and errors to admin API responses.
//
// Invariant: a response says "not executed" only if the command can never take effect; otherwise it
// reports an unknown outcome (504).
// Not here: each route's response fields (AdminAccounts, AdminMarkets).

import Gateway
import Schema

/// Builds admin API responses.
enum AdminAnswer {
  /// Returns `{"error": message}` with the failure's HTTP status and its `code`, if any.
  static func error(_ failure: AdminFailure) -> Response {
    .json(status: failure.status) { w in
      w.object {
        $0.field("error", failure.message)
        if let code = failure.code { $0.field("code", code) }
      }
    }
  }

  /// Returns the response for a command's outcome. `answer` writes the fields of a successful
  /// response. `proposed` writes additional fields if the command awaits approval.
  static func of(
    _ outcome: WriteOutcome, _ answer: (Reply, inout JSONWriter) -> Void,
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
      return at(index, .json { w in w.object { answer(reply, &$0) } })
    case .expired:
      return error(AdminFailure(503, "not executed: its time ran out before it was committed"))
    case .overloaded:
      return error(AdminFailure(503, "not executed: too many requests are under way"))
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
    let answer = Response.json(capacity: 4096) { w in
      w.object { w in
        w.key(name)
        w.array { w in for element in elements { w.object { write(element, &$0) } } }
        rest(&w)
      }
    }
    return at(index, answer)
  }

  /// Tags a response with the log index that it reflects.
  static func at(_ index: UInt64, _ answer: Response) -> Response {
    var answer = answer
    answer.index = index
    return answer
  }

  /// Returns the HTTP status and message for an engine rejection.
  static func failure(of rejection: Rejection) -> AdminFailure {
    switch rejection {
    case .accountUnknown: AdminFailure(404, "no such account")
    case .assetUnknown: AdminFailure(404, "no such asset")
    case .symbolUnknown: AdminFailure(404, "no such symbol")
    case .keyUnknown: AdminFailure(404, "no such key")
    case .accountExists: AdminFailure(409, "an account with this name exists")
    case .apiKeyExists: AdminFailure(409, "this API key exists")
    case .assetExists: AdminFailure(409, "the asset exists with another scale")
    case .symbolExists: AdminFailure(409, "the symbol exists")
    case .fundsIDReused: AdminFailure(409, "the id was used with other contents")
    case .insufficientBalance: AdminFailure(409, "the account's free balance is too small")
    case .limitReached: AdminFailure(409, "a limit of the engine is reached")
    case .invalidDefinition: AdminFailure(400, "the definition is outside of what the engine takes")
    case .amountInvalid:
      AdminFailure(400, "the amount is above what the venue can hold of one asset (2^61 units)")
    case .permissionsExceedAccount:
      AdminFailure(400, "a key cannot have permissions that its account lacks")
    case .withdrawalUnknown: AdminFailure(404, "no such withdrawal")
    case .withdrawalStateRefused:
      AdminFailure(409, "from its present state the withdrawal cannot go there")
    case .levelRefused:
      AdminFailure(
        409, "the behaviour version can only be raised, and up to what this program knows")
    case .featureRefused: AdminFailure(409, "this is switched off")
    case .personUnknown: AdminFailure(404, "no such person")
    case .personExists: AdminFailure(409, "this name is taken, or the account has an owner")
    case .personStateRefused: AdminFailure(409, "the present state does not allow this")
    case .personKept:
      AdminFailure(409, "this person's data is kept for longer: keepDays of 'exctl people policy'")
    case .secretOutdated:
      AdminFailure(409, "the cluster has had another secret since this began: do it again")
    case .proofMissing: AdminFailure(401, "enter the code of your app", code: "code")
    case .proofOutdated: AdminFailure(409, "your login details have changed: log in again")
    case .proofUsed:
      AdminFailure(409, "this code was used: wait for the next one", code: "used")
    case .roleMissing: AdminFailure(403, "your roles do not allow this", code: "role")
    case .proposalUnknown: AdminFailure(404, "no such proposal: it was decided, or has ended")
    case .proposalOutdated:
      AdminFailure(
        409, "these terms or credentials changed after the proposal: refuse it and propose again")
    case .sessionUnknown: AdminFailure(401, "your login has ended: log in", code: "login")
    case .networkClosed:
      AdminFailure(409, "the network is closed, or nothing of the asset is allowed at this level")
    case .addressesOut: AdminFailure(409, "the network has no unused address left")
    case .addressUnknown: AdminFailure(404, "the address is nobody's")
    case .depositDiffers: AdminFailure(409, "other contents were reported of this deposit")
    case .depositCredited:
      AdminFailure(409, "it was credited before, and the chain says something else now: look at it")
    case .reversalUnknown:
      AdminFailure(404, "no reversal has this id; 'exctl reversal list' shows the open ones")
    case .claimedByOther: AdminFailure(409, "another connector has claimed the withdrawal")
    case .deadlinePassed: AdminFailure(503, "not executed: its time ran out")
    case .engineFault: AdminFailure(500, "the engine met a fault and undid the command")
    default: AdminFailure(400, "refused: \(rejection)")
    }
  }
}
