// AdminResponse: converts command outcomes and errors to admin API responses.
//
// Invariant: a response says "not executed" only if the command can never take effect; otherwise it
// reports an unknown outcome (504).
// Not here: each route's response fields (the handlers), the message for each rejection (Rejection+AdminFailure).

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

  static func rejected(_ rejection: Rejection) -> Response { error(rejection.adminFailure) }

  static var unreadable: Response { error(AdminFailure(500, "the stored state could not be read")) }

  /// The response to a change whose preparation could not read the state.
  static var notRead: Response {
    error(AdminFailure(503, "not executed: the state could not be read; retry later"))
  }

  /// Returns the response for a command's outcome. `fields` writes the fields of a successful
  /// response. `proposed` writes additional fields if the command awaits approval.
  static func of(
    _ outcome: WriteOutcome, _ fields: (Reply, inout JSONWriter) -> Void,
    proposed: (UInt64, inout JSONWriter) -> Void = { _, _ in }
  ) -> Response {
    switch outcome {
    case .reply(.rejected(let rejection), let index, _):
      return at(index, rejected(rejection))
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
}

extension Action {
  /// Continues with the current state, and responds with 500 if it cannot be read.
  static func withState(_ then: @escaping @Sendable (ReadModel) throws -> Action) -> Action {
    withState(failure: AdminResponse.unreadable, then)
  }

  /// Continues with the current state, and responds with `failure` if it cannot be read.
  static func withState(
    failure: Response, _ then: @escaping @Sendable (ReadModel) throws -> Action
  ) -> Action {
    .readState(then: { (try? then($0)) ?? .respond(failure) }, failure: failure)
  }
}

extension AuditScan {
  /// Continues with the results. No change may precede it, because its failure says that nothing was executed.
  func run(then: @escaping @Sendable ([Found], ReadModel) throws -> Action) -> Action {
    run(
      failure: AdminResponse.error(
        AdminFailure(503, "not executed: the audit log could not be read; retry later")),
      unreadable: .respond(AdminResponse.unreadable), then: then)
  }
}
