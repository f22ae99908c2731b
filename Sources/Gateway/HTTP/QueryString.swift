// QueryString: decodes parameters from an HTTP query and body.
//
// Invariant: the query takes precedence over the body.
// Not here: parsing values (Parameters), signatures over the raw bytes (Auth/SignedBytes).

import Wire

extension Parameters {
  /// Decodes query and body. The body of a GET carries no parameters.
  ///
  /// - Throws: -1100 for broken percent-encoding or UTF-8, -1101 for too many or repeated ones.
  public init(
    query: [UInt8], body: [UInt8] = [], timeUnit: TimeUnit = .millisecond, now: Int64 = 0
  ) throws(APIError) {
    guard query.count + body.count <= Self.bytesMax else { throw .tooLarge }
    var table = ParameterTable.Builder(text: body.isEmpty ? query : query + body)
    try table.addForm(query, at: 0)
    if !body.isEmpty { try table.addForm(body, at: query.count) }
    self.init(table.take(), timeUnit: timeUnit, now: now)
  }
}

extension ParameterTable.Builder {
  /// Adds the pairs of a form, which `text` holds at `offset`. Ignores those whose names an earlier form has.
  fileprivate mutating func addForm(_ form: [UInt8], at offset: Int) throws(APIError) {
    // The numbers of this form's parameters.
    var own: UInt128 = 0
    try form.withUnsafeBufferPointer { form throws(APIError) in
      let raw = UnsafeRawBufferPointer(form)
      let isPlain = !raw.hasByte(where: Self.isEscape)
      var start = 0
      while start < raw.count {
        let end = raw.position(from: start) { $0.equal(ascii: "&") }
        defer { start = end + 1 }
        if start == end { continue }
        let equals = raw.position(from: start) { $0.equal(ascii: "=") | $0.equal(ascii: "&") }
        var (name, value) = (
          offset + start..<offset + equals, offset + min(equals + 1, end)..<offset + end
        )
        if !isPlain { (name, value) = (try decode(name), try decode(value)) }
        switch insert(name: name, value: value) {
        case .added(let number): own |= 1 &<< UInt128(truncatingIfNeeded: number)
        case .duplicate(let number): if own >> number & 1 != 0 { throw .duplicateParameter }
        case .full: throw .tooLarge
        }
      }
    }
  }

  @inline(__always) private static func isEscape(_ word: ByteWord) -> UInt64 {
    word.equal(ascii: "%") | word.equal(ascii: "+")
  }

  /// Returns the position of the decoded form of a range of `text`. Only a range with escapes needs a copy.
  private mutating func decode(_ range: Range<Int>) throws(APIError) -> Range<Int> {
    guard text.withUnsafeBytes({ $0.part(range).hasByte(where: Self.isEscape) }) else {
      return range
    }
    let start = text.count
    var i = range.lowerBound
    while i < range.upperBound {
      switch text[i] {
      case UInt8(ascii: "%"):
        guard i + 2 < range.upperBound, let high = Hex.value(text[i + 1]),
          let low = Hex.value(text[i + 2])
        else { throw .illegalCharacters }
        text.append(high << 4 | low)
        i += 3
      case let byte:
        text.append(byte == UInt8(ascii: "+") ? UInt8(ascii: " ") : byte)
        i += 1
      }
    }
    return start..<text.count
  }
}
