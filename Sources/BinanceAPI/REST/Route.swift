// Route: the HTTP method and path of an operation.
//
// Not here: the list of routes (RouteTable), responses (the handlers).

/// An operation with its HTTP method and path.
public struct Route: Sendable {
  public let method: String
  public let path: String
  public let operation: Operation

  init(
    _ method: String, _ path: String, _ endpoint: Endpoint, _ security: Operation.Security = .none,
    weight: Int = 1, _ parameters: [StaticString] = []
  ) {
    self.method = method
    self.path = path
    operation = Operation(
      endpoint: endpoint, security: security, weight: weight, parameters: parameters,
      isStrict: path.hasPrefix("/api/") || path.hasPrefix("/castle/"))
  }
}
