// WriteRenderer: turns the outcome of a write into its response.
//
// Single orders and cancels are most of the load, so their renderer is a plain record. Other writes use a closure.
// Invariant: an endpoint that costs no request weight on success is still charged its weight on failure.
// Not here: error codes (ErrorCode), the format of an order (OrderJSON).

import Schema

/// Renders the response to one write.
public struct WriteRenderer: Sendable {
  private enum Source {
    case order(OrderFormat, WriteErrors)
    case closure(@Sendable (WriteOutcome) -> Response)
  }

  private let source: Source

  package init(_ format: OrderFormat, _ errors: WriteErrors) { source = .order(format, errors) }

  init(_ render: @escaping @Sendable (WriteOutcome) -> Response) { source = .closure(render) }

  public func callAsFunction(_ outcome: WriteOutcome) -> Response {
    switch source {
    case .order(let format, let errors): errors.response(to: outcome, format.response)
    case .closure(let render): render(outcome)
    }
  }

  /// Returns the response to a successful order or cancel, which it reads in place. Returns `nil` for any other write
  /// or reply, whose outcome must be decoded.
  public func response(to reply: EncodedReply) -> Response? {
    guard case .order(let format, let errors) = source, let order = format.body(of: reply) else {
      return nil
    }
    var response = Response(order: order)
    (response.index, response.limits) = (reply.index, errors.limits)
    return response
  }
}

/// Renders the failures of an account's write with Binance's errors.
package struct WriteErrors: Sendable {
  private let kind: RequestKind
  fileprivate let limits: OrderLimits
  /// The request weight of a failure.
  private let weight: Int

  package init(_ kind: RequestKind, _ limits: OrderLimits, weight: Int) {
    (self.kind, self.limits, self.weight) = (kind, limits, weight)
  }

  /// Returns the response to an outcome. `success` renders a reply other than a rejection, or returns `nil` if the
  /// reply does not match the command.
  package func response(to outcome: WriteOutcome, _ success: (Reply) -> Response?) -> Response {
    var response: Response
    switch outcome {
    case .reply(.rejected(let rejection), let index, let stamp):
      response = .error(ErrorCode.error(rejection, kind: kind, limits: limits, stamp: stamp))
      response.index = index
    case .reply(let reply, let index, _):
      if var done = success(reply) {
        // One half of a cancel-replace may have failed.
        if done.status != 200 { done.weight = weight }
        done.index = index
        done.limits = limits
        return done
      }
      response = .error(ErrorCode.unknown)
    case .expired: response = .error(ErrorCode.expired)
    case .unknown: response = .error(ErrorCode.unknown)
    case .overloaded: response = .error(ErrorCode.overloaded)
    // Occurs only for operator commands.
    case .refused: response = .error(.notSupported)
    case .noLeader: response = .error(ErrorCode.noLeader)
    }
    response.weight = weight
    return response
  }
}
