// AdminPaging: the page size and nullable fields of the admin API's paged lists.

import Support

extension AdminContext {
  /// Returns `?limit=N`, from 1 to 500. The default is 50.
  func pageSize() throws(AdminRequestError) -> Int {
    Int(try queryInteger("limit", in: 1...500) ?? 50)
  }
}

extension JSONWriter {
  /// Writes a string, or null.
  mutating func field(_ name: StaticString, optional value: String?) {
    guard let value else { return null(name) }
    field(name, value)
  }

  /// Writes an integer, or null.
  mutating func field(_ name: StaticString, optional value: (some FixedWidthInteger)?) {
    guard let value else { return null(name) }
    field(name, value)
  }

  private mutating func null(_ name: StaticString) {
    key(name)
    null()
  }
}
