// BitcoinRPC: calls a Bitcoin-family node over JSON-RPC.
//
// Invariant: an error that affects every call becomes a pause, so it is never mistaken for the
// node's verdict on one transaction.

import Remote
import Support
import Wire

/// A JSON-RPC client for one node.
struct BitcoinRPC {
  /// The node's error codes, from Bitcoin Core's `rpc/protocol.h`.
  enum Code {
    static let walletError: Int64 = -4
    static let notFound: Int64 = -5
    static let invalidParameter: Int64 = -8
    static let labelUnknown: Int64 = -11
    static let walletNotLoaded: Int64 = -18
    static let undecodable: Int64 = -22
    static let alreadyMined: Int64 = -27
    static let warmingUp: Int64 = -28
    static let methodUnknown: Int64 = -32_601
  }

  private static let seconds = 60.0

  let url: NodeURL
  let cookieFile: String

  /// Calls a method, of the named wallet if there is one, and returns its result.
  func call(_ method: String, _ parameters: JSONValue..., wallet: String? = nil) throws -> JSONValue
  {
    try call(method, parameters: .array(parameters), wallet: wallet)
  }

  /// Calls a method with an array of parameters, or with an object of named ones.
  func call(_ method: String, parameters: JSONValue, wallet: String?) throws -> JSONValue {
    let target = wallet.map { "/wallet/" + percentEncoded(component: $0.utf8) } ?? "/"
    var request = HTTPClientRequest("POST", url, target: target, seconds: Self.seconds)
    request.headers = [
      ("Authorization", try authorization()), ("Content-Type", "application/json"),
    ]
    request.body =
      JSONValue.fields([
        "jsonrpc": .string("1.0"), "id": .int(1), "method": .string(method),
        "params": parameters,
      ]).encoded
    let response: HTTPClientResponse
    do {
      response = try request.run().get()
    } catch {
      throw down("the chain node is unreachable: \(error)")
    }
    guard response.status != 401, response.status != 403 else {
      throw down("the chain node at \(url) rejected the credentials in \(cookieFile)")
    }
    // `getaddressesbylabel` returns one key for each address.
    let json = try? JSONValue.parse(response.body, bytesMax: response.body.count, keysMax: .max)
    guard let json, let result = json["result"] else {
      throw down("\(url) sent no JSON-RPC response (HTTP status \(response.status)); check rpc-url")
    }
    guard let error = json["error"], error != .null else { return result }
    throw Self.error(try error.int(at: "code"), try error.string(at: "message"), method, wallet)
  }

  /// Reads the cookie for every call, because the node replaces it when it restarts.
  private func authorization() throws -> String {
    do {
      let cookie = try InputFile.secret(cookieFile, what: "rpc-cookie-file")
      return "Basic " + Base64.encode(Array(cookie.utf8))
    } catch {
      throw down("cannot log in to the chain node, which may be stopped: \(error)")
    }
  }

  private func down(_ message: String) -> CustodyError {
    CustodyError(message, .paused(.chainDown))
  }

  private static func error(_ code: Int64, _ message: String, _ method: String, _ wallet: String?)
    -> CustodyError
  {
    switch code {
    case Code.warmingUp:
      CustodyError("the chain node is starting: \(message)", .paused(.chainSyncing))
    case Code.walletNotLoaded:
      CustodyError(
        "the chain node has not loaded the wallet '\(wallet ?? "")'; load it with loadwallet",
        .paused(.wallet))
    default: CustodyError("\(method): \(message) (error \(code))", .node(code: code))
    }
  }
}

/// Returns the result of an RPC call, or `nil` if the node responds with the error `code`.
func unless(_ code: Int64, _ call: () throws -> JSONValue) throws -> JSONValue? {
  do {
    return try call()
  } catch let error as CustodyError where error.kind == .node(code: code) {
    return nil
  }
}
