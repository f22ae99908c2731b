// PatternTranslator: rewrites a network's pattern from the syntax of Swift's `Regex` to that of PCRE2.
//
// Stored patterns use Swift's syntax. PCRE2 would silently give some of it another meaning, such as `{,3}` and
// `[a-z--l]`.
// Invariant: the result is equivalent only for printable ASCII texts of at most `BoundedPattern.textMax` bytes.
// Not here: validating groups and references, and matching (BoundedPattern).

import Schema

/// Reads one pattern from left to right.
struct PatternTranslator {
  private var rest: Substring

  /// Returns the pattern in PCRE2's syntax, or `nil` if it is malformed.
  static func translate(_ pattern: String) -> String? {
    // The length also bounds the recursion for nested classes.
    guard pattern.utf8.count <= Network.patternMax else { return nil }
    var (translator, result) = (PatternTranslator(rest: pattern[...]), "")
    while !translator.rest.isEmpty {
      guard let element = translator.element() else { return nil }
      result += element
    }
    return result
  }

  private mutating func element() -> String? {
    if take(from: "(?#", to: ")") != nil { return "" }
    // Between ASCII characters, every position is the boundary of a grapheme.
    if take("\\y") { return "(?:)" }
    if take("\\Y") { return "(?!)" }
    if take("\\b") { return "(?!\(Self.insideWord))" }
    if take("\\B") { return "(?=\(Self.insideWord))" }
    if let member = property() { return "[\(member)]" }
    if take("[") { return characterClass() }
    if let text = quoted() { return "(?:\(text))" }
    return repetition() ?? options() ?? escape() ?? rest.popFirst().map { String($0) }
  }

  /// Swift uses Unicode's word boundaries (UAX #29), by which `a.b` and `1,5` are single words.
  private static let insideWord =
    #"(?<=\w)\w|(?<=\pL)[:.']\pL|(?<=\pL[:.'])\pL|(?<=\d)[,;.']\d|(?<=\d[,;.'])\d"#

  /// Reads a count such as `{2,8}`. PCRE2 copies a group for each repetition, so an unreachable maximum is dropped.
  private mutating func repetition() -> String? {
    var ahead = self
    let parts = ahead.take(from: "{", to: "}")?.split(
      separator: ",", omittingEmptySubsequences: false)
    guard let parts, parts.count == 2, parts.joined().allSatisfy(\.isNumber),
      let least = Int("0" + parts[0]), let most = Int(parts[1]), least <= most
    else { return nil }
    self = ahead
    return most < BoundedPattern.textMax ? "{\(least),\(most)}" : "{\(least),}"
  }

  /// Reads the start of `(?i)` or `(?i:`, without the options that affect only characters outside ASCII.
  private mutating func options() -> String? {
    let letters = rest.dropFirst(2).prefix { $0.isLetter || $0 == "-" || $0 == "^" }
    guard [")", ":"].contains(rest[letters.endIndex...].first), take("(?" + letters) else {
      return nil
    }
    return "(?" + letters.filter { !"DPSW".contains($0) }
  }

  // MARK: Character classes

  /// Reads a class after its opening bracket. Set operations become lookaheads.
  private mutating func characterClass() -> String? {
    let isNegated = take("^")
    guard var set = union() else { return nil }
    while let operation = Self.operations.first(where: { take($0) }) {
      guard let other = union() else { return nil }
      set =
        switch operation {
        case "&&": "(?:(?=\(other))\(set))"
        case "--": "(?:(?!\(other))\(set))"
        default: "(?(?=\(set))(?!\(other)).|\(other))"
        }
      // Nested symmetric differences double the size at each level.
      guard set.utf8.count <= 1 << 16 else { return nil }
    }
    guard take("]") else { return nil }
    guard isNegated else { return set }
    return set.first == "[" ? "[^" + set.dropFirst() : "(?:(?!\(set)).)"
  }

  private static let operations = ["&&", "--", "~~"]

  private var endsUnion: Bool {
    rest.first == "]" || Self.operations.contains(where: rest.hasPrefix)
  }

  /// Reads the members of a class up to its end or the next set operation.
  private mutating func union() -> String? {
    var (members, nested) = ("", [String]())
    while !endsUnion {
      if let member = property() ?? quoted() {
        members += member
      } else if take("[") {
        guard let inner = characterClass() else { return nil }
        // PCRE2 repeats a plain class without copying it.
        if inner.hasPrefix("[\\") {
          members += inner.dropFirst().dropLast()
        } else {
          nested.append(inner)
        }
      } else {
        guard let first = classCharacter() else { return nil }
        members += first
        guard !endsUnion, take("-") else { continue }
        members += endsUnion ? "\\-" : "-" + (classCharacter() ?? "")
      }
    }
    if nested.isEmpty { return members.isEmpty ? nil : "[\(members)]" }
    if !members.isEmpty { nested.append("[\(members)]") }
    return "(?>\(nested.joined(separator: "|")))"
  }

