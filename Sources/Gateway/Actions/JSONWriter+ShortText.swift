// JSONWriter+ShortText: writes Schema's inline strings as JSON.

import Schema
import Support

extension JSONWriter {
  public mutating func string(_ value: ShortText) { string(utf8: value.bytes) }

  @inlinable
  public mutating func field(_ name: StaticString, _ value: ShortText) {
    key(name)
    string(value)
  }
}
