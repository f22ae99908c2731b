// DemoCommand: starts the demo from an installed package, without a compiler or the sources.
//
// Not here: the demo itself (demo/demo.sh, which `make run` also starts).

import ArgumentParser
import Glibc

struct DemoCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "demo",
    abstract: "Run a demo exchange on this machine, with three nodes, a market maker and logins.",
    discussion: """
      Data is stored in ./data/demo or $CASTLE_DEMO_DIR, and is reused at the next start. \
      Press Ctrl-C to stop. All ports are on 127.0.0.1. The nodes share $CASTLE_SHARED_PORT \
      (8080), and use consecutive ports from $CASTLE_CLIENT_PORT (8081), $CASTLE_PEER_PORT \
      (9081), $CASTLE_ADMIN_PORT (7081) and $CASTLE_FIX_PORT (9000).
      """)
  @Argument(
    help: ArgumentHelp(
      """
      Omit to start the demo. 'code ada' or 'code ann' prints that demo user's current \
      authenticator code.
      """, valueName: "words"))
  var words: [String] = []

  func run() throws {
    let script = try Self.script()
    var arguments = ([script] + words).map { strdup($0) } + [nil]
    execv(script, &arguments)
    throw CtlFailure("\(script): \(String(cString: strerror(errno)))")
  }

  /// Returns the path of the installed script, which is in ../lib/castle relative to exctl.
  private static func script() throws(CtlFailure) -> String {
    guard let program = realpath("/proc/self/exe", nil) else {
      throw CtlFailure("cannot locate the exctl binary because /proc is not mounted")
    }
    defer { free(program) }
    let folder = String(cString: program).split(separator: "/").dropLast(2).joined(separator: "/")
    let script = "/\(folder)/lib/castle/demo.sh"
    guard access(script, X_OK) == 0 else {
      throw CtlFailure(
        "\(script) is missing; install the package, or use 'make run' in a source checkout"
      )
    }
    return script
  }
}
