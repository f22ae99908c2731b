// EvacuateCommand: the emergency stop, and the command that ends it.
//
// Not here: the transactions (Connector+Sweeps).

import ArgumentParser
import Disk
import Glibc

struct EvacuateCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "evacuate",
    abstract: "Stop all payments, and move the hot wallet's coins to cold-address.",
    discussion: """
      The command works with or without a running connector, and without Castle. It succeeds once \
      the coins are on their way. Until 'excustody resume', a running connector pays no withdrawal \
      and sends each new coin to cold-address too.
      """)
  @OptionGroup var options: ConfigOption

  /// A running connector may first have to wait for Castle's timeouts.
  private static let waitSeconds = 180

  func run() throws {
    let settings = try Settings(file: options.config)
    try PaymentStop(settings).set()
    writeLine("Payments are stopped until you run 'excustody resume'.")
    if try !LinuxDisk().exists(settings.journal) {
      Log.warning(
        "the journal \(settings.journal) does not exist; a connector with another journal is not stopped"
      )
    }
    guard let cold = settings.cold else {
      throw CustodyError(
        "there is no cold wallet for the coins; set cold-wallet in \(options.config)")
    }
    let chain = settings.makeChain()
    _ = try (chain.tip(), chain.checkSetup(settings))
    if try chain.isLocked() { throw CustodyError(settings.lockedMessage) }
    let deadline = time(nil) + Self.waitSeconds
    var isRunning = try !Self.evacuateUnlessRunning(settings)
    while isRunning, try Self.movable(chain, settings) > 0, time(nil) < deadline {
      usleep(200_000)
      isRunning = try !Self.evacuateUnlessRunning(settings)
    }
    let left = try Self.movable(chain, settings)
    guard left == 0 else {
      throw CustodyError(
        "the hot wallet still has \(Amount.text(left)); check the connector's log, or stop the connector and run "
          + "this command again")
    }
    writeLine("The hot wallet's coins are sent to \(cold.address).")
    let incoming = try chain.incoming()
    guard incoming > 0 else { return }
    let rest = "\(Amount.text(incoming)) more is unconfirmed or immature"
    guard isRunning else {
      throw CustodyError("\(rest); start the connector, or run this command again later")
    }
    writeLine("\(rest). The connector sends it once it can be spent.")
  }

  /// Returns false if another process has the journal.
  private static func evacuateUnlessRunning(_ settings: Settings) throws -> Bool {
    do {
      // The token file is not read, because it may have been withdrawn in this emergency.
      let connector = Connector(
        settings, chain: settings.makeChain(), castle: CastleClient(settings, token: ""),
        journal: try Journal(settings.journal))
      try connector.checkChain()
      try connector.evacuate()
      for finding in connector.findings { Log.warning(finding.text) }
      return true
    } catch let error as CustodyError where error.kind == .journalInUse {
      return false
    }
  }

  /// Returns the hot wallet's balance, without the coins that are too small to send.
  private static func movable(_ chain: any Chain, _ settings: Settings) throws -> Int64 {
    let evicted = try chain.evicted(at: chain.tip())
    let balance = try chain.balance(.hot, evicted: evicted)
    let coins = try chain.coins() + chain.inputs(of: evicted, .hot)
    let sent = settings.fees.evacuation(
      of: coins, estimate: try chain.feeRate(blocks: Connector.evacuationBlocks))
    let small =
      coins.reduce(0) { $0 + $1.amount } - sent.batches.joined().reduce(0) { $0 + $1.amount }
    return max(0, balance - small)
  }
}

struct ResumeCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "resume", abstract: "Let the connector pay again after 'excustody evacuate'.")
  @OptionGroup var options: ConfigOption

  func run() throws {
    let stop = PaymentStop(try Settings(file: options.config))
    guard try stop.isSet else { return writeLine("Payments were not stopped.") }
    try stop.clear()
    writeLine("Payments continue. If the hot wallet is empty, run 'excustody refill'.")
  }
}
