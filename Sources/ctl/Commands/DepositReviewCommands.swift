// DepositReviewCommands: holds, releases and returns a deposit that has not been credited.
//
// Not here: listing deposits (FundsCommands), credited deposits (ReversalCommands).

import ArgumentParser
import Support

extension DepositCommand {
  /// The arguments that all decisions about a deposit share.
  struct Decision: ParsableArguments {
    @Argument(help: "The id that 'exctl deposit list' shows.") var id: String
    @Option(help: "The reason, for the audit log.") var note: String?
    @OptionGroup var cluster: ClusterOptions

    func send(_ action: String, address: String? = nil, tag: String? = nil) throws {
      try cluster.show(
        .post("deposits/\(action)") { w in
          w.field("id", id)
          if let note { w.field("note", note) }
          if let address { w.field("address", address) }
          if let tag { w.field("tag", tag) }
        })
    }
  }

  struct Hold: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "hold", abstract: "Keep a pending deposit from being credited.")
    @OptionGroup var decision: Decision
    func run() throws { try decision.send("hold") }
  }

  struct Release: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "release",
      abstract: "Credit a held deposit, as soon as it has enough confirmations.")
    @OptionGroup var decision: Decision
    func run() throws { try decision.send("release") }
  }

  struct Return: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "return", abstract: "Pay a held deposit back instead of crediting it.",
      discussion: "A connector pays the whole amount, and the fee account pays the network fee.")
    @OptionGroup var decision: Decision
    @Option(help: "The destination address.") var address: String
    @Option(help: "The destination tag (memo).") var tag: String?
    func run() throws { try decision.send("return", address: address, tag: tag) }
  }

  struct Merge: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "merge",
      abstract: "Mark a held deposit as credited because it was already booked. No funds move.")
    @OptionGroup var decision: Decision
    func run() throws { try decision.send("merge") }
  }

  struct Discard: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "discard", abstract: "Forget a held deposit that is not on the chain.",
      discussion: "If a connector reports it again, it is held again.")
    @OptionGroup var decision: Decision
    func run() throws { try decision.send("discard") }
  }
}
