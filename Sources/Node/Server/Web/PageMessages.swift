// Turns one language's messages into the two script modules that the customer site imports.
//
// A message key starts with its section, such as `ticket.buy`. The first module has the sections that the trade page
// needs at once. The second has all others, and is loaded with the first page or dialog that needs it.
// Not here: reading messages (MessageFiles), formatting them (web/js/text/text.js).

import Gateway
import Support

enum PageMessages {
  static let first = "js/text/messages.js"
  static let rest = "js/text/more.js"

  /// The sections whose keys appear in the scripts of the first load.
  private static let firstSections = Set(
    EmbeddedFiles.imported(by: WebSite.Audience.customers.main).flatMap { name in
      ["'", "`"].flatMap { quote in
        EmbeddedFiles.texts(after: quote, in: name) {
          $0 == 0x2E || (0x61...0x7A).contains($0 | 0x20)
        }
      }
    }.filter { $0.contains(".") }.map(section))

  private static func section(_ key: String) -> Substring { key.prefix { $0 != "." } }

  /// Returns both modules by name. Unless `isSplit`, the first one has every message.
  static func modules(_ messages: Translations.Messages, isSplit: Bool) -> [String: [UInt8]] {
    let all = messages.filter { section($0.key) != "mail" }
    let isFirst = { (key: String) in !isSplit || firstSections.contains(section(key)) }
    let (early, late) = (
      json(all.filter { isFirst($0.key) }), json(all.filter { !isFirst($0.key) })
    )
    return [
      first: Array("export default\(early)".utf8),
      rest: Array(
        "import m from'./messages.js';Object.assign(m,\(late));export*from'./text.js'".utf8),
    ]
  }

  private static func json(_ messages: Translations.Messages) -> String {
    var writer = JSONWriter(capacity: 1 << 15)
    writer.object(messages)
    return String(decoding: writer.bytes, as: UTF8.self)
  }
}

extension JSONWriter {
  /// Writes an object of strings, in key order.
  mutating func object(_ texts: [String: String]) {
    object { json in
      for (key, text) in texts.sorted(by: { $0.key < $1.key }) {
        json.key(dynamic: key)
        json.string(text)
      }
    }
  }
}