  private mutating func classCharacter() -> String? {
    escape() ?? rest.popFirst().map { Self.literal($0.asciiValue ?? 0x80) }
  }

  /// Reads `[:name:]`, `\p{name}` or their negation, and returns it as a member of a class.
  private mutating func property() -> String? {
    var ahead = self
    guard
      let text = ahead.take(from: "[:", to: ":]") ?? ahead.take(from: "\\p{", to: "}")
        ?? ahead.take(from: "\\P{", to: "}").map({ "^" + $0 }),
      !text.contains(where: "[]:\\".contains)
    else { return nil }
    self = ahead
    let isNegated = text.first == "^"
    var name = text.lowercased().filter { !"^_-".contains($0) }
    for prefix in ["gc=", "generalcategory=", "is"] { name.trimPrefix(prefix) }
    if ["alnum", "blank", "graph", "print", "word", "xdigit"].contains(name) {
      return "[:\(isNegated ? "^" : "")\(name):]"
    }
    return "\\\(isNegated ? "P" : "p"){\(Self.categories[name] ?? name)}"
  }

  /// The general categories that occur in ASCII. PCRE2 knows only their abbreviations.
  private static let categories = [
    "letter": "L", "casedletter": "L", "uppercaseletter": "Lu", "lowercaseletter": "Ll",
    "number": "N", "decimalnumber": "Nd", "digit": "Nd", "punctuation": "P", "punct": "P",
    "connectorpunctuation": "Pc", "dashpunctuation": "Pd", "openpunctuation": "Ps",
    "closepunctuation": "Pe", "otherpunctuation": "Po", "symbol": "S", "mathsymbol": "Sm",
    "currencysymbol": "Sc", "modifiersymbol": "Sk", "separator": "Z", "spaceseparator": "Zs",
    "other": "C", "control": "Cc", "cntrl": "Cc",
  ]

  // MARK: Characters

  /// Reads `\Q...\E`, whose end is optional.
  private mutating func quoted() -> String? {
    guard take("\\Q") else { return nil }
    let text = take(from: "", to: "\\E") ?? exchange(&rest, with: "")
    return text.utf8.map(Self.literal).joined()
  }

  /// Reads a backslash and the characters that belong to it.
  private mutating func escape() -> String? {
    guard take("\\") else { return nil }
    for (opening, radix) in [("u{", 16), ("x{", 16), ("N{U+", 16), ("o{", 8)] {
      guard let digits = take(from: opening, to: "}") else { continue }
      return UInt32(digits, radix: radix).map(Self.literal) ?? "\\x{}"
    }
    if let name = take(from: "N{", to: "}")?.uppercased().filter(\.isLetter) {
      let named = (UInt8(0)...127).first {
        Unicode.Scalar($0).properties.name?.filter(\.isLetter) == name
      }
      return Self.literal(named ?? 0x80)
    }
    for (opening, count, radix) in [("u", 4, 16), ("U", 8, 16), ("x", 2, 16), ("0", 3, 8)]
    where take(opening) {
      let digits = rest.prefix(count).prefix { $0.hexDigitValue ?? radix < radix }
      rest = rest[digits.endIndex...]
      return Self.literal(UInt32(digits, radix: radix) ?? 0)
    }
    return "\\" + (rest.popFirst().map { String($0) } ?? "")
  }

  /// Escapes a character. No text contains one outside ASCII, so all of those become 0x80.
  private static func literal(_ value: some BinaryInteger) -> String {
    "\\x{\(String(min(value, 0x80), radix: 16))}"
  }

  private mutating func take(_ prefix: String) -> Bool {
    guard rest.hasPrefix(prefix) else { return false }
    rest = rest.dropFirst(prefix.count)
    return true
  }

  /// Reads a text between two delimiters. Reads nothing unless both are there.
  private mutating func take(from opening: String, to closing: String) -> Substring? {
    let inside = rest.dropFirst(opening.count)
    guard rest.hasPrefix(opening), let end = inside.firstRange(of: closing) else { return nil }
    rest = inside[end.upperBound...]
    return inside[..<end.lowerBound]
  }
}
