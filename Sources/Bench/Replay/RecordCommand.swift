// RecordCommand: `exbench record` prints a generated recording, so that a replay can be inspected
// and repeated.

import ArgumentParser
import Support

struct RecordCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "record",
    abstract: "Print a synthetic recording in the format of recorded Binance data.")

  @Option(help: "Number of depth messages.")
  var diffs = 200

  @Option(help: "Random seed.")
  var seed: UInt64 = 1

  func run() throws {
    try require("diffs", diffs, in: 1...100_000)
    var generator = RecordingGenerator(seed: seed)
    print(generator.text(diffs: diffs), terminator: "")
  }
}
