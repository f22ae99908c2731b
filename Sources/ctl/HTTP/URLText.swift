// URLText: checks that an argument is safe to use in the path of a URL.

import ArgumentParser

/// Validates `text` as a URL path segment. Valid names need no escaping, so others are rejected.
func pathPart(_ text: String) throws -> String {
  let plain = text.utf8.allSatisfy { byte in
    (0x30...0x39).contains(byte) || (0x41...0x5A).contains(byte) || (0x61...0x7A).contains(byte)
      || byte == UInt8(ascii: ".") || byte == UInt8(ascii: "_") || byte == UInt8(ascii: "-")
  }
  guard plain, (1...64).contains(text.utf8.count) else {
    throw ValidationError(
      "'\(text)' is not a valid name; use 1 to 64 of A-Z, a-z, 0-9, '.', '_' and '-'")
  }
  return text
}
