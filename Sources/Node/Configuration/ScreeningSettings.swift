// The validated settings of the screening endpoint.
//
// Invariant: errors never quote the headers file or the URL, because either may contain a secret.
// Not here: calling the endpoint (ScreeningThread).

import ArgumentParser
import Support

/// The operator's endpoint that screens deposits and withdrawals.
struct ScreeningSettings: Sendable {
  let server: NodeURL
  let path: String
  let headers: [(name: String, value: String)]
  let caFile: String?

  /// Parses the screening settings. Returns `nil` if `--screening-url` is not set.
  init?(_ sources: SettingSources) throws(SettingError) {
    guard let value = sources[.screeningURL] else {
      try sources.reject([.screeningHeadersFile, .screeningCAFile], without: .screeningURL)
      return nil
    }
    guard let endpoint = TraceSettings.endpoint(PlainText.trimmed(value.text), defaultPath: "/")
    else {
      throw value.invalid(
        "expected a URL such as https://host/screen, without credentials or a query string"
      )
    }
    (server, path) = endpoint
    headers = try TraceSettings.headers(in: sources[.screeningHeadersFile], of: "screening")
    caFile = try sources[.screeningCAFile]?.caFile(of: "screening").path
  }
}

struct ScreeningFlags: ParsableArguments {
  @Option(
    name: .customLong("screening-url"),
    help: """
      The HTTP endpoint that the leader asks about deposits and withdrawals on networks with \
      screening=on (default: none, so they wait for an operator).
      """)
  var screeningURL: String?
  @Option(
    help: """
      A file (mode 0600) of 'Name: value' lines, sent to the screening endpoint as HTTP headers \
      (default: none).
      """)
  var screeningHeadersFile: String?
  @Option(
    name: .customLong("screening-ca-file"),
    help: """
      A PEM file of CA certificates for verifying the screening endpoint (default: the system's \
      trust store).
      """)
  var screeningCAFile: String?

  var values: [(SettingName, String?)] {
    [
      (.screeningURL, screeningURL), (.screeningHeadersFile, screeningHeadersFile),
      (.screeningCAFile, screeningCAFile),
    ]
  }
}
