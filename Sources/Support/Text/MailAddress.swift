// MailAddress: the syntax of an email address (RFC 5321 and 6531), without quoted names and address literals.
//
// Invariant: a valid address is one word in a header and in an SMTP command.
// Not here: login names (Gateway's LoginName), the ASCII form of a domain (Remote's SMTPClient).

/// Checks email addresses.
package enum MailAddress {
  /// Returns whether `text` is one plain address.
  package static func isValid(_ text: String) -> Bool {
    let parts = text.unicodeScalars.split(separator: "@", omittingEmptySubsequences: false)
    guard parts.count == 2, (1...64).contains(String(parts[0]).utf8.count),
      (1...189).contains(String(parts[1]).utf8.count)
    else { return false }
    // Some servers decode `=?`, which starts an encoded word, and would deliver to another address.
    return parts[0].allSatisfy {
      isAlphanumeric($0) || ".!#$%&'*+-/=?^_`{|}~".unicodeScalars.contains($0)
    }
      && !zip(parts[0], parts[0].dropFirst()).contains { $0 == "=" && $1 == "?" }
      && parts[1].allSatisfy { isAlphanumeric($0) || $0 == "." || $0 == "-" }
  }

  private static func isAlphanumeric(_ scalar: Unicode.Scalar) -> Bool {
    switch scalar.properties.generalCategory {
    case .lowercaseLetter, .uppercaseLetter, .modifierLetter, .otherLetter, .decimalNumber,
      .nonspacingMark,
      .spacingMark:
      !scalar.properties.isDefaultIgnorableCodePoint
    default: false
    }
  }
}
