// CrossOrigin: CORS headers that let pages on any origin read public data.
//
// Invariant: responses that require a key are never readable from another origin.
// Not here: which data is public (Operation).

import Gateway

/// The headers of the CORS protocol.
enum CrossOrigin {
  private static let allowAnyOrigin = ("Access-Control-Allow-Origin", "*")

  /// The response to a preflight request.
  static var preflight: Response {
    var response = Response(body: Array("{}".utf8))
    response.headers = [
      allowAnyOrigin, ("Allow", "GET, HEAD, OPTIONS"),
      ("Access-Control-Allow-Methods", "GET, HEAD"),
      ("Access-Control-Allow-Headers", "Content-Type, X-MBX-APIKEY, X-MBX-TIME-UNIT"),
      ("Access-Control-Max-Age", "86400"),
    ]
    return response
  }

  /// Makes the action's response, including errors, readable from any origin.
  static func allowingAnyOrigin(_ action: Action) -> Action {
    action.mapResponse { response in
      var response = response
      response.headers.append(allowAnyOrigin)
      return response
    }
  }
}
