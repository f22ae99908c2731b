// CorrectCommand: books a correction of a deposit, a trade or an earlier correction.

import ArgumentParser
import Support

struct CorrectCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "correct",
    abstract: "Correct a misbooked or recalled deposit, or compensate an erroneous trade.",
    discussion: """
      The original record stays as it is, and its corrections together cannot exceed its amount. If the customer \
      has spent a deposit, the rest becomes a debt.
      """)
  @Argument(
    help:
      "The record to correct: deposit-ID or correction-ID, as in 'exctl account movements', or trade-SYMBOL-ID."
  )
  var reference: String
  @Argument(help: "The asset, for example EUR.") var asset: String
  @Argument(help: "The amount, a positive decimal number.") var amount: String
  @Option(help: "The paying account, or 2 for the fee account. Default: the one that was credited.")
  var from: String?
  @Option(help: "The receiving account (name or id).") var to: String?
  @Flag(help: "Credit no account, because the bank or chain has taken the funds back.")
  var recall = false
  @Option(help: "An idempotency key. Repeating the command with the same id has no effect.")
  var id: String
  @Option(help: "The reason, for the audit log.") var note: String?
  @OptionGroup var cluster: ClusterOptions

  func validate() throws {
    guard recall == (to == nil) else { throw ValidationError("specify either --to or --recall") }
  }

  func run() throws {
    try cluster.show(
      .post("corrections") { w in
        w.field("corrects", reference)
        w.field("asset", asset)
        w.field("amount", amount)
        w.field("id", id)
        if let from { w.field("from", from) }
        if let to { w.field("to", to) } else { w.field("recall", true) }
        if let note { w.field("note", note) }
      })
  }
}
