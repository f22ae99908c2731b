// EntryDescription: decodes log entries for `log inspect` and for a forced recovery.
//
// Invariant: no entry is applied, because it may be the one that crashes the engine.
// Not here: which fields of a command are shown (Schema's CommandSummary).

import Disk
import Market
import Raft
import Replica
import Schema
import Storage
import Support
import Wire

/// The assets and symbols that a stopped node has stored, or else those of the genesis in its log.
struct MarketNames {
  private(set) var assets: [AssetInfo] = []
  private(set) var symbols: [SymbolInfo] = []

  /// Ignores a damaged store, because the log must stay readable without it.
  init(_ directory: DataDirectory, _ log: RecoveredLog) {
    try? StateStore.withReadOnly(path: directory.statePath, isCompared: true) { rows in
      // An empty register saves loading the accounts.
      let catalog = try Catalog(rows: rows, accounts: AccountRegister())
      (assets, symbols) = (catalog.assets, catalog.symbols)
    }
    guard assets.isEmpty else { return }
    // Any later definition may have been rejected, so its id is unknown.
    for command in log.genesis?.commands ?? [] { define(command) }
  }

  private mutating func define(_ command: Command) {
    func asset(_ name: String) -> AssetID? { assets.first { $0.name == name }?.id }
    if case .addAsset(let add) = command, asset(add.name) == nil {
      let id = AssetID((assets.last?.id.value ?? 0) + 1)
      assets.append(AssetInfo(id: id, name: add.name, scale: add.scale))
    }
    if case .addSymbol(let add) = command, let base = asset(add.base), let quote = asset(add.quote)
    {
      symbols.append(
        SymbolInfo(
          id: SymbolID((symbols.last?.id.value ?? 0) + 1), name: add.name, base: base, quote: quote,
          status: .trading, filters: add.filters, makerRate: add.makerRate, takerRate: add.takerRate
        ))
    }
  }
}

extension RecoveredLog {
  /// The entry that created the exchange, unless it has been compacted or is unreadable.
  var genesis: (index: LogIndex, commands: [Command])? {
    var found: (index: LogIndex, commands: [Command])?
    try? scan(after: base.index) { entry in
      guard entry.kind == .command, let payload = try? EntryPayload(decoding: entry.payload),
        let first = payload.requests.first
      else { return true }
      if case .genesis = first.command { found = (entry.index, payload.requests.map(\.command)) }
      return false
    }
    return found
  }
}

/// A log entry with the summaries of its commands.
struct EntryDescription {
  let id: EntryID
  let kind: String
  let bytes: Int
  /// The timestamp of a command entry, in microseconds since 1970.
  private var stamp: Int64?
  private(set) var commands: [(sender: String, summary: CommandSummary)] = []
  private var problem: String?

  init(_ entry: Entry, _ names: MarketNames, isDetailed: Bool = false) {
    (id, kind, bytes) = (entry.id, "\(entry.kind)", entry.payload.count)
    guard entry.kind == .command else { return }
    guard let payload = try? EntryPayload(decoding: entry.payload) else {
      problem = "cannot be decoded; use the exctl of the release that wrote it"
      return
    }
    stamp = payload.stamp
    commands = payload.requests.map {
      (
        Self.sender($0.header.key),
        CommandSummary(
          $0.command, assets: names.assets, symbols: names.symbols, isDetailed: isDetailed)
      )
    }
  }

  private static func sender(_ key: KeyID) -> String {
    switch key {
    case .admin: "admin"
    case .edge: "node"
    default: key.isSession ? "session:\(key.openingRecord)" : "key:\(key.value)"
    }
  }

  var time: String { stamp.map(CivilTime.iso) ?? "-" }

  /// One indented line per command and item. Commands are numbered as in a crash report.
  var commandLines: [String] {
    func text(_ summary: CommandSummary) -> String {
      ([summary.type] + summary.fields.map { "\($0.name)=\($0.value)" }).joined(separator: " ")
    }
    if let problem { return ["  " + problem] }
    return zip(1..., commands).flatMap { number, command in
      ["  command \(number): \(text(command.summary)) sender=\(command.sender)"]
        + command.summary.items.map { "    " + text($0) }
    }
  }

  var json: JSONValue {
    func fields(_ summary: CommandSummary) -> [JSONValue.Field] {
      [
        .init("type", .string(summary.type)),
        .init("fields", .object(summary.fields.map { .init($0.name, .string($0.value)) })),
        .init("items", .array(summary.items.map { .object(fields($0)) })),
      ]
    }
    let list = commands.map {
      JSONValue.object([.init("sender", .string($0.sender))] + fields($0.summary))
    }
    return .object([
      .init("index", .number("\(id.index)")), .init("term", .number("\(id.term)")),
      .init("kind", .string(kind)), .init("bytes", .number("\(bytes)")),
      .init("time", stamp.map { .number("\($0)") } ?? .null), .init("commands", .array(list)),
      .init("problem", problem.map { .string($0) } ?? .null),
    ])
  }
}
