// The operator's name, images, colours, links and languages, from `--branding-dir` and the older single settings.
//
// The directory is flat, so that a Kubernetes ConfigMap can hold it. A single setting overrides the directory.
// Invariant: an invalid file or line is left out and listed in `errors`, so that it cannot stop a node.
// Not here: the files' messages (MessageFiles), serving the result (WebSite), emails (Gateway's MailStyle).

import Disk
import Gateway
import Support

/// The validated branding.
struct Branding {
  static let settingsFile = "branding.conf"
  /// The backgrounds of tokens.css on which an accent has the least contrast.
  static let backgrounds = (light: Colour(0xEEF0F3), dark: Colour(0x1B2127))
  private static let pages: [(name: String, setting: SettingName)] = [
    ("support", .webSupportURL), ("terms", .webTermsURL), ("privacy", .webPrivacyURL),
  ]

  /// The exchange's name, if the operator has set one.
  private(set) var ownName: String?
  /// A custom SVG logo.
  private(set) var logo: [UInt8]?
  /// The logo for emails, as PNG.
  private(set) var mailLogo: [UInt8]?
  private(set) var accent: Colour?
  private var darkAccent: Colour?
  /// The operator's pages that the site links to, by JSON key.
  private(set) var links: [String: String] = [:]
  /// The names under which customers see networks.
  private(set) var networkNames = NetworkNames()
  private(set) var assetNames: [String: String] = [:]
  /// Each asset's icon, with its file name.
  private(set) var assetIcons: [String: (file: String, bytes: [UInt8])] = [:]
  private(set) var translations = Translations()
  private var messages = MessageFiles()
  private var languages: [String] = []
  /// The warnings about files and values that were found while reading them.
  private var doubts: [String] = []
  /// The files and lines that were left out.
  private(set) var errors: [SettingError] = []

  var name: String { ownName ?? "Castle" }

