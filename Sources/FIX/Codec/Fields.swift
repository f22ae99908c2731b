// Fields: the fields of a message or group entry, checked against their layout and formats.
//
// Invariant: required tags are present, no tag repeats, and every value has its tag's format. Values
// may therefore be echoed to the client.
// Not here: the meaning of values (OrderCall, Subscriptions).

/// Validated fields.
struct Fields: Sendable {
  /// The whole message, to which the ranges refer.
  let bytes: [UInt8]
  private var fields: [FIXField] = []
  private var groups: [(count: FIXTag, entries: [Fields])] = []

  /// Checks a whole message.
  init(_ message: FIXMessage, _ layout: Layout) throws(FIXError) {
    if let error = message.error { throw error }
    bytes = message.bytes
    fields.reserveCapacity(message.fields.count)
    var rest = message.fields[...]
    try read(&rest, layout, isEntry: false)
  }

  private init(bytes: [UInt8]) { self.bytes = bytes }

  // MARK: Reading

  func has(_ tag: FIXTag) -> Bool { range(tag) != nil }

  /// The position of a tag's value in `bytes`.
  func range(_ tag: FIXTag) -> Range<Int>? { fields.first { $0.tag == tag }?.range }

  subscript(tag: FIXTag) -> ArraySlice<UInt8>? { range(tag).map { bytes[$0] } }

  /// The value of an enumerated field, without leading zeros.
  func choice(_ tag: FIXTag) -> Unicode.Scalar? {
    range(tag).map { Unicode.Scalar(bytes[$0.upperBound - 1]) }
  }

  /// The entries of the group that `count` introduces.
  func entries(_ count: FIXTag) -> [Fields] { groups.first { $0.count == count }?.entries ?? [] }

  // MARK: Checking

  /// Consumes fields. An entry ends before the next entry or a tag of the enclosing layout.
  private mutating func read(
    _ rest: inout ArraySlice<FIXField>, _ layout: Layout, isEntry: Bool
  ) throws(FIXError) {
    while let field = rest.first {
      let tag = field.tag
      guard layout.allows(tag) else {
        if isEntry { break }
        throw Self.misplaced(tag, layout)
      }
      if has(tag) {
        if isEntry, tag == layout.required.first { break }
        throw FIXError(
          -1171, "\(tag.label) appears more than once.", tag: tag, reason: .repeatedTag)
      }
      try Self.check(bytes[field.range], tag)
      fields.append(field)
      rest.removeFirst()
      if let group = layout.groups.first(where: { $0.count == tag }) {
        let entries = try readGroup(&rest, field, group.entry)
        groups.append((tag, entries))
      }
    }
    for tag in layout.required where !has(tag) { throw .missing(tag) }
  }

  private func readGroup(
    _ rest: inout ArraySlice<FIXField>, _ count: FIXField, _ layout: Layout
  ) throws(FIXError) -> [Fields] {
    var entries: [Fields] = []
    while let next = rest.first?.tag, layout.allows(next) {
      guard next == layout.required[0] else {
        throw FIXError(
          -1173, "Each entry of \(count.tag.label) must start with \(layout.required[0].label).",
          tag: next, reason: .groupOutOfOrder)
      }
      var entry = Fields(bytes: bytes)
      try entry.read(&rest, layout, isEntry: true)
      entries.append(entry)
    }
    guard bytes[count.range].number == Int64(entries.count) else {
      throw FIXError(
        -1188,
        "\(count.tag.label) is \(bytes[count.range].string), but the group has \(entries.count).",
        tag: count.tag, reason: .wrongGroupCount)
    }
    return entries
  }

  private static func misplaced(_ tag: FIXTag, _ layout: Layout) -> FIXError {
    if let group = layout.groups.first(where: { $0.entry.allows(tag) }) {
      return FIXError(
        -1172, "\(tag.label) must be inside the group \(group.count.label).", tag: tag,
        reason: .tagOutOfOrder)
    }
    return FIXError(
      -1170, "\(tag.label) is not defined for this message type.", tag: tag,
      reason: .tagNotInMessage)
  }

  /// Checks a value against its tag's format.
  static func check(_ value: ArraySlice<UInt8>, _ tag: FIXTag) throws(FIXError) {
    let expected: String
    switch tag.format {
    case .text:
      // Other text is not interpreted, so any encoding is accepted there.
      if tag != .symbol || String(validating: value, as: UTF8.self) != nil { return }
      expected = "UTF-8 text"
    case .integer:
      if value.number != nil { return }
      expected = "a whole number from 0 to \(Int64.max)"
    case .decimal:
      if let parts = value.decimalParts, max(parts.whole.count, parts.fraction.count) <= 20 {
        return
      }
      expected =
        "a decimal number such as 12 or 0.5 that is not negative, without an exponent, and with at most 20 "
        + "significant digits on each side of the point"
    case .time:
      if FIXTime.parse(value) != nil { return }
      expected = "a UTC time such as 20260131-09:30:47.123"
    case .name(let lengthMax):
      if value.count <= lengthMax, value.allSatisfy(isNameByte) { return }
      expected = "1 to \(lengthMax) letters, digits, '-' or '_'"
    case .choice(let choices):
      return try check(value, value.count == 1 ? value.last : nil, choices, tag)
    case .digit(let choices):
      return try check(value, value.number ?? 10 < 10 ? value.last : nil, choices, tag)
    }
    throw FIXError(
      -1100, "\(tag.label) must be \(expected), not '\(value.prefix(40).string)'.", tag: tag,
      reason: .wrongFormat)
  }

  /// Checks that `choice`, which is the meaning of `value`, is one of `choices`.
  private static func check(
    _ value: ArraySlice<UInt8>, _ choice: UInt8?, _ choices: StaticString, _ tag: FIXTag
  ) throws(FIXError) {
    let allowed = UnsafeBufferPointer(start: choices.utf8Start, count: choices.utf8CodeUnitCount)
    if let choice, allowed.contains(choice) { return }
    let list = choices.description.map(String.init).joined(separator: " or ")
    throw .value(tag, "must be \(list), not '\(value.prefix(40).string)'")
  }

  private static func isNameByte(_ byte: UInt8) -> Bool {
    (byte | 0x20) &- UInt8(ascii: "a") < 26 || byte &- Byte.zero < 10 || byte == UInt8(ascii: "-")
      || byte == UInt8(ascii: "_")
  }
}
