// NetworkPatterns: checks the format of an address and tag for a network.
//
// Invariant: the check is repeated for each withdrawal, because a network's terms can change after an address is saved.
// Not here: the patterns, which operators configure (Network), and matching (BoundedPattern).

import Market
import Schema

extension Network {
  /// Whether the text is a regular expression that `check` can use.
  public static func isPattern(_ text: String) -> Bool { BoundedPattern(text) != nil }

  /// Rejects a malformed address, and a tag that is missing, malformed or unsupported.
  package func check(address: String, tag: String) throws(FundsRejection) {
    guard hasFormat(address) else { throw isBank ? .noIBAN : .noAddress(name) }
    guard Self.matches(address, addressPattern), !rejectsAsZero(address) else {
      throw .noAddress(name)
    }
    guard !tag.isEmpty else {
      if needsTag { throw .tagMissing(name) }
      return
    }
    guard !tagPattern.isEmpty else { throw .tagNotAllowed(name) }
    guard Self.matches(tag, tagPattern) else { throw .noTag(name) }
  }

  /// Returns whether the engine would accept the text, and the text matches the pattern if there is one.
  private static func matches(_ text: String, _ pattern: String) -> Bool {
    guard (1...BoundedPattern.textMax).contains(text.utf8.count),
      text.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F })
    else { return false }
    return pattern.isEmpty || BoundedPattern(pattern)?.matches(text) == true
  }
}

extension Catalog {
  /// Returns whether the withdrawal's network, if it has one, still accepts its address and tag.
  package func acceptsDestination(of withdrawal: Withdrawal) -> Bool {
    guard let network = network(withdrawal.asset, withdrawal.network) else { return true }
    return (try? network.check(address: withdrawal.address, tag: withdrawal.tag)) != nil
  }
}
