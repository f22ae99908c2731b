// ProposalCommands: lists, approves and rejects changes that need two-person approval.

import ArgumentParser
import Support

struct ProposalCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "proposal", abstract: "Review changes that need two-person approval.",
    subcommands: [List.self, Approve.self, Refuse.self])

  struct List: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "list", abstract: "List the pending proposals with all their fields.")
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(.get("proposals")) { response in
        let proposals = response["proposals"]?.elements ?? []
        guard !proposals.isEmpty else { return "No pending proposals." }
        return proposals.map(Self.text).joined(separator: "\n\n")
      }
    }

    /// Formats a proposal as a heading and one line per field, so that no value is cut off.
    private static func text(_ item: JSONValue) -> String {
      var table = Table(
        "Proposal \(item.cell("number"))", item["command"]?.text ?? item.cell("details"))
      table.add("  proposed by", "user \(item.cell("person"))")
      table.add("  approved by", item.cell("agreed"))
      table.add("  expires", item.time("ends"))
      for field in item["fields"]?.elements ?? [] {
        let current = field["current"]?.text.map { "  (currently \($0.isEmpty ? "empty" : $0))" }
        table.add("  " + field.cell("name"), field.cell("value") + (current ?? ""))
      }
      return table.text
    }
  }

  struct Approve: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "approve",
      abstract: "Approve a proposal. It runs once it has all required approvals.")
    @Argument(help: "The proposal number.") var proposal: UInt64
    @OptionGroup var cluster: ClusterOptions
    func run() throws { try cluster.show(.post("proposals/\(proposal)/approve") { _ in }) }
  }

  struct Refuse: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "refuse", abstract: "Reject a proposal.")
    @Argument(help: "The proposal number.") var proposal: UInt64
    @OptionGroup var cluster: ClusterOptions
    func run() throws { try cluster.show(.post("proposals/\(proposal)/refuse") { _ in }) }
  }
}
