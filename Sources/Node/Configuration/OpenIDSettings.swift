// The validated settings of the OpenID Connect provider.
//
// Invariant: errors never quote the client secret. Validation makes no network request, so a node starts while the
// provider is down.
// Not here: calling the provider (ProviderTransport).

import ArgumentParser
import Gateway
import Support

/// The provider through which customers may log in.
struct OpenIDSettings: Sendable {
  private(set) var registration: OpenIDRegistration
  let caFile: String?

  /// Parses the provider's settings. Returns `nil` if `--oidc-issuer` is not set.
  init?(_ sources: SettingSources, _ publicURL: PublicURL?) throws(SettingError) {
    guard let value = sources[.oidcIssuer] else {
      try sources.reject(
        [.oidcClientID, .oidcClientSecretFile, .oidcLabel, .oidcCAFile], without: .oidcIssuer)
      return nil
    }
    // Entra ID lists an application's own signing keys only if the discovery URL names the application.
    let typed = PlainText.trimmed(value.text)
    let query = typed.firstMatch(of: #/\?appid=[A-Za-z0-9-]{1,64}$/#)?.output ?? ""
    guard let issuer = ProviderURL(issuer: String(typed.dropLast(query.count))) else {
      throw value.invalid(
        "expected a URL such as https://accounts.google.com, of at most 255 bytes and without "
          + "credentials or a query string other than ?appid=ID; http:// is allowed only on loopback"
      )
    }
    func required(_ name: SettingName) throws(SettingError) -> SettingValue {
      guard let found = sources[name] else {
        throw value.needs(name)
      }
      return found
    }
    let id = try Self.line(try required(.oidcClientID), lengthMax: 255)
    let secret = try required(.oidcClientSecretFile).reading(Self.secret)
    var label = issuer.server.host == "accounts.google.com" ? "Google" : issuer.server.host
    if let given = sources[.oidcLabel] { label = try Self.line(given, lengthMax: 40) }
    caFile = try sources[.oidcCAFile]?.caFile(of: "OpenID Connect").path
    guard let publicURL else {
      throw value.needs(.publicURL, " for the redirect URI")
    }
    // `config check` accepts a file that leaves the secret to the command line.
    if !sources.isPartial { _ = try required(.clusterSecretFile) }
    registration = OpenIDRegistration(
      issuer: issuer, clientID: id, clientSecret: secret, label: label, site: publicURL)
    registration.discoveryQuery = String(query)
  }

  private static func line(_ value: SettingValue, lengthMax: Int) throws(SettingError) -> String {
    let text = PlainText.trimmed(value.text)
    guard (1...lengthMax).contains(text.count), text.utf8.allSatisfy({ $0 >= 0x20 }) else {
      throw value.invalid("expected one line of 1 to \(lengthMax) characters")
    }
    return text
  }

  private static func secret(in path: String) throws(SettingError) -> String {
    let name = "OpenID Connect client secret file"
    let lines = try SmallFile.readPrivateText(path, what: name).lines
      .map { PlainText.trimmed($0) }.filter { !$0.isEmpty }
    // Google offers the secret as a JSON download, which is easily mistaken for the secret itself.
    guard lines.count == 1, !lines[0].hasPrefix("{\""), lines[0].utf8.count <= 1_024,
      lines[0].utf8.allSatisfy({ (0x20..<0x7F).contains($0) })
    else {
      throw SettingError(
        "the \(name) \(path) must contain only the secret: one line of 1 to 1024 printable ASCII characters"
      )
    }
    return lines[0]
  }
}

struct OpenIDFlags: ParsableArguments {
  @Option(
    help: """
      The issuer URL of an OpenID Connect provider through which customers can log in, such as \
      https://accounts.google.com. Requires --public-url and a cluster secret (default: none).
      """)
  var oidcIssuer: String?
  @Option(
    name: .customLong("oidc-client-id"),
    help: "The exchange's client id at the provider. Required with --oidc-issuer.")
  var oidcClientID: String?
  @Option(help: "A file (mode 0600) containing the client secret. Required with --oidc-issuer.")
  var oidcClientSecretFile: String?
  @Option(
    help: """
      The provider's name on the login button, 1 to 40 characters (default: Google for Google, \
      otherwise the issuer's host).
      """)
  var oidcLabel: String?
  @Option(
    name: .customLong("oidc-ca-file"),
    help: """
      A PEM file of CA certificates for verifying the provider (default: the system's trust store).
      """)
  var oidcCAFile: String?

  var values: [(SettingName, String?)] {
    [
      (.oidcIssuer, oidcIssuer), (.oidcClientID, oidcClientID),
      (.oidcClientSecretFile, oidcClientSecretFile), (.oidcLabel, oidcLabel),
      (.oidcCAFile, oidcCAFile),
    ]
  }
}
