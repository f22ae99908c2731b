// ReferenceForm: a plain parser of queries and form bodies, with which fuzzing compares the product's.
//
// It copies every name and value, and searches a list.

import Wire

@testable import Gateway

struct ReferenceForm {
  private(set) var pairs: [(name: [UInt8], value: [UInt8])] = []

  init(query: [UInt8], body: [UInt8]) throws(APIError) {
    guard query.count + body.count <= Parameters.bytesMax else { throw .tooLarge }
    for form in [query, body] {
      let earlier = pairs.count
      for pair in form.split(separator: UInt8(ascii: "&")) {
        let parts = pair.split(
          separator: UInt8(ascii: "="), maxSplits: 1, omittingEmptySubsequences: false)
        let (name, value) = (
          try Self.decode(parts[0]), try Self.decode(parts.dropFirst().first ?? [])
        )
        if let twin = pairs.firstIndex(where: { $0.name == name }) {
          if twin >= earlier { throw .duplicateParameter }
          continue
        }
        guard pairs.count < Parameters.pairsMax else { throw .tooLarge }
        pairs.append((name, value))
      }
    }
  }

  private static func decode(_ encoded: ArraySlice<UInt8>) throws(APIError) -> [UInt8] {
    var (rest, decoded) = (encoded, [UInt8]())
    while let byte = rest.popFirst() {
      guard byte == UInt8(ascii: "%") else {
        decoded.append(byte == UInt8(ascii: "+") ? UInt8(ascii: " ") : byte)
        continue
      }
      guard rest.count >= 2, let escaped = Hex.decode(rest.prefix(2)) else {
        throw .illegalCharacters
      }
      decoded += escaped
      rest = rest.dropFirst(2)
    }
    return decoded
  }
}
