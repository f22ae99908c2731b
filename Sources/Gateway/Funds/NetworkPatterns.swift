// NetworkPatterns: checks the format of an address and tag for a network.
//
// This only catches typing mistakes; the wallet connector makes the final check.
// Not here: the patterns, which operators configure (Network).

import Schema

extension Network {
  /// Whether the text is a regular expression that `check` can use.
  public static func isPattern(_ text: String) -> Bool { (try? Regex(text)) != nil }

  /// Rejects a malformed address, and a tag that is missing, malformed or unsupported.
  package func check(address: String, tag: String) throws(FundsRejection) {
    let isPlain = address.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F }
    guard isPlain, (1...CommandCodec.Limit.address).contains(address.utf8.count),
      addressPattern.isEmpty || Self.matches(address, addressPattern)
    else { throw .noAddress(name) }
    guard !tag.isEmpty else {
      if needsTag { throw .tagMissing(name) }
      return
    }
    guard !tagPattern.isEmpty else { throw .tagNotAllowed(name) }
    guard Self.matches(tag, tagPattern) else { throw .noTag(name) }
  }

  private static func matches(_ text: String, _ pattern: String) -> Bool {
    guard let pattern = try? Regex(pattern) else { return false }
    return (try? pattern.wholeMatch(in: text)) != nil
  }
}
