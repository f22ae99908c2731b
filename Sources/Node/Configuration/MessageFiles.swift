// Reads the message files of the customer site and its emails.
//
// Invariant: an operator's message is used only if it has the placeholders of the English one, so a translation cannot
// lose an amount or an address.
// Not here: choosing a language (Gateway's Translations), serving the messages (PageMessages).

import Gateway
import Support

/// The built-in messages together with the operator's.
struct MessageFiles {
  /// The messages in web/messages, by language.
  static let builtIn = MessageFiles.all(in: EmbeddedFiles.all)
  /// The plural categories of Unicode CLDR. English uses `one` and `other`.
  private static let plurals: Set<Substring> = ["zero", "one", "two", "few", "many", "other"]
  /// No message has a longer key.
  private static let keyBytesMax = 256

  private(set) var byLanguage = builtIn
  private(set) var warnings: [String] = []
  /// The languages of the operator's files.
  private(set) var added: [String] = []

  /// Returns the messages in the files `messages/LANGUAGE.json`.
  static func all(in files: [String: [UInt8]]) -> [String: Translations.Messages] {
    var found: [String: Translations.Messages] = [:]
    let (folder, suffix) = ("messages/", ".json")
    for (name, bytes) in files where name.hasPrefix(folder) && name.hasSuffix(suffix) {
      found[String(name.dropFirst(folder.count).dropLast(suffix.count))] = try? parse(
        bytes, path: name)
    }
    return found
  }

  /// Returns a language tag in its usual spelling, such as `pt-BR` for `PT_br`, or `nil` if it is not one.
  static func language(_ text: some StringProtocol) -> String? {
    let tag = PlainText.trimmed(text).lowercased().replacing("_", with: "-")
    guard let parts = tag.wholeMatch(of: #/([a-z]{2,3})(-[a-z]{4})?(-[a-z]{2}|-[0-9]{3})?/#)?.output
    else { return nil }
    let script = parts.2.map { $0.prefix(2).uppercased() + $0.dropFirst(2) }
    return parts.1 + (script ?? "") + (parts.3?.uppercased() ?? "")
  }

  private static let rightToLeft: Set<Substring> = [
    "ar", "dv", "fa", "he", "ps", "sd", "ug", "ur", "yi",
  ]

  /// Adds an operator's file, whose messages replace built-in ones.
  mutating func add(_ path: String, language: String) throws(SettingError) {
    let strict = RelaxedJSON.removed(from: try SmallFile.readText(path, what: "message file"))
    if let problem = RelaxedJSON.problem(in: strict) {
      throw SettingError("the message file \(path) cannot be read: \(problem)")
    }
    let own = try Self.parse(strict, path: path)
    let english = Self.builtIn[Translations.english] ?? [:]
    var messages = byLanguage[language] ?? [:]
    for (key, text) in own.sorted(by: { $0.key < $1.key }) {
      if let problem = Self.problem(key, text, english) {
        warnings.append("\(path): '\(key.prefix(80))' is ignored: \(problem)")
      } else {
        messages[key] = text
      }
    }
    if Self.rightToLeft.contains(language.prefix { $0 != "-" }) {
      warnings.append(
        "\(path): the pages are laid out from left to right, although \(language) is written from right to left"
      )
    }
    byLanguage[language] = messages
    added.append(language)
  }

  /// Returns a warning if some messages of the language are shown in English.
  func gaps(in language: String) -> String? {
    let base = String(language.prefix { $0 != "-" })
    // Some languages have no singular form.
    let missing = (Self.builtIn[Translations.english] ?? [:]).keys.filter {
      byLanguage[language]?[$0] == nil && byLanguage[base]?[$0] == nil && !$0.hasSuffix(".one")
    }
    return missing.min().map {
      "the language \(language) lacks \(missing.count) of the messages, such as '\($0)'; they are shown in English"
    }
  }

  /// The messages that may name the verification level. The built-in ones do not, because customers do not know it.
  private static let withLevel: Set = [
    "activity.person.level", "banner.level", "banner.depositLevel", "banner.tradeLevel",
    "error.depositLevel", "withdraw.unverified",
  ]

  /// Returns the reason why a message cannot replace the English one, or `nil` if it can.
  static func problem(_ key: String, _ text: String, _ english: Translations.Messages) -> String? {
    let parts = key.split(separator: ".")
    let plural =
      parts.last.map(plurals.contains) == true
      ? english[(parts.dropLast() + ["other"]).joined(separator: ".")] : nil
    guard let original = plural ?? english[key] else { return "there is no such message" }
    func names(_ text: String) -> Set<String> {
      // A plural form may spell out its number.
      Set(text.matches(of: #/\{[^{}]*\}/#).map { String($0.output) })
        .subtracting(plural == nil ? [] : ["{count}"])
        .subtracting(withLevel.contains(key) ? ["{level}"] : [])
    }
    guard names(text) != names(original) else { return nil }
    let wanted = names(original).sorted().joined(separator: ", ")
    return wanted.isEmpty ? "it must have no placeholders" : "its placeholders must be \(wanted)"
  }

  /// Parses a JSON object. Nested keys are joined with dots, and empty messages count as missing.
  private static func parse(_ bytes: [UInt8], path: String) throws(SettingError)
    -> Translations.Messages
  {
    let root: JSONValue
    do throws(JSONValue.Failure) {
      root = try JSONValue.parse(bytes, depthMax: 8, keysMax: 10_000)
    } catch {
      let line = bytes.prefix(error.offset).count { $0 == UInt8(ascii: "\n") } + 1
      throw SettingError(
        "the message file \(path) is not valid JSON: line \(line): \(error.reason)")
    }
    guard case .object = root else {
      throw SettingError("the message file \(path) must be a JSON object of keys and texts")
    }
    var messages: Translations.Messages = [:]
    var unread = [(key: "", value: root)]
    while let (key, value) = unread.popLast() {
      switch value {
      case .object where key.utf8.count > keyBytesMax:
        // Every nested key would copy this one. It counts as a single unknown message instead.
        messages[key] = ""
      case .object(let fields):
        unread += fields.map { (key.isEmpty ? $0.name : "\(key).\($0.name)", $0.value) }
      case .string(let text) where text.unicodeScalars.allSatisfy(PlainText.isBlank): break
      case .string(let text):
        guard messages.updateValue(text, forKey: key) == nil else {
          throw SettingError("the message file \(path) has '\(key.prefix(80))' twice; remove one")
        }
      default:
        throw SettingError(
          "the message file \(path): '\(key.prefix(80))' must be a text in double quotes")
      }
    }
    return messages
  }
}
