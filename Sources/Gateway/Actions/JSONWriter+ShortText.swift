// JSONWriter+ShortText: writes Schema's inline strings as JSON.

import Schema
import Support

extension JSONWriter {
  public mutating func string(_ value: ShortText) { value.withBytes { string(utf8: $0) } }

  @inlinable
  public mutating func field(_ name: StaticString, _ value: ShortText) {
    key(name)
    string(value)
  }
}
