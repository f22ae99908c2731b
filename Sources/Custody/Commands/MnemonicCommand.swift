// MnemonicCommand: creates the Ethereum connector's mnemonic, and shows its addresses.

import ArgumentParser
import Disk
import Support

struct MnemonicCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "mnemonic", abstract: "Work with the words from which the Ethereum keys derive.",
    subcommands: [Generate.self, Addresses.self])

  struct Generate: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Write 24 random words to a new file, and print their addresses.")
    @Argument(help: "The file to create. It must not exist.")
    var file: String

    func run() throws {
      let disk = LinuxDisk()
      guard try !disk.exists(file) else {
        throw CustodyError("\(file) exists, and may hold the keys to funds; name a new file")
      }
      try disk.adoptOwner(ofSecret: file)
      let (words, new) = (Mnemonic(entropy: Random.bytes(32)).words, try disk.create(file))
      try new.write(Array((words.joined(separator: " ") + "\n").utf8), at: 0)
      try new.sync()
      try disk.syncDirectory(DiskPath.parent(of: file) ?? ".")
      try printAddresses(of: file)
      writeLine("Back up \(file) offline now. Its words are the only key to these funds.")
    }
  }

  struct Addresses: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Print the hot and gas addresses of a mnemonic.")
    @Argument(help: "The file with the words.")
    var file: String

    func run() throws { try printAddresses(of: file) }
  }

  private static func printAddresses(of file: String) throws {
    let keys = Keyring(try Mnemonic(file: file))
    writeLine("hot address: \(keys.hot)")
    writeLine("gas address: \(keys.gas)")
  }
}
