// RefillCommand: moves coins from the cold wallet to the hot wallet, with an offline signature.
//
// The running connector finds the transaction in the cold wallet and books its fee, so these
// commands do not need the journal.

import ArgumentParser
import Glibc
import Support

struct RefillCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "refill", abstract: "Refill the hot wallet from the cold wallet.",
    subcommands: [Prepare.self, Send.self])

  struct Prepare: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Print an unsigned PSBT that pays the hot wallet from the cold wallet.")
    @Argument(help: "The amount in coins.")
    var amount: String
    @OptionGroup var options: ConfigOption
    @Option(
      help:
        "Split the amount into this many coins. Each can pay one batch of withdrawals per block.")
    var coins: Int64 = 10

    func validate() throws {
      guard (1...100).contains(coins) else {
        throw ValidationError("--coins must be from 1 to 100, got \(coins)")
      }
      guard Amount.parse(amount) ?? 0 > 0 else {
        throw ValidationError("the amount must be a positive number such as 0.5, got '\(amount)'")
      }
    }

    func run() throws {
      let (settings, cold, chain) = try RefillCommand.connect(options)
      let (share, rest) = (Amount.parse(amount) ?? 0).quotientAndRemainder(dividingBy: Units(coins))
      let rate = settings.fees.rate(estimate: try chain.feeRate(blocks: settings.fees.targetBlocks))
      let refill = try chain.prepareRefill(
        (0..<coins).map { $0 == 0 ? share + rest : share }, feeRate: rate, change: cold.address)
      for transfer in refill.transfers {
        writeLine("pays \(Amount.text(transfer.amount)) to \(transfer.address)", to: STDERR_FILENO)
      }
      writeLine("fee \(Amount.text(refill.fee)), change to \(cold.address)", to: STDERR_FILENO)
      writeLine(refill.text)
    }
  }

  struct Send: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Broadcast a signed PSBT, if it pays only the exchange's wallets.")
    @Argument(help: "The file with the signed PSBT, in base64 or binary form.")
    var file: String
    @OptionGroup var options: ConfigOption

    func run() throws {
      let psbt = try InputFile.psbt(file)
      writeLine(try RefillCommand.connect(options).chain.sendRefill(psbt))
    }
  }

  private static func connect(_ options: ConfigOption) throws
    -> (settings: BitcoinSettings, cold: BitcoinSettings.Cold, chain: BitcoinChain)
  {
    guard let settings = try options.settings() as? BitcoinSettings else {
      throw CustodyError(
        "refill needs a Bitcoin-family chain; on Ethereum, pay hot-address from the cold address")
    }
    guard let cold = settings.cold else {
      throw CustodyError("there is no cold wallet; set cold-wallet in \(options.config)")
    }
    let chain = BitcoinChain(settings)
    _ = try (chain.tip(), chain.checkSetup(settings))
    return (settings, cold, chain)
  }
}
