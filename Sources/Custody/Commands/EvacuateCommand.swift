// EvacuateCommand: the emergency stop, and the command that ends it.
//
// Not here: the transactions (BitcoinConnector+Sweeps, EthereumConnector+Evacuation).

import ArgumentParser
import Disk

struct EvacuateCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "evacuate",
    abstract: "Stop all payments, and move the hot wallet's coins to cold-address.",
    discussion: """
      The command works with or without a running connector, and without Castle. It succeeds once \
      the coins are on their way, or on Ethereum, mined. Until 'excustody resume', a running \
      connector pays no withdrawal and sends each new coin to cold-address too. Stop any standby first.
      """)
  @OptionGroup var options: ConfigOption

  func run() throws {
    let settings = try options.settings()
    try PaymentStop(settings.common).set(destination: settings.coldAddress ?? "")
    writeLine("Payments are stopped until you run 'excustody resume'.")
    if try !LinuxDisk().exists(settings.journal) {
      Log.warning(
        "the journal \(settings.journal) does not exist; a connector with another journal is not stopped"
      )
    }
    try settings.evacuate()
  }
}

struct ResumeCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "resume", abstract: "Let the connector pay again after 'excustody evacuate'.")
  @OptionGroup var options: ConfigOption

  func run() throws {
    let stop = PaymentStop(try options.settings().common)
    guard try stop.isSet else { return writeLine("Payments were not stopped.") }
    try stop.clear()
    writeLine("Payments continue. Refill the hot wallet, and on Ethereum the gas address too.")
  }
}
