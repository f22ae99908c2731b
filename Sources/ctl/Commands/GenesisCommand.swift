// GenesisCommand: prints the standard genesis as a template, or validates a genesis file.

import Admin
import ArgumentParser
import Wire

struct GenesisCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "genesis", abstract: "Print the standard genesis, or check a genesis file.")
  @Argument(help: "A genesis file to check.") var file: String?
  @OptionGroup var printing: OutputOptions

  func run() throws {
    guard let file else {
      print(String(decoding: Genesis.standard, as: UTF8.self), terminator: "")
      return
    }
    let bytes = try smallFile(file, what: "genesis file", bytesMax: Genesis.bytesMax)
    let text = try decoded(bytes, file, what: "genesis file")
    do throws(GenesisError) {
      let genesis = try Genesis.read(text.bytes)
      printing.show(
        .object([
          .init("clusterId", .string(genesis.clusterID)),
          .init("genesisHash", .string(Genesis.hex(genesis.hash))),
          // Earlier versions identify the cluster by this hash.
          .init("fileHash", .string(Genesis.hex(SHA256.of(bytes)))),
          .init("commands", .number(String(genesis.commands.count))),
        ]))
      if let mistake = genesis.likelyMistake { throw mistake }
    } catch {
      throw CtlFailure("\(file): \(error)")
    }
  }
}
