// OutputOptions: the flag that selects a command's output format.
// Not here: the results (each command).

import ArgumentParser

/// The format of a command's result.
enum OutputFormat: String, CaseIterable, ExpressibleByArgument {
  case json

  init?(argument: String) {
    self.init(rawValue: argument.lowercased())
  }
}

struct OutputOptions: ParsableArguments {
  @Option(name: .shortAndLong, help: "Output format.")
  var output = OutputFormat.json
}
