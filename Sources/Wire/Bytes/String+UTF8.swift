// String+UTF8: fast validation of UTF-8 text.
//
// Not here: other encodings (Support's PlainText).

extension String {
  /// Decodes UTF-8, or returns `nil` if it is invalid.
  ///
  /// `String(validating:as:)` looks up generic metadata on every call, so ASCII text bypasses it.
  package init?(validUTF8 bytes: UnsafeBufferPointer<UInt8>) {
    guard bytes.reduce(0, |) < 0x80 else {
      self.init(validating: bytes, as: UTF8.self)
      return
    }
    self.init(decoding: bytes, as: UTF8.self)
  }
}
