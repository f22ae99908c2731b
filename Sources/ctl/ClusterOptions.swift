// ClusterOptions: the options that subcommands share, and the admin client that they configure.

import ArgumentParser
import Glibc
import Support
import Wire

/// The options that locate the cluster, authenticate to it and select the output format.
struct ClusterOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      """
      Comma-separated admin URLs. If a node is down, the next is tried. Default: \
      $CASTLE_ADMIN_URLS.
      """,
      valueName: "urls"))
  var adminUrls: String?

  @Option(
    help: ArgumentHelp(
      """
      The file that holds the admin token or your login session. Default: \
      $CASTLE_ADMIN_TOKEN_FILE.
      """,
      valueName: "file"))
  var adminTokenFile: String?

  @Option(
    help: "Your current authenticator code, for commands that require one. Default: prompt for it.")
  var code: String?

  @Option(
    help: ArgumentHelp(
      """
      CA certificates (PEM) that verify https URLs, replacing the system's. Default: \
      $CASTLE_CA.
      """, valueName: "file"))
  var ca: String?

  @Option(
    help: ArgumentHelp(
      """
      The timeout for a request to one node, in seconds. Default: 15, or 3600 for a \
      snapshot.
      """,
      valueName: "seconds"))
  var timeout: Double?

  @OptionGroup var printing: OutputOptions

  func validate() throws {
    guard (timeout ?? 1) > 0, (timeout ?? 1) <= 3600 else {
      throw ValidationError("--timeout must be above 0 and at most 3600")
    }
  }

  /// Returns a client for the configured URLs. `--timeout` overrides `defaultTimeout`.
  ///
  /// - Parameter token: replaces the token in the file. Pass an empty token before login.
  func client(defaultTimeout: Double = 15, token: String? = nil) throws -> AdminClient {
    guard let text = adminUrls ?? Self.environment("CASTLE_ADMIN_URLS") else {
      throw ValidationError("no admin URLs; pass --admin-urls or set CASTLE_ADMIN_URLS")
    }
    guard let urls = NodeURL.list(text) else {
      throw ValidationError(
        "'\(text)' is not a list of URLs such as http://127.0.0.1:7081,http://127.0.0.1:7082")
    }
    return AdminClient(
      urls: urls, token: try token ?? Self.token(try tokenFile()),
      seconds: timeout ?? defaultTimeout,
      caFile: ca ?? Self.environment("CASTLE_CA"), code: code)
  }

  func tokenFile() throws -> String {
    guard let file = adminTokenFile ?? Self.environment("CASTLE_ADMIN_TOKEN_FILE") else {
      throw ValidationError(
        "no admin token; pass --admin-token-file or set CASTLE_ADMIN_TOKEN_FILE")
    }
    return file
  }

  /// Sends a call to the first available node and prints the response, formatted by `table` for
  /// text output. The call is built after the client, so that missing URLs are reported first.
  func show(
    _ call: @autoclosure () throws -> AdminClient.Call, defaultTimeout: Double = 15,
    table: ((JSONValue) -> String)? = nil
  ) throws {
    let response = try client(defaultTimeout: defaultTimeout).send(try call())
    if let warning = response["warning"]?.text,
      response["proposal"] != nil || table?(response).contains(warning) != true
    {
      printError("exctl: warning: \(warning)\n")
    }
    if let number = response["proposal"]?.integer {
      let waiting =
        "Approval required: created proposal \(number) (exctl proposal approve \(number))"
      let secrets = ["apiKey", "secretKey", "token"].compactMap { name in
        response[name]?.text.map { "\(name)  \($0)" }
      }
      let advice = secrets.isEmpty ? [] : ["Save these now. They work once it is approved:"]
      let lines = [waiting] + advice + secrets + UserCommandGroup.created(response)
      return printing.show(response) { lines.joined(separator: "\n") }
    }
    guard let table else { return printing.show(response) }
    printing.show(response) { table(response) }
  }

  private static func environment(_ name: String) -> String? {
    getenv(name).map { String(cString: $0) }.flatMap { $0.isEmpty ? nil : $0 }
  }

  static func token(_ file: String) throws(CtlFailure) -> String {
    let text = try smallText(file, what: "admin token file", bytesMax: 4096)
    if let flaw = text.secretFlaw {
      throw CtlFailure("the admin token file \(file) \(flaw); it must contain only the token")
    }
    let token = text.firstNonBlankLine
    guard !token.isEmpty, token.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F }) else {
      throw CtlFailure(
        "invalid admin token file \(file), line 1: expected a token of printable ASCII characters")
    }
    return token
  }
}
