// Translations: the messages of the customer site and its emails, in every language, and the choice of a language.
//
// Invariant: a message that a language lacks is taken from its base language (`pt` for `pt-BR`), and then from English.
// Not here: reading and validating message files (Node's MessageFiles), formatting on the page (web/js/text/text.js).

import Support

/// The messages of all languages.
public struct Translations: Sendable {
  /// Message texts by key. `{name}` in a text stands for a value.
  public typealias Messages = [String: String]

  public static let english = "en"
  /// The cookie in which the page stores the customer's choice.
  static let cookie = "castle-language"

  /// The languages that customers can choose, as BCP 47 tags. The first is the default.
  public let languages: [String]
  private let complete: [String: Messages]

  /// - Parameters:
  ///   - own: each language's own messages, including English.
  ///   - languages: the languages to offer, starting with the default.
  public init(_ own: [String: Messages] = [:], offering languages: [String] = [english]) {
    precondition(!languages.isEmpty, "at least one language is required")
    self.languages = languages
    var complete: [String: Messages] = [:]
    for language in languages {
      complete[language] = [Self.english, Self.base(language), language].reduce(into: [:]) {
        $0.merge(own[$1] ?? [:]) { _, specific in specific }
      }
    }
    self.complete = complete
  }

  /// Returns every message in `language`, or in the default language if it is not offered.
  public func messages(in language: String) -> Messages { complete[offered(language)] ?? [:] }

  /// Returns `language` if it is offered, and otherwise the default language.
  public func offered(_ language: String) -> String { match(language) ?? languages[0] }

  /// Returns the offered language that fits a tag such as `de_AT` best, or `nil` if none does.
  public func match(_ tag: String) -> String? {
    let tag = PlainText.trimmed(tag).lowercased().replacing("_", with: "-")
    let base = Self.base(tag)
    return languages.first { $0.lowercased() == tag } ?? languages.first { $0 == base }
      ?? languages.first { Self.base($0) == base }
  }

  /// Returns the language that the customer chose, or else the best one for the browser's preferences.
  public func language(for headers: BrowserHeaders) -> String {
    if let chosen = headers.cookie(Self.cookie).flatMap(match) { return chosen }
    var best = (language: languages[0], weight: 0.0)
    for range in (headers.languages ?? "").split(separator: ",").prefix(32) {
      let parts = range.split(separator: ";").map { PlainText.trimmed($0) }
      let weight = parts.count > 1 ? Double(parts[1].dropFirst("q=".count)) ?? 0 : 1
      if weight > best.weight, let language = parts.first.flatMap(match) {
        best = (language, weight)
      }
    }
    return best.language
  }

  private static func base(_ tag: String) -> String { String(tag.prefix { $0 != "-" }) }
}

extension Translations.Messages {
  /// Returns a message with its values filled in. A value is never searched for placeholders.
  func text(_ key: String, _ values: [String: String] = [:]) -> String {
    (self[key] ?? key).replacing(#/\{(\w+)\}/#) {
      values[String($0.output.1)] ?? String($0.output.0)
    }
  }
}
