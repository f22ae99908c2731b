// RestoreStepCommands: lists and confirms the steps that remain after a restore or forced recovery.
//
// Not here: creating the new cluster (RestoreCommand, RecoverCommands).

import ArgumentParser
import Support

struct RestoreStepsCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "restore",
    abstract: "Finish a restore or forced recovery.",
    discussion: "To restore a backup, use 'exctl snapshot restore'.",
    subcommands: [Status.self, Confirm.self, Open.self])

  struct Status: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "status", abstract: "Show the time of the last kept entry, and each open step.")
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(.get("restore")) { response in
        guard response["restored"] == .bool(true) else { return "No restore is recorded." }
        let time = CivilTime.text(response["lastTime"]?.integer ?? 0)
        let steps = (response["steps"]?.elements ?? []).map {
          "* \($0.cell("problem"))\n  \($0.cell("remedy"))"
        }
        let head = "The last kept entry is \(response.cell("lastIndex")), from \(time) UTC."
        return ([head] + (steps.isEmpty ? ["All steps are done."] : steps)).joined(separator: "\n")
      }
    }
  }

  struct Confirm: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "confirm", abstract: "Confirm that a step is done.",
      discussion: """
        'network NAME' ends the hold on a network's deposits and withdrawals, and 'deposits NAME' only that on its \
        deposits. 'manual' ends the hold on withdrawals without a network. A withdrawal that was paid, but is not \
        recorded as sent, can then be paid again or refunded. 'excustody reconcile' confirms its own network.

        'access' confirms that you have repeated the lost locks and revocations.
        """)
    @Argument(help: "network, deposits, manual or access.") var step: String
    @Argument(help: "The network's name, for network and deposits.") var network: String?
    @Option(help: "The reason, for the audit log.") var note: String?
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(
        .post("restore/confirm") { w in
          w.field("step", step)
          if let network { w.field("network", network) }
          if let note { w.field("note", note) }
        }
      ) { _ in "The step is confirmed. 'exctl restore status' lists the others." }
    }
  }

  struct Open: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "open", abstract: "Let customers return after a restore with --closed.",
      discussion: "The step 'access' must be confirmed. Networks that are not confirmed stay held.")
    @Option(help: "The reason, for the audit log.") var note: String?
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(.post("restore/open") { w in if let note { w.field("note", note) } }) { _ in
        "The exchange is open to customers."
      }
    }
  }
}
