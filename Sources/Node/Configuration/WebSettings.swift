// Settings of the web interface.
//
// Not here: the pages (CWeb), serving them (Server/Web), their appearance (Branding).

import Gateway
import Support

/// The validated web settings.
struct WebSettings {
  /// Whether the web interface is served.
  var isOn: Bool
  /// A directory whose files override the embedded ones.
  var folder: String?
  /// The directory of the chart library.
  var vendorFolder: String?
  var branding: Branding
  var passkeys: PasskeySettings
  /// The direct URL of each node, shown when the shared address does not respond.
  var nodeURLs: [String] = []
  /// The proof of liabilities. The file may be created or replaced while the node runs.
  var reservesFile: String?

  init(_ sources: SettingSources, _ publicURL: PublicURL?) throws(SettingError) {
    let switches: KeyValuePairs = [
      "on": true, "off": false, "true": true, "false": false, "yes": true, "no": false, "1": true,
      "0": false,
    ]
    isOn = try sources.choice(.web, switches) ?? true
    folder = sources[.webFolder]?.text
    vendorFolder = sources[.webVendorFolder]?.text
    reservesFile = sources[.reservesFile]?.text
    branding = try Branding(sources)
    passkeys = try PasskeySettings(sources, publicURL, name: branding.name)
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
  }
}
