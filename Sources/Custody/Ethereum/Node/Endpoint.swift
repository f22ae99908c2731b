// Endpoint: calls an Ethereum node or a provider over JSON-RPC.
//
// Invariants: no message contains the URL's path, which is a provider's key; every call can be repeated; a null
// result is an error, so a node that lacks a block is never mistaken for an empty answer.
// Not here: the methods (Endpoint+Methods).

import Glibc
import Remote
import Support

/// A JSON-RPC client for one URL.
struct Endpoint: Equatable {
  private static let seconds = 20.0
  /// The pauses before the repetitions of a failed call. Together they outlast a rate limit per second.
  private static let retryMilliseconds: [UInt32] = [20, 100, 400, 1_500]

  let url: NodeURL
  private var target = "/"
  private let caFile: String?

  init(_ url: NodeURL, caFile: String?) { (self.url, self.caFile) = (url, caFile) }

  /// Reads the URL from the file that `setting` names.
  init(file: String, setting: String, caFile: String?) throws {
    let text = try InputFile.secret(file, what: setting)
    let halves = text.split(separator: "://", maxSplits: 1)
    let (scheme, rest) = (halves.first?.lowercased() ?? "", halves.last ?? "")
    let host = rest.prefix { $0 != "/" && $0 != "?" }
    guard halves.count == 2,
      text.utf8.allSatisfy({ (0x21...0x7E).contains($0) }),
      let url = NodeURL(origin: "\(scheme)://\(host)")
    else {
      throw CustodyError(
        "\(setting) \(file) must contain only an http:// or https:// URL, without quotes, a user or a password"
      )
    }
    self.init(url, caFile: caFile)
    target += rest.dropFirst(host.count).trimmingPrefix("/")
  }

  /// Calls a method, and repeats it after a failure. An error of kind `unpayable` means that a contract reverted.
  func call(_ method: String, _ parameters: JSONValue...) throws -> JSONValue {
    let start = HTTPClientRequest.now()
    for pause in Self.retryMilliseconds {
      do {
        return try callOnce(method, parameters)
      } catch let error as CustodyError
        where error.kind != .unpayable && HTTPClientRequest.now() - start < Self.seconds
      {
        // The recipient's code can cause an error of an estimate, and must not slow every round down.
        if method == "eth_estimateGas", !error.endsRound { throw error }
        usleep(pause * 1_000)
      }
    }
    return try callOnce(method, parameters)
  }

  func callOnce(_ method: String, _ parameters: [JSONValue]) throws -> JSONValue {
    var request = HTTPClientRequest("POST", url, target: target, seconds: Self.seconds)
    request.headers = [("User-Agent", "excustody"), ("Content-Type", "application/json")]
    (request.caFile, request.caSetting, request.allowsProxy) = (caFile, "rpc-ca-file", true)
    request.bodyBytesMax = 256 << 20
    request.body =
      JSONValue.fields([
        "jsonrpc": .string("2.0"), "id": .int(1), "method": .string(method),
        "params": .array(parameters),
      ]).encoded
    let response = try request.run().mapError { down("the endpoint is unreachable: \($0)") }.get()
    switch response.status {
    case 401: throw down("\(url) denies access (HTTP status 401); check the key in its URL")
    case 402: throw down("\(url) requires payment (HTTP status 402); check your quota")
    case 403:
      throw down(
        "\(url) denies access (HTTP status 403); check the key in its URL, or geth's --http.vhosts")
    case 429: throw down("\(url) limits the rate of requests (HTTP status 429); check your quota")
    default: break
    }
    let json = try? JSONValue.parse(response.body, bytesMax: response.body.count)
    if let error = json?["error"], let code = error["code"]?.integer {
      let message = error["message"]?.text ?? ""
      throw CustodyError(
        "\(url): \(method): \(redacted(message).prefix(200)) (error \(code))",
        Self.isRevert(code, message) ? .unpayable : .node(code: code))
    }
    guard response.status == 200, let result = json?["result"] else {
      throw down("\(url) sent no JSON-RPC response (HTTP status \(response.status)); check its URL")
    }
    guard result != .null else {
      throw CustodyError(
        "\(url) has no result for \(method); it is behind, or has pruned that block",
        .paused(.chainSyncing))
    }
    return result
  }

  /// Only the code 3 is standard. Clients report the other failures of the virtual machine by text.
  private static func isRevert(_ code: Int64, _ message: String) -> Bool {
    let texts = [
      "revert", "invalid opcode", "invalid jump", "out of gas", "gas required exceeds",
      "vm execution error", "invalid instruction",
      "evm error", "stack underflow", "stack overflow", "stack limit", "out of bounds",
      "gas uint64 overflow",
    ]
    return code == 3 || texts.contains { message.lowercased().contains($0) }
  }

  /// Removes the parts of the path, which a provider's error may quote.
  private func redacted(_ message: String) -> String {
    target.split { "/?&=".contains($0) }.filter { $0.count > 3 }.reduce(message) {
      $0.replacing($1, with: "***")
    }
  }

  private func down(_ message: String) -> CustodyError {
    CustodyError(message, .paused(.chainDown))
  }
}

extension [Endpoint] {
  /// Returns the answer of every endpoint, and throws a pause if they differ.
  func agreed<Value: Equatable>(
    on subject: @autoclosure () -> String, _ read: (Endpoint) throws -> Value
  ) throws -> Value {
    let answers = try map(read)
    guard answers.allSatisfy({ $0 == answers[0] }) else {
      throw CustodyError(
        "\(self[0].url) and \(self[1].url) disagree about \(subject()); compare them with a block explorer, and "
          + "replace the wrong one", .paused(.wrongChain))
    }
    return answers[0]
  }
}
