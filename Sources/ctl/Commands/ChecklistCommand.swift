// ChecklistCommand: prints what is still open before customers can use the exchange.
//
// Not here: the checks (Admin's Checklist).

import ArgumentParser
import Support

struct ChecklistCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "checklist",
    abstract: "List what is still open before going live, and how to settle it.",
    discussion: """
      Checks backups and their restore test, operator logins, TLS and proxies, mail, sign-up, networks, \
      allowances, connectors, the quotes of markets, and the open steps of a restore. Exits with 1 \
      while an item would endanger customers.
      """)
  @OptionGroup var cluster: ClusterOptions

  func run() throws {
    // The node waits for its mail server.
    let response = try cluster.client(defaultTimeout: 90).send(.get("checklist"))
    let items = response["items"]?.elements ?? []
    let dangers = items.filter { $0["severity"]?.text == "danger" }
    cluster.printing.show(response) {
      let open = (dangers + items.filter { !dangers.contains($0) }).map { item in
        let mark = dangers.contains(item) ? "DANGER " : "warning"
        return
          "\(mark)  \(item.cell("topic")): \(item.cell("problem"))\n         \(item.cell("remedy"))"
      }
      return (open + ["ok       " + (response["done"]?.texts ?? []).joined(separator: ", ")])
        .joined(separator: "\n")
    }
    guard response["safe"] == .bool(true) else {
      throw CtlFailure(
        "\(dangers.count == 1 ? "1 item" : "\(dangers.count) items") would endanger customers")
    }
  }
}
