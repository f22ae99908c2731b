// LineReferences: finds payment references and the ids of payouts and batches in a statement line.
//
// Invariant: a reference counts only if its check digit is right and its account exists. Anything less is a hint.
// Not here: deciding what a line means (StatementMatcher).

import Gateway
import Schema

/// The records that a line's texts name.
package struct LineReferences: Sendable {
  /// The accounts whose payment references the line has.
  package private(set) var accounts: [AccountID] = []
  /// An account whose reference the line has in a form that could be a coincidence.
  package private(set) var hint: AccountID?
  /// A `Withdrawal.payoutID`, and the account in it.
  package private(set) var payout: (id: String, account: AccountID)?
  package private(set) var batch: UInt64?

  /// The account that the line names beyond doubt, or `.operator`.
  package var named: AccountID {
    payout?.account ?? (accounts.count == 1 ? accounts[0] : .operator)
  }

  package init(_ line: BankLine, exists: (AccountID) -> Bool) {
    let (text, endToEnd) = (Self.plain(line.text), Self.plain(line.endToEnd))
    payout = Self.payout(in: endToEnd) ?? Self.payout(in: text)
    batch = Self.batch(in: Self.plain(line.batch)) ?? Self.batch(in: text)
    for (account, isClear) in Self.references(in: text) where exists(account) {
      if !isClear {
        hint = hint ?? account
      } else if !accounts.contains(account) {
        accounts.append(account)
      }
    }
    // Senders' systems number their payments in this field, so it counts only if it is nothing but a reference.
    if accounts.isEmpty, endToEnd.first == UInt8(ascii: "C"),
      let account = DepositTag.account(of: line.endToEnd),
      exists(account)
    {
      accounts = [account]
    }
  }

  /// Returns the text in upper case, with a Cyrillic C and full-width characters as ASCII.
  private static func plain(_ text: String) -> [UInt8] {
    text.unicodeScalars.map { scalar in
      if scalar == "\u{421}" || scalar == "\u{441}" { return UInt8(ascii: "C") }
      guard let byte = UInt8(exactly: scalar.plain.value), byte < 0x80 else {
        return UInt8(ascii: scalar.properties.isAlphabetic ? "X" : " ")
      }
      return (0x61...0x7A).contains(byte) ? byte - 0x20 : byte
    }
  }

  /// Returns each valid reference. Digits may be grouped, so a reference can end with any group.
  private static func references(in text: [UInt8]) -> [(AccountID, isClear: Bool)] {
    var found: [(AccountID, isClear: Bool)] = []
    for start in text.indices where text[start].isDigit && (start == 0 || !text[start - 1].isDigit)
    {
      let before = text[..<start].dropLast(start > 0 && text[start - 1].isSeparator ? 1 : 0)
      let isMarked = before.last == UInt8(ascii: "C")
      let isClear = isMarked && before.dropLast().last?.isAlphanumeric != true
      var (digits, rest) = ([UInt8](), text[start...])
      repeat {
        let group = rest.prefix(while: \.isDigit)
        (digits, rest) = (digits + group, rest.dropFirst(group.count))
        if let account = DepositTag.account(of: String(decoding: digits, as: UTF8.self)) {
          // A letter after the digits may be a mistyped digit, unless it starts a field such as `ABWA+`.
          let isField = rest.dropFirst(4).first == UInt8(ascii: "+")
          found.append((account, isClear && (isField || rest.first?.isAlphanumeric != true)))
        }
      } while isMarked && digits.count < 20 && rest.popFirst()?.isSeparator == true
        && rest.first?.isDigit == true
    }
    return found
  }

  /// Banks insert spaces where they have wrapped a text.
  private static func payout(in spaced: [UInt8]) -> (id: String, account: AccountID)? {
    let text = spaced.filter { $0 != 0x20 }
    for start in text.indices where text[start] == UInt8(ascii: "C") {
      let digits = text[(start + 1)...].prefix(21).prefix(while: \.isDigit)
      let hash = text[digits.endIndex...].prefix(13)
      guard hash.count == 13, hash.first == UInt8(ascii: "W"),
        hash.dropFirst().allSatisfy({ $0.isDigit || (0x41...0x46).contains($0) }),
        let account = DepositTag.account(of: String(decoding: digits, as: UTF8.self))
      else { continue }
      return (String(decoding: text[start..<hash.endIndex], as: UTF8.self), account)
    }
    return nil
  }

  private static func batch(in text: [UInt8]) -> UInt64? {
    guard let start = text.firstRange(of: PayoutFile.idPrefix.utf8)?.upperBound else { return nil }
    let number = text[start...].drop(while: \.isDigit).dropFirst().prefix(while: \.isDigit)
    return UInt64(String(decoding: number, as: UTF8.self))
  }
}

extension BankLine {
  /// The account that the line names, whether or not it exists, so that a later import gets the same result.
  var namedForComparison: AccountID { LineReferences(self) { _ in true }.named }
}

extension UInt8 {
  fileprivate var isDigit: Bool { (0x30...0x39).contains(self) }
  fileprivate var isAlphanumeric: Bool { isDigit || (0x41...0x5A).contains(self) }
  fileprivate var isSeparator: Bool { " -./_:#".utf8.contains(self) }
}
