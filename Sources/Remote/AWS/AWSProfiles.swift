// AWSProfiles: the profiles in AWS's shared config and credentials files.
//
// Not here: the meaning of the settings (AWSSettings, CredentialSource).

import Disk
import Support
import Wire

/// The profiles of both files, merged. The credentials file takes precedence.
struct AWSProfiles {
  /// The settings of one profile. Keys are in lower case, with underscores. A nested key has the form `s3.region`.
  typealias Profile = [String: String]

  /// The name of the profile in use.
  let selectedName: String
  /// The paths that were searched, for error messages.
  private(set) var paths: [String] = []
  private var profiles: [String: Profile] = [:]

  init(_ host: any AWSHost) throws(BucketFailure) {
    selectedName =
      host.variable("AWS_PROFILE") ?? host.variable("AWS_DEFAULT_PROFILE") ?? "default"
    try load("config", namedBy: "AWS_CONFIG_FILE", host)
    try load("credentials", namedBy: "AWS_SHARED_CREDENTIALS_FILE", host)
  }

  subscript(name: String) -> Profile? { profiles[name] }

  var selected: Profile { profiles[selectedName] ?? [:] }

  /// Returns a service's endpoint from the `services` section that the selected profile names.
  func endpoint(of service: String) throws(BucketFailure) -> (origin: String, text: String)? {
    guard let name = selected["services"] else { return nil }
    guard let section = profiles["services \(name)"] else {
      throw BucketFailure(
        "profile '\(selectedName)' has services = \(name), but there is no section [services \(name)]"
      )
    }
    return section["\(service).endpoint_url"].map {
      ("endpoint_url of \(service) in services '\(name)'", $0)
    }
  }

  private mutating func load(
    _ name: String, namedBy variable: String, _ host: any AWSHost
  ) throws(BucketFailure) {
    let home = host.variable("HOME")
    let named = host.variable(variable)
    guard var path = named ?? home.map({ "\($0)/.aws/\(name)" }) else { return }
    if let home, path.hasPrefix("~/") { path = home + path.dropFirst() }
    paths.append(path)
    // A service often has no access to its home directory, so an unreadable file is an error only if its path was set
    // explicitly.
    guard let bytes = named == nil ? try? host.file(path) : try host.file(path) else { return }
    let text: PlainText
    do { text = try PlainText(file: bytes) } catch { throw BucketFailure("\(path) \(error)") }
    profiles.merge(Self.parse(text, isConfig: name == "config")) { $0.merging($1) { $1 } }
  }

  /// Parses the profiles and the `services` sections of one file. Lines that are not settings are ignored.
  static func parse(_ text: PlainText, isConfig: Bool) -> [String: Profile] {
    var ignored: [PlainText.Failure] = []
    let values = Dictionary(
      uniqueKeysWithValues: SettingLine.all(in: text, wrong: &ignored).map { ($0.number, $0.value) }
    )
    var profiles: [String: Profile] = [:]
    var current: String?
    // A key without a value, such as `s3 =`, opens a block of further indented settings for one service.
    var block: (key: String, indent: Int)?
    for (index, raw) in text.lines.enumerated() {
      let line = PlainText.trimmed(raw)
      if line.isEmpty || line.hasPrefix("#") || line.hasPrefix(";") { continue }
      let indent = raw.prefix { $0 == " " || $0 == "\t" }.count
      if indent <= block?.indent ?? 0 || line.hasPrefix("[") { block = nil }
      if line.hasPrefix("[") {
        current = profileName(line.dropFirst().prefix { $0 != "]" }, isConfig: isConfig)
        if let current, profiles[current] == nil { profiles[current] = [:] }
      } else if let current, let equals = line.firstIndex(of: "=") {
        let key = PlainText.trimmed(line[..<equals]).lowercased().replacing("-", with: "_")
        let rest = PlainText.trimmed(line[equals...].dropFirst())
        // A command keeps its quotation marks.
        let value = key == "credential_process" ? rest : values[index + 1] ?? rest
        if !value.isEmpty {
          profiles[current]?[block.map { "\($0.key).\(key)" } ?? key] = value
        } else if block == nil {
          block = (key, indent)
        }
      }
    }
    return profiles
  }

  private static func profileName(_ section: Substring, isConfig: Bool) -> String? {
    let name = PlainText.trimmed(section)
    guard isConfig, name != "default" else { return name }
    let words = name.split(maxSplits: 1) { $0 == " " || $0 == "\t" }
    guard words.count == 2, words[0] == "profile" || words[0] == "services" else { return nil }
    let plain = PlainText.trimmed(words[1]).filter { $0 != "\"" }
    return words[0] == "profile" ? plain : "services \(plain)"
  }
}
