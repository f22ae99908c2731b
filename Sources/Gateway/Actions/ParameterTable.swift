// ParameterTable: the positions of a request's names and values in its text. Every transport parses into it.
//
// Invariant: names are unique, and there are at most `Parameters.pairsMax`.
// Not here: the syntax of a transport, and the meaning of values (Parameters).

import Wire

/// The named values of one request. Copies share their memory.
package struct ParameterTable: Sendable {
  /// The position of each column's value in the text.
  fileprivate typealias Values = InlineArray<27, (start: UInt32, end: UInt32)>

  /// A parameter without a column.
  fileprivate struct Other {
    var name: Range<Int>
    var value: Range<Int>
  }

  private final class Storage: Sendable {
    let text: [UInt8]
    let values: Values
    let others: [Other]

    init(_ builder: borrowing Builder) {
      text = builder.text
      values = builder.values
      others = builder.others
    }
  }

  /// Collects the parameters.
  package struct Builder {
    /// The result of an insertion. Each parameter has a number below 128, which it keeps.
    package enum Insertion {
      case added(number: Int)
      case duplicate(number: Int)
      case full
    }

    /// The request's bytes, followed by the decoded form of any names and values that contain escapes.
    package var text: [UInt8]
    fileprivate var columns: UInt32 = 0
    fileprivate var values = Values(repeating: (0, 0))
    fileprivate var others: [Other] = []
    private var count = 0

    package init(text: [UInt8]) { self.text = text }

    /// Adds a parameter whose name and value are ranges of `text`, unless its name is present or the table is full.
    @discardableResult
    package mutating func insert(name: Range<Int>, value: Range<Int>, isFull: Bool = false)
      -> Insertion
    {
      let isFull = isFull || count == Parameters.pairsMax
      if let column = text.withUnsafeBytes({ ParameterName.column(of: $0.part(name)) }) {
        guard columns &>> UInt32(column) & 1 == 0 else { return .duplicate(number: Int(column)) }
        guard !isFull else { return .full }
        set(column, value)
        return .added(number: Int(column))
      }
      if let twin = others.firstIndex(where: { text[$0.name] == text[name] }) {
        return .duplicate(number: ParameterName.columns.count + twin)
      }
      guard !isFull else { return .full }
      others.append(Other(name: name, value: value))
      count += 1
      return .added(number: ParameterName.columns.count + others.count - 1)
    }

    /// Gives an empty column a value.
    @inline(__always) mutating func set(_ column: UInt8, _ value: Range<Int>) {
      columns |= 1 &<< UInt32(column)
      values[Int(column)] = (UInt32(value.lowerBound), UInt32(value.upperBound))
      count += 1
    }

    /// Returns the table, and starts another with the same text.
    package mutating func take() -> ParameterTable {
      defer { (columns, others, count) = (0, [], 0) }
      return ParameterTable(storage: Storage(self), columns: columns)
    }
  }

  private let storage: Storage
  /// A bit for each column that has a value.
  private var columns: UInt32

  /// The bytes that contain the names and values.
  @inline(__always) package var text: [UInt8] { storage.text }
  @inline(__always) private var others: [Other] { storage.others }

  /// The number of parameters.
  package var count: Int { columns.nonzeroBitCount + others.count }

  /// Returns the table without the parameters of a set whose names all have columns.
  package func removing(_ set: ParameterSet) -> ParameterTable {
    precondition(set.others.isEmpty, "only columns can be removed")
    return ParameterTable(storage: storage, columns: columns & ~set.columns)
  }

  /// Returns the position of a value in `text`, or `nil` if it was not sent.
  @inline(__always) package func range(of name: ParameterName) -> Range<Int>? {
    guard let column = name.column else {
      return other(named: name.text.bytes).map { others[$0].value }
    }
    return has(column) ? range(ofColumn: Int(column)) : nil
  }

  /// Returns a value, or `nil` if it was not sent.
  package subscript(name: ParameterName) -> ArraySlice<UInt8>? { range(of: name).map { text[$0] } }

  /// Returns the number of parameters that are in a set.
  func count(in set: ParameterSet) -> Int {
    let common = (columns & set.columns).nonzeroBitCount
    return others.isEmpty ? common : common + set.others.count { other(named: $0.bytes) != nil }
  }

  /// Returns `name=value` for all parameters except `omitted`, sorted by name and joined by `&`.
  package func sortedText(omitting omitted: ParameterName) -> [UInt8] {
    // Names and values are distinct parts of the text.
    Packer.bytes(text.count + 2 * count) { packer in
      forEachSorted(columns & ~(omitted.column.map { 1 &<< UInt32($0) } ?? 0)) { name, value in
        if packer.count > 0 { packer.u8(UInt8(ascii: "&")) }
        packer.raw(name)
        packer.u8(UInt8(ascii: "="))
        packer.raw(value)
      }
    }
  }

  /// Calls `body` with the names and values of the chosen columns and of the other parameters, sorted by name.
  @inline(__always)
  func forEachSorted(
    _ chosen: UInt32 = .max, _ body: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Void
  ) {
    var rest = others.isEmpty ? [] : othersDescending()
    var left = columns & chosen
    let names = ParameterName.columns
    text.withUnsafeBytes { text in
      while left != 0 {
        let (column, name) = (left.trailingZeroBitCount, names[left.trailingZeroBitCount].bytes)
        while let next = rest.last, text[next.name].lexicographicallyPrecedes(name) {
          body(text.part(next.name), text.part(rest.removeLast().value))
        }
        body(name, text.part(range(ofColumn: column)))
        left &= left &- 1
      }
      for next in rest.reversed() { body(text.part(next.name), text.part(next.value)) }
    }
  }

  private func othersDescending() -> [Other] {
    others.sorted { text[$1.name].lexicographicallyPrecedes(text[$0.name]) }
  }

  @inline(__always) private func has(_ column: UInt8) -> Bool {
    columns &>> UInt32(column) & 1 != 0
  }

  @inline(__always) private func range(ofColumn column: Int) -> Range<Int> {
    let (start, end) = storage.values[column]
    return Int(start)..<Int(end)
  }

  private func other(named name: UnsafeRawBufferPointer) -> Int? {
    text.withUnsafeBytes { text in
      others.firstIndex { $0.name.count == name.count && text[$0.name].elementsEqual(name) }
    }
  }
}
