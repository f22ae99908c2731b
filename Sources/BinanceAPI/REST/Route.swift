// Route: a row of the REST API's route table.
//
// Not here: the list of routes (RouteTable), responses (the handlers).

import Gateway

/// An operation with its HTTP method and path.
public struct Route: RouteRow {
  public let method: String
  public let path: String
  public let operation: Operation

  init(
    _ method: String, _ path: String, _ endpoint: Endpoint, _ access: Operation.Access,
    weight: Int = 1, _ parameters: [ParameterName] = []
  ) {
    self.method = method
    self.path = path
    operation = Operation(
      endpoint, access, method: method, name: path, weight: weight, parameters: parameters,
      isStrict: path.hasPrefix("/api/") || path.hasPrefix("/castle/"))
  }
}
