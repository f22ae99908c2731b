// TransactionID: compares transaction ids regardless of how a wallet or a person spells them.

/// Operations on the text of a transaction id.
public enum TransactionID {
  /// Returns a hexadecimal id in lower case and without `0x`. Any other id is returned unchanged, because base58 and
  /// base64 are case-sensitive.
  public static func normalised(_ id: String) -> String {
    let lower = id.utf8.map { (0x41...0x5A).contains($0) ? $0 | 0x20 : $0 }
    let digits = lower.dropFirst(lower.starts(with: "0x".utf8) ? 2 : 0)
    let isHex = digits.allSatisfy { (0x30...0x39).contains($0) || (0x61...0x66).contains($0) }
    return isHex && !digits.isEmpty ? String(decoding: digits, as: UTF8.self) : id
  }

  /// Returns a bank's id in upper case and without `-`, `_` and `/`, because people type it.
  package static func normalised(bankID id: String) -> String {
    let kept = id.utf8.filter { !"-_/".utf8.contains($0) }
    return String(decoding: kept.map { (0x61...0x7A).contains($0) ? $0 - 0x20 : $0 }, as: UTF8.self)
  }
}
