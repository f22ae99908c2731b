// DebugCommands: collects diagnostics from all nodes in one archive.
//
// Invariant: the archive has no secrets. Nodes report the paths of secret files, never their
// contents.
// Not here: the diagnostic endpoints (Admin).

import ArgumentParser
import Glibc
import Storage
import Support
import Wire

struct DebugCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "debug", abstract: "Collect diagnostic information.",
    subcommands: [Bundle.self])

  struct Bundle: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "bundle",
      abstract:
        "Save the status, metrics, settings and recent log lines of all nodes in one archive.",
      discussion: """
        The archive contains host addresses and file names, but no secrets, keys or orders. It \
        also lists the nodes that did not respond.
        """)
    @Option(help: "The tar file to create. Default: castle-debug-TIME.tar.") var to: String?
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      let client = try cluster.client()
      let path = to ?? "castle-debug-\(time(nil)).tar"
      let poll = StatusPoll(client)
      try poll.requireResponse()
      var files = [
        (name: "castle-debug/status.txt", contents: Array((poll.table + "\n").utf8)),
        ("castle-debug/exctl.txt", Array("exctl \(Exctl.configuration.version)\n".utf8)),
      ]
      for (number, node) in poll.results.enumerated() {
        let id = (try? node.result.get())?["id"]?.integer
        let folder = "castle-debug/" + (id.map { "node\($0)" } ?? "url\(number + 1)")
        for (name, path) in Self.endpoints {
          let contents = Self.fetch(client, path, at: node.url)
          files.append(("\(folder)/\(name)", contents))
        }
      }
      let archive = TarDestination.archive(files)
      try Self.write(archive, to: path)
      let response = JSONValue.object([
        .init("file", .string(path)), .init("bytes", .number("\(archive.count)")),
        .init("nodes", .number("\(poll.statuses.count)")),
      ])
      cluster.printing.show(response) {
        "\(path): \(poll.statuses.count) of \(client.urls.count) nodes"
      }
    }

    private static let endpoints = [
      ("status.json", "/admin/v1/status"), ("nodes.json", "/admin/v1/nodes"),
      ("figures.json", "/admin/v1/figures"), ("settings.json", "/admin/v1/node/settings"),
      ("log.txt", "/admin/v1/node/log"), ("exchange.json", "/admin/v1/settings"),
      ("metrics.txt", "/metrics"),
    ]

    /// Returns a node's response, or the text of the error.
    private static func fetch(_ client: AdminClient, _ path: String, at url: NodeURL) -> [UInt8] {
      switch client.body(AdminClient.Call(method: "GET", path: path), at: url) {
      case .success(let bytes): bytes
      case .failure(let failure): Array("\(failure)\n".utf8)
      }
    }

    private static func write(_ bytes: [UInt8], to path: String) throws {
      let file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
      guard file >= 0 else { throw CtlFailure(errnoAt: path) }
      defer { close(file) }
      try writeAll(bytes, to: file, path)
    }
  }
}
