// SeedDemoCommand: `exbench seed-demo` creates the data directories of a new demo cluster, whose
// Raft log starts with generated trades. The nodes apply those entries as they do any others.
//
// Invariants: it never writes to an existing directory; it writes nothing unless the engine
// executes every generated trade.
// Not here: generating the entries (DemoHistory).

import Admin
import ArgumentParser
import Disk
import Raft
import Storage
import Support
import Wire

struct SeedDemoCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "seed-demo",
    abstract: "Create the data directories of a new demo cluster with generated past trades.")

  @Option(help: "Directory to create, for the data directories node1 to node3. Must not exist.")
  var dir: String

  @Option(
    help:
      "Genesis file with BTCUSDT and ETHUSDT. Default: the standard genesis, and six more symbols.")
  var genesis: String?

  func run() throws {
    guard try !LinuxDisk().exists(dir) else {
      throw BenchError("\(dir) already exists; pass a new directory with --dir")
    }
    let contents = try readGenesis()
    let members = (1...3).map { Member(id: NodeID($0), incarnation: Random.u64()) }
    let history = try DemoHistory(
      genesis: contents.commands, listings: genesis == nil ? DemoSymbol.listings : [],
      members: members, end: wallMilliseconds() * 1000)
    let last = history.entries[history.entries.count - 1].id
    try LinuxDisk().makeDirectory(dir)
    for member in members {
      let directory = try DataDirectory.open(
        path: "\(dir)/node\(member.id)", node: member.id, genesisHash: contents.hash,
        randomIncarnation: member.incarnation, genesis: contents.text)
      let (log, _) = try directory.openLog()
      try log.write([LogWrite(sequence: 0, entries: history.entries)])
      let committed = HardState(term: last.term, commit: last.index)
      try log.write([LogWrite(sequence: 1, hardState: committed)])
    }
    print("{\"entries\":\(history.entries.count),\"trades\":\(history.trades)}")
  }

  private func readGenesis() throws -> Genesis.Contents {
    guard let genesis else { return try Genesis.read(Genesis.standard) }
    guard let bytes = readFile(genesis) else { throw BenchError("cannot read \(genesis)") }
    let text: PlainText
    do { text = try PlainText(file: bytes) } catch {
      throw BenchError("the genesis file \(genesis) \(error)")
    }
    let contents = try Genesis.read(text.bytes)
    // A node checks this only while its directory is empty.
    if let mistake = contents.likelyMistake { throw mistake }
    return contents
  }
}
