// TransactionID: compares blockchain transaction ids regardless of how a wallet spells them.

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
}
