// HandlerResult: the input and output types of endpoint handlers.
//
// Handlers have no side effects: they run before the signature is verified, and their result is
// discarded if it is invalid.
// Not here: the handlers (Orders, OrderQueries, AccountQueries, GeneralEndpoints, SAPI), the order of checks
// (RequestPipeline).

import Gateway
import Market
import Reserves
import Schema

/// The account and key that signed a request.
struct Caller: Sendable {
  var account: AccountInfo
  var sharedKey: SharedKey
  /// The names under which the account sees networks.
  var networkNames: NetworkNames
  /// The permanent id for a withdrawal or transfer that the client has not named. Copies of a request share it.
  var movementID = ""

  @inline(__always) var key: KeyInfo { sharedKey.info }
}

/// A handler's result. RequestPipeline adds signature verification, headers and error handling.
enum HandlerResult: Sendable {
  case respond(Response)
  case read(linearizable: Bool, @Sendable (ReadModel) throws -> Response)
  /// Reads the state, then continues with the returned result. See `Payer.sameQuery` for `isSameQuery`.
  case readState(isSameQuery: Bool = false, @Sendable (ReadModel) throws -> HandlerResult)
  /// Continues a long read whose first step was `readState`, or starts a public one.
  case steps(Action)
  /// Reads the proof of liabilities, which is `nil` if none is published.
  case readProof(@Sendable (ProofFile?) throws -> Response)
  /// Submits a command. `success` renders a successful reply, or returns `nil` if the reply does
  /// not match the command.
  case write(Command, kind: RequestKind, success: @Sendable (Reply) -> Response?)
  /// Like `write`, for a single new order or cancel.
  case order(Command, kind: RequestKind, OrderFormat)

  var isWrite: Bool {
    switch self {
    case .write, .order: true
    default: false
    }
  }
}

extension HandlerResult {
  /// Calls `step` in successive turns of the publisher until it returns a result. A turn that waits for the archive is
  /// repeated with the same state.
  static func inSteps<State: Sendable>(
    _ state: State, _ step: @escaping @Sendable (inout State, ReadModel) throws -> Action?
  ) -> HandlerResult {
    .readState { model in
      var state = state
      guard let action = try step(&state, model) else { return inSteps(state, step) }
      return .steps(
        action.mapResponse { [index = model.appliedIndex] in
          var response = $0
          response.index = index
          return response
        })
    }
  }

  /// Returns a fixed JSON response.
  static func constant(_ json: StaticString) -> HandlerResult {
    .respond(Response(body: json.withUTF8Buffer { Array($0) }))
  }
}
