// UnreadFields: consumes the fields of a JSON object one by one, so that a caller can reject those that are left.
//
// Not here: the fields' types and the error messages, which each API defines.

/// The fields of a JSON object that have not been read yet.
public struct UnreadFields {
  private var fields: [JSONValue.Field]

  /// Returns `nil` if `value` is not an object.
  public init?(_ value: JSONValue) {
    guard case .object(let fields) = value else { return nil }
    self.fields = fields
  }

  /// The name of the first field that is left, if any.
  public var firstName: String? { fields.first?.name }

  /// Returns whether an unread field is present with the value null.
  public func isNull(_ name: String) -> Bool {
    fields.contains { $0.name == name && $0.value == .null }
  }

  /// Consumes a field. Returns `nil` if it is absent or null.
  public mutating func take(_ name: String) -> JSONValue? {
    guard let at = fields.firstIndex(where: { $0.name == name }) else { return nil }
    let value = fields.remove(at: at).value
    return value == .null ? nil : value
  }
}
