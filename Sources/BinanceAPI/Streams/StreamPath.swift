// StreamPath: parses the URL of a market stream connection into stream names and a payload format.
//
// `/ws` and `/ws/<name>/...` are raw; `/stream?streams=<name>/...` is combined. ccxt opens `/ws/0`,
// `/ws/1` and so on, so any suffix is accepted as a name. `/stream/ws/...` is an alias of
// `/ws/...`, because ccxt pro recognises spot URLs by `/stream`.
// Not here: parsing the names (StreamName).

import Gateway
import Support
import Wire

struct StreamPath {
  let combined: Bool
  let names: [String]

  /// Fails if the raw path is not a stream endpoint.
  init?(_ path: String) {
    let isStream = path.hasPrefix("/stream")
    let rest = isStream ? path.dropFirst("/stream".count) : path[...]
    if isStream, rest.isEmpty || rest == "/" {
      combined = true
      names = []
      return
    }
    guard rest.hasPrefix("/ws") else { return nil }
    let tail = rest.dropFirst("/ws".count)
    guard tail.isEmpty || tail.hasPrefix("/") else { return nil }
    combined = false
    names = Self.names(Array(tail.utf8))
  }

  /// Reads `streams`, `timeUnit` and `after` from a query. Other parameters are ignored.
  static func query(
    _ query: [UInt8]
  ) throws(APIError) -> (streams: [String], timeUnit: String?, after: String?) {
    guard query.count <= StreamSession.messageBytesMax else { throw .tooLarge }
    var streams: [String] = []
    var timeUnit: String?
    var after: String?
    for pair in query.split(separator: UInt8(ascii: "&")) {
      let parts = pair.split(
        separator: UInt8(ascii: "="), maxSplits: 1, omittingEmptySubsequences: false)
      guard parts.count == 2 else { continue }
      switch String(decoding: parts[0], as: UTF8.self) {
      case "streams": streams += names(Array(parts[1]))
      case "timeUnit": timeUnit = decoded(parts[1]) ?? ""
      case "after": after = decoded(parts[1]) ?? ""
      default: continue
      }
    }
    return (streams, timeUnit, after)
  }

  /// Splits text into stream names at each `/`, which may itself be percent-encoded.
  private static func names(_ text: [UInt8]) -> [String] {
    guard let all = decoded(text[...]) else { return [""] }
    return all.split(separator: "/").map(String.init)
  }

  private static func decoded(_ text: ArraySlice<UInt8>) -> String? {
    var bytes: [UInt8] = []
    var at = text.startIndex
    while at < text.endIndex {
      if text[at] == UInt8(ascii: "%") {
        guard at + 2 < text.endIndex, let high = Hex.value(text[at + 1]),
          let low = Hex.value(text[at + 2])
        else { return nil }
        bytes.append(high << 4 | low)
        at += 3
      } else {
        bytes.append(text[at])
        at += 1
      }
    }
    return String(validating: bytes, as: UTF8.self)?.boundingMarks()
  }
}