  /// - Throws: if a single setting has an invalid value.
  init(_ sources: SettingSources) throws(SettingError) {
    if let value = sources[.brandingFolder] { read(value.text) }
    if let value = sources[.webName] { ownName = try Self.name(value) }
    if let value = sources[.webLogo] {
      do { logo = try Self.logo(value) } catch { errors.append(error) }
    }
    for (name, setting) in Self.pages {
      if let value = sources[setting] { links[name] = try Self.link(value) }
    }
    if let value = sources[.networkNames] {
      networkNames.byCode.merge(try Self.networkNames(value).byCode) { _, single in single }
      // In `BTC=Bitcoin; fee=low`, only the case suggests that the semicolon belongs to the name.
      if value.text.prefixMatch(of: #/\s*[A-Z0-9-]+\s*=/#) != nil,
        let pair = value.text.firstMatch(of: #/;\s*([a-z][^,;]*)/#)?.output.1
      {
        doubts.append(
          "network-names: '\(pair)' is read as another network, because a name cannot contain a semicolon; "
            + "write its code in upper case if that is intended")
      }
    }
    if languages.isEmpty {
      languages =
        [Translations.english]
        + messages.byLanguage.keys.filter { $0 != Translations.english }.sorted()
    }
    translations = Translations(messages.byLanguage, offering: languages)
  }

  /// One line for each of `errors`, for a node that runs despite them.
  var ignoredErrors: [String] { errors.map { "part of the branding is ignored: \($0)" } }

  /// The problems that do not stop a node from starting.
  var warnings: [String] {
    let themes = [
      ("accent", accent, Self.backgrounds.light, "light"),
      ("accent-dark", darkAccent, Self.backgrounds.dark, "dark"),
    ]
    let contrasts = themes.compactMap { key, colour, background, theme -> String? in
      guard let colour, colour.contrast(with: background) < Colour.contrastMin else { return nil }
      let tenths = Int(colour.contrast(with: background) * 10)
      return
        "\(Self.settingsFile): \(key) \(colour) has a contrast of \(tenths / 10).\(tenths % 10):1 in the "
        + "\(theme) theme, but links need 4.5:1; use \(colour.readable(on: background)) instead"
    }
    let unused = messages.added.filter { !languages.contains($0) && $0 != Translations.english }
      .filter { base in !languages.contains { $0.hasPrefix(base + "-") } }
      .map { "messages-\($0).json is ignored; add \($0) to languages in \(Self.settingsFile)" }
    return ignoredErrors + contrasts + doubts + unused + messages.warnings
      + languages.compactMap(messages.gaps)
  }

  /// The values in effect, in the syntax of `branding.conf`, followed by the images.
  var effectiveLines: [String] {
    func pairs(_ prefix: String, _ names: [String: String]) -> [(String, String?)] {
      names.sorted { $0.key < $1.key }.map { (prefix + $0.key, $0.value) }
    }
    let images = [logo.map { _ in "logo.svg" }, mailLogo.map { _ in "logo.png" }].compactMap { $0 }
    let icons = assetIcons.values.map { "icon-\($0.file)" }.sorted()
    var values: [(String, String?)] = [
      ("name", name), ("accent", accent?.description), ("accent-dark", darkAccent?.description),
      ("languages", languages.joined(separator: ", ")),
    ]
    values += Self.pages.map { ("\($0.name)-url", links[$0.name]) }
    values += pairs("asset-", assetNames) + pairs("network-", networkNames.byCode)
    return values.map { key, value in value.map { "\(key) = \($0)" } ?? "\(key) is not set" }
      + (images + icons).map { "image \($0)" }
  }

  /// The rules that follow tokens.css.
  var styleSheet: String {
    guard let accent else { return "" }
    let (link, button) = (
      darkAccent ?? accent.readable(on: Self.backgrounds.dark), darkAccent ?? accent
    )
    return
      ":root{--accent:light-dark(\(accent),\(link));--accent-button:light-dark(\(accent),\(button));"
      + "--on-accent:light-dark(\(accent.label),\(button.label))}"
  }

  var mailStyle: MailStyle {
    var style = MailStyle()
    style.accent = accent?.description
    style.logoPath = mailLogo.map { _ in WebSite.mailLogoPath }
    style.supportURL = links["support"]?.replacing(#/^(?i)mailto:/#, with: "")
    return style
  }

  // MARK: The directory

  private mutating func read(_ folder: String) {
    guard let names = try? LinuxDisk().list(folder) else {
      return note("cannot list the branding directory \(folder); check its path and permissions")
    }
    var seen: Set<String> = []
    // Hidden files include the links through which Kubernetes updates a ConfigMap.
    for name in names.sorted() where !name.hasPrefix(".") {
      do {
        guard let subject = try read(name.lowercased(), at: "\(folder)/\(name)"),
          !seen.insert(subject).inserted
        else { continue }
        note("\(folder)/\(name) is a second file for \(subject); remove one of them")
      } catch {
        note(error.description)
      }
    }
    let unknown = languages.filter { messages.byLanguage[$0] == nil }
    languages.removeAll(where: unknown.contains)
    // The next two may only follow from an earlier error.
    guard errors.isEmpty else { return }
    for language in unknown {
      note(
        "\(folder)/\(Self.settingsFile) lists the language \(language); add messages-\(language).json or remove it"
      )
    }
    if darkAccent != nil, accent == nil {
      note("\(folder)/\(Self.settingsFile) sets accent-dark without accent; set both")
    }
  }

  private mutating func note(_ problem: String) {
    errors.append(SettingError(problem, in: .brandingFolder))
  }

  /// Reads one file, given its name in lower case. Returns what the file is for, or `nil` if it is ignored.
  private mutating func read(_ name: String, at path: String) throws(SettingError) -> String? {
    if name == Self.settingsFile {
      try readSettings(path)
    } else if name == "logo.svg" {
      logo = try Self.image(path, "svg")
    } else if name == "logo.png" {
      mailLogo = try Self.image(path, "png")
    } else if let (_, ticker, type) = name.wholeMatch(of: #/icon[-_]([a-z0-9]{1,20})\.(svg|png)/#)?
      .output
    {
      let asset = ticker.uppercased()
      assetIcons[asset] = ("\(asset).\(type)", try Self.image(path, String(type)))
      return "the icon of \(asset)"
    } else if let tag = name.wholeMatch(of: #/messages[-_](.*)\.json/#)?.output.1,
      let language = MessageFiles.language(tag)
    {
      try messages.add(path, language: language)
      return "the language \(language)"
    } else {
      doubts.append(
        "\(path) is ignored; the known files are \(Self.settingsFile), logo.svg, logo.png, icon-ASSET.svg, "
          + "icon-ASSET.png and messages-LANGUAGE.json")
      return nil
    }
    return name
  }

  private mutating func readSettings(_ path: String) throws(SettingError) {
    let text = try SmallFile.readText(path, what: "branding file")
    let lines: [SettingLine]
    do throws(PlainText.Failure) {
      lines = try SettingLine.all(in: text) { $0 == "languages" ? .list : .text }
    } catch {
      throw SettingError("\(path) \(error)")
    }
    var seen: Set<String> = []
    let rawLines = text.lines
    for var line in lines {
      // `SettingLine` takes a value that starts with # for a comment.
      if line.value.isEmpty, line.key.hasPrefix("accent") {
        line.value = String(rawLines[line.number - 1].firstMatch(of: #/#\S*/#)?.output ?? "")
      }
      let origin = "\(path) line \(line.number): \(line.key.prefix(64))"
      let value = SettingValue(name: .brandingFolder, text: line.value, origin: origin)
      do throws(SettingError) {
        guard seen.insert(line.key).inserted else {
          throw value.invalid("is given twice; remove one")
        }
        try set(line.key, to: value)
      } catch {
        note(error.description)
      }
    }
  }

  private mutating func set(_ key: String, to value: SettingValue) throws(SettingError) {
    if let page = Self.pages.first(where: { key == "\($0.name)-url" }) {
      links[page.name] = try Self.link(value)
    } else if let ticker = key.wholeMatch(of: #/asset-([a-z0-9]{1,20})/#)?.output.1 {
      assetNames[ticker.uppercased()] = try Self.name(value)
    } else if let code = key.wholeMatch(of: #/network-([a-z0-9-]{1,20})/#)?.output.1 {
      networkNames.byCode[code.uppercased()] = try Self.name(value)
    } else if key == "name" {
      ownName = try Self.name(value)
    } else if key == "accent" {
      accent = try Self.colour(value)
    } else if key == "accent-dark" {
      darkAccent = try Self.colour(value)
    } else if key == "languages" {
      languages = try Self.languages(value)
    } else {
      let known =
        ["name", "accent", "accent-dark", "languages"] + Self.pages.map { "\($0.name)-url" }
      throw value.invalid(
        SpellingSuggestion.to(key, among: known).map { "unknown key; did you mean '\($0)'?" }
          ?? "unknown key; use \(known.joined(separator: ", ")), asset-TICKER or network-CODE")
    }
  }

  // MARK: Values

  private static func image(_ path: String, _ type: String) throws(SettingError) -> [UInt8] {
    let bytes = try SmallFile.read(path, what: "image")
    guard isImage(bytes, type) else {
      throw SettingError(
        "\(path) is not in \(type.uppercased()) format; convert it or change its extension")
    }
    return bytes
  }

  private static func logo(_ value: SettingValue) throws(SettingError) -> [UInt8] {
    let bytes = try value.reading { path throws(SettingError) in
      try SmallFile.read(path, what: "logo")
    }
    guard isImage(bytes, "svg") else { throw value.invalid("'\(value.text)' is not an SVG image") }
    return bytes
  }

  private static func isImage(_ bytes: [UInt8], _ type: String) -> Bool {
    type == "png"
      ? bytes.starts(with: [0x89] + "PNG".utf8) : bytes.firstRange(of: "<svg".utf8) != nil
  }

  private static func name(_ value: SettingValue) throws(SettingError) -> String {
    let name = PlainText.trimmed(value.text)
    guard (1...40).contains(name.count), !name.unicodeScalars.contains(where: isControl) else {
      throw value.invalid("'\(value.text)' must be 1 to 40 characters long")
    }
    return name
  }

  private static func colour(_ value: SettingValue) throws(SettingError) -> Colour {
    guard let colour = Colour(value.text) else {
      throw value.invalid("'\(value.text)' is not a colour such as #1d5bd0")
    }
    return colour
  }

  private static func languages(_ value: SettingValue) throws(SettingError) -> [String] {
    var found: [String] = []
    for word in value.text.split(whereSeparator: { $0 == "," || $0 == ";" || $0.isWhitespace }) {
      guard let language = MessageFiles.language(word) else {
        throw value.invalid("'\(word)' is not a language tag such as de or pt-BR")
      }
      if !found.contains(language) { found.append(language) }
    }
    guard !found.isEmpty else { throw value.invalid("name at least one language, such as en") }
    return found
  }

  /// Returns a URL that is safe as a link's target. Other schemes, such as `javascript:`, could run
  /// code in the page.
  private static func link(_ value: SettingValue) throws(SettingError) -> String {
    let url = PlainText.trimmed(value.text)
    guard url.utf8.count <= 2000 else {
      throw value.invalid("the URL must be at most 2000 bytes long")
    }
    let shape = #/(?i)https?://[^/?#\\].*|mailto:[^@?]+@[^@?].*/#
    guard !url.unicodeScalars.contains(where: { PlainText.isBlank($0) || isControl($0) }),
      url.wholeMatch(of: shape) != nil
    else {
      throw value.invalid(
        "'\(value.text)' is not a link; use https://HOST/PATH, http://HOST/PATH or "
          + "mailto:NAME@HOST, without spaces")
    }
    return url
  }

  /// Parses `CODE=NAME` pairs, separated by commas, semicolons or line breaks.
  private static func networkNames(_ value: SettingValue) throws(SettingError)
    -> NetworkNames
  {
    var names = NetworkNames()
    let pairs = value.text.split { $0 == "," || $0 == ";" || $0.isNewline }.map {
      PlainText.trimmed($0)
    }
    for pair in pairs where !pair.isEmpty {
      let halves = pair.split(separator: "=").map { PlainText.trimmed($0) }
      guard halves.count == 2, halves[0].wholeMatch(of: #/[A-Za-z0-9-]{1,20}/#) != nil else {
        throw value.invalid(
          "'\(pair)' is not a network's code and name, such as BTC=Bitcoin")
      }
      let (code, name) = (halves[0].uppercased(), halves[1])
      guard (1...40).contains(name.count), !name.unicodeScalars.contains(where: isControl) else {
        throw value.invalid("the name of \(code) must be 1 to 40 printable characters")
      }
      guard names.byCode.updateValue(name, forKey: code) == nil else {
        throw value.invalid("\(code) is named twice; remove one of the names")
      }
    }
    return names
  }

  private static func isControl(_ character: Unicode.Scalar) -> Bool {
    character.properties.generalCategory == .control
  }
}
