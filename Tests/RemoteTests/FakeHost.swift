// FakeHost: an in-memory environment, file system, network and clock for the AWS client. It opens no socket.

import Synchronization

@testable import Remote

typealias Outcome = Result<HTTPClientResponse, HTTPClientError>

final class FakeHost: AWSHost {
  struct State {
    var files: [String: String]
    /// Returned in order, one for each request.
    var outcomes: [Outcome]
    var requests: [HTTPClientRequest] = []
    var delays: [Double] = []
    /// 2030-01-01T00:00:00Z.
    var time = 1_893_456_000
  }

  static let defaults = [
    "HOME": "/home", "AWS_ENDPOINT_URL": "http://127.0.0.1:9000",
    "AWS_EC2_METADATA_DISABLED": "true",
  ]
  static let keys = ["AWS_ACCESS_KEY_ID": "env", "AWS_SECRET_ACCESS_KEY": "secret"]

  let state: Mutex<State>
  private let variables: [String: String]

  /// An empty value removes one of the default variables.
  init(_ variables: [String: String] = [:], files: [String: String] = [:], outcomes: [Outcome] = [])
  {
    self.variables = Self.defaults.merging(variables) { $1 }.filter { !$0.value.isEmpty }
    state = Mutex(State(files: files, outcomes: outcomes))
  }

  var requests: [HTTPClientRequest] { state.withLock { $0.requests } }
  var delays: [Double] { state.withLock { $0.delays } }

  func variable(_ name: String) -> String? { variables[name] }

  func file(_ path: String) throws(BucketFailure) -> [UInt8]? {
    state.withLock { $0.files[path] }.map { Array($0.utf8) }
  }

  /// A command prints the file that has its name.
  func output(of command: String) -> [UInt8]? { try? file(command) }

  func send(_ request: HTTPClientRequest) -> Outcome {
    state.withLock { state in
      state.requests.append(request)
      return state.outcomes.isEmpty ? .refused : state.outcomes.removeFirst()
    }
  }

  func now() -> Int { state.withLock { $0.time } }

  func sleep(seconds: Double) { state.withLock { $0.delays.append(seconds) } }
}

extension Outcome {
  static var refused: Outcome { .failure(HTTPClientError(description: "refused", wasSent: false)) }
  static var lost: Outcome { .failure(HTTPClientError(description: "closed", wasSent: true)) }

  static func status(_ status: Int, _ body: String = "", headers: [String: String] = [:]) -> Outcome
  {
    .success(HTTPClientResponse(status: status, headers: headers, body: Array(body.utf8)))
  }

  static func error(_ status: Int, _ code: String) -> Outcome {
    .status(status, "<Error><Code>\(code)</Code></Error>")
  }
}

extension HTTPClientRequest {
  func header(_ name: String) -> String? { headers.first { $0.name == name }?.value }
}

/// Returns the failure that `body` throws.
func failure<Value>(_ body: () throws -> Value) -> BucketFailure? {
  do { _ = try body() } catch { return error as? BucketFailure }
  return nil
}
