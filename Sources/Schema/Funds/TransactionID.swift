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

  /// Returns a bank's id as it is stored below `Behaviour.exactBankIDs`: in upper case and without `-`, `_` and `/`.
  package static func shortened(bankID id: String) -> String {
    let kept = id.utf8.filter { !"-_/".utf8.contains($0) }
    return String(decoding: kept.map { (0x61...0x7A).contains($0) ? $0 - 0x20 : $0 }, as: UTF8.self)
  }

  /// Returns the letters and digits of a bank's id in upper case, with and without the leading zeros of its numbers.
  /// Two ids are similar if they share one of these forms.
  package static func likenesses(ofBankID id: String) -> [String] {
    var (all, unpadded, isInNumber) = ([UInt8](), [UInt8](), false)
    for byte in id.utf8.map({ (0x61...0x7A).contains($0) ? $0 - 0x20 : $0 }) {
      let isDigit = (0x30...0x39).contains(byte)
      isInNumber = isDigit && (isInNumber || byte != 0x30)
      guard isDigit || (0x41...0x5A).contains(byte) else { continue }
      all.append(byte)
      if isInNumber || !isDigit { unpadded.append(byte) }
    }
    return (all == unpadded ? [all] : [all, unpadded]).map { String(decoding: $0, as: UTF8.self) }
  }
}
