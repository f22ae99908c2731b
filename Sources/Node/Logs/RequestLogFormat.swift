// The contents of access log lines and slow order messages.
//
// Invariant: no field contains an API key or a listen key.
// Not here: text and JSON syntax (LogLine), writing (LogThread).

import Gateway
import Logging
import Schema
import Wire

extension AccessRecord {
  /// Returns the fields of the access log line. `account` is the name of the API key's account.
  func fields(account: String?) -> [(String, String)] {
    var fields: [(String, String)] = [
      ("address", address.ip?.description ?? "-"), ("method", Self.redacted(method)),
      ("path", Self.redacted(path)), ("status", "\(status)"), ("ms", milliseconds(end - start)),
    ]
    if let account { fields.append(("account", account)) }
    if let request { fields.append(("request", request.short)) }
    return fields
  }

  /// Redacts path segments that may be credentials, such as listen keys: long ones that are not
  /// stream or file names.
  private static func redacted(_ path: String) -> String {
    let words = path.prefix(200).split(separator: "/", omittingEmptySubsequences: false)
    return words.map { word in
      word.utf8.count > 30 && !word.contains("@") && !word.contains(".") ? "..." : String(word)
    }.joined(separator: "/")
  }
}

extension SlowOrder {
  /// The log message, with the total time and the time spent in each stage.
  var message: String {
    var before = start
    let parts = stages.ends(responded: end).map { name, end in
      defer { before = end }
      return "\(name) \(milliseconds(end - before))"
    }
    return "slow order: \(milliseconds(end - start)) ms (\(parts.joined(separator: ", ")))"
  }

  /// The ids that identify the order in the access log and the replicated log.
  var metadata: Logger.Metadata {
    var metadata: Logger.Metadata = [
      "request": "\(stages.request.short)", "index": "\(stages.index)",
    ]
    if let order { metadata["order"] = "\(order.value)" }
    return metadata
  }
}

private func milliseconds(_ time: Int64) -> String { "\(Double(max(0, time)) / 1000)" }

extension RequestID {
  /// The start of the request id in hex, which is long enough to distinguish requests.
  var short: String { Hex.encode(words.0) }
}
