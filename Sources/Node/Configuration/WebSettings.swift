// Settings of the web interface.
//
// Not here: the pages (CWeb), serving them (Server/Web).

import Support
import Wire

/// The validated web settings.
struct WebSettings {
  /// Whether the web interface is served.
  var isOn = true
  /// A directory whose files override the embedded ones.
  var folder: String?
  /// The directory of the chart library.
  var vendorFolder: String?
  /// The exchange's display name.
  var name = "Castle"
  /// A custom SVG logo.
  var logo: [UInt8]?
  /// The direct URL of each node, shown when the shared address does not respond.
  var nodeURLs: [String] = []
  /// The proof of liabilities. The file may be created or replaced while the node runs.
  var reservesFile: String?

  init(_ sources: SettingSources) throws(SettingError) {
    if let value = sources[.web] {
      guard ["on", "off"].contains(value.text) else {
        throw SettingError("\(value.origin): '\(value.text)' is not valid; use 'on' or 'off'")
      }
      isOn = value.text == "on"
    }
    folder = sources[.webFolder]?.text
    vendorFolder = sources[.webVendorFolder]?.text
    reservesFile = sources[.reservesFile]?.text
    if let value = sources[.webName] {
      name = PlainText.trimmed(value.text)
      guard (1...40).contains(name.count) else {
        throw SettingError("\(value.origin): '\(value.text)' must be 1 to 40 characters long")
      }
    }
    if let value = sources[.webLogo] {
      let bytes = try SmallFile.read(value.text, what: "logo")
      guard String(decoding: bytes, as: UTF8.self).contains("<svg") else {
        throw SettingError("\(value.origin): '\(value.text)' is not an SVG image")
      }
      logo = bytes
    }
    if let value = sources[.nodeURLs] {
      nodeURLs = try value.text.split(separator: ",").map { part throws(SettingError) in
        let url = PlainText.trimmed(part)
        let isPlain = url.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F }
        guard isPlain, url.hasPrefix("http://") || url.hasPrefix("https://") else {
          throw SettingError("\(value.origin): '\(part)' is not a URL such as https://host:port")
        }
        return url
      }
    }
  }
}
