// DepositTag: tags that identify the account for deposits to a shared address. A tag is `C`, the
// account id and a check digit.
//
// The check digit (ISO 7064, MOD 11,10) detects every single-digit error and most transpositions.
// Not here: which networks use a shared address (Network).

/// Generates and parses deposit tags.
public enum DepositTag {
  /// Returns the tag of an account, for example `C10423`.
  public static func of(_ account: AccountID) -> String {
    let number = String(account.value)
    return "C\(number)\(check(number.utf8))"
  }

  /// Returns the account that a tag identifies, or `nil` if the tag is invalid.
  ///
  /// Accepts spaces, lower case and a missing `C`, because some chains allow only numeric tags.
  public static func account(of tag: String) -> AccountID? {
    var digits = tag.utf8.filter { $0 != 0x20 }
    if digits.first == UInt8(ascii: "C") || digits.first == UInt8(ascii: "c") {
      digits.removeFirst()
    }
    guard let last = digits.popLast(), (1...19).contains(digits.count),
      (digits + [last]).allSatisfy({ (0x30...0x39).contains($0) }), digits[0] != 0x30,
      check(digits) == last - 0x30
    else { return nil }
    return AccountID(digits.reduce(0) { $0 * 10 + UInt64($1 - 0x30) })
  }

  private static func check(_ digits: some Sequence<UInt8>) -> UInt8 {
    let product = digits.reduce(10) { product, digit in
      let sum = (product + Int(digit - 0x30)) % 10
      return (sum == 0 ? 10 : sum) * 2 % 11
    }
    return UInt8((11 - product) % 10)
  }
}
