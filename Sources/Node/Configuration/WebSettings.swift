// Settings of the web interface.
//
// Not here: the pages (CWeb), serving them (Server/Web).

import Gateway
import Support
import Wire

/// The validated web settings.
struct WebSettings {
  /// Whether the web interface is served.
  var isOn: Bool
  /// A directory whose files override the embedded ones.
  var folder: String?
  /// The directory of the chart library.
  var vendorFolder: String?
  /// The exchange's display name.
  var name = "Castle"
  /// A custom SVG logo.
  var logo: [UInt8]?
  /// The operator's pages that the site links to, each under its JSON key.
  var links: [(name: String, url: String)] = []
  /// The names under which customers see networks.
  var networkNames = NetworkNames()
  /// The direct URL of each node, shown when the shared address does not respond.
  var nodeURLs: [String] = []
  /// The proof of liabilities. The file may be created or replaced while the node runs.
  var reservesFile: String?

  init(_ sources: SettingSources) throws(SettingError) {
    let switches: KeyValuePairs = [
      "on": true, "off": false, "true": true, "false": false, "yes": true, "no": false, "1": true,
      "0": false,
    ]
    isOn = try sources.choice(.web, switches) ?? true
    folder = sources[.webFolder]?.text
    vendorFolder = sources[.webVendorFolder]?.text
    reservesFile = sources[.reservesFile]?.text
    if let value = sources[.webName] {
      name = PlainText.trimmed(value.text)
      guard (1...40).contains(name.count) else {
        throw value.invalid("'\(value.text)' must be 1 to 40 characters long")
      }
    }
    if let value = sources[.webLogo] {
      let bytes = try value.reading { path throws(SettingError) in
        try SmallFile.read(path, what: "logo")
      }
      guard String(decoding: bytes, as: UTF8.self).contains("<svg") else {
        throw value.invalid("'\(value.text)' is not an SVG image")
      }
      logo = bytes
    }
    if let value = sources[.nodeURLs] {
      nodeURLs = try value.text.split(separator: ",").map { part throws(SettingError) in
        let url = PlainText.trimmed(part)
        let isPlain = url.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F }
        guard isPlain, url.hasPrefix("http://") || url.hasPrefix("https://") else {
          throw value.invalid("'\(part)' is not a URL such as https://host:port")
        }
        return url
      }
    }
    let pages: [(String, SettingName)] = [
      ("support", .webSupportURL), ("terms", .webTermsURL), ("privacy", .webPrivacyURL),
    ]
    for (name, setting) in pages {
      guard let value = sources[setting] else { continue }
      links.append((name, try Self.link(value)))
    }
    if let value = sources[.networkNames] {
      networkNames = try Self.networkNames(value)
    }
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
    // In `BTC=Bitcoin; fee=low`, only the case shows that the semicolon belongs to the name.
    if value.text.prefixMatch(of: #/\s*[A-Z0-9-]+\s*=/#) != nil,
      let rest = value.text.firstMatch(of: #/;\s*[a-z][^,;]*/#)?.output
    {
      throw value.invalid(
        "a name cannot contain '\(rest)'; remove the semicolon, or separate networks with commas")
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
