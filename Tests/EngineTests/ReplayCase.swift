// ReplayCase: one of the short logs in Scenarios/versions.log, which pin the rules of each behaviour version.
//
//   case NAME                    starts a case on an empty exchange, at version 1
//   case NAME after OTHER COUNT  starts it with the first steps of an earlier case
//   horizon TIME ACCOUNT TOTAL   the retention of client order ids; only directly after `case`
//   limits ENTRY MATCHES DEFERRED PER_ACCOUNT ACTIVATIONS CANCELS
//                                lowers the limits on work, so that a few commands reach them
//   STAMP [REQUEST ...]          a log entry, with its encoded requests
//   raise                        raises the behaviour version to the one under test
//   restart                      reloads the engine and the read model from their rows
//   restore [closed]             the first entry of a restored cluster
//   = VERSION ENGINE ROWS        the digests of the case with this version under test
//
// ENGINE covers every reply and state hash. ROWS covers the stored rows after every entry, including Market's.
// Not here: comparing the digests, and adding cases (ReplayTests).

import Engine
import Foundation
import Market
import Schema
import TestSupport
import Testing
import Wire

struct ReplayCase: CustomTestStringConvertible, Sendable {
  enum Step: Sendable {
    case horizon(ClientIDHorizon)
    case limits(WorkLimits, activations: Int, cancels: Int)
    case entry(stamp: Int64, [Request])
    case raise, restart
    case restore(isClosed: Bool)

    var horizon: ClientIDHorizon? { if case .horizon(let horizon) = self { horizon } else { nil } }
  }

  static let file = ScenarioFile.folder.appending(path: "versions.log")

  var name: String
  var steps: [Step] = []
  var recorded: [(version: UInt32, digests: String)] = []
  var testDescription: String { name }

  static func all() throws -> [ReplayCase] {
    var cases: [ReplayCase] = []
    for line in try String(contentsOf: file, encoding: .utf8).utf8.split(separator: 10) {
      let words = line.split(separator: 32).map { String(decoding: $0, as: UTF8.self) }
      switch words[0] {
      case "#": continue
      case "case" where words.count == 2: cases.append(ReplayCase(name: words[1]))
      case "case":
        guard let other = cases.first(where: { $0.name == words[3] }) else {
          throw ScenarioError("there is no earlier case \(words[3])")
        }
        let steps = other.steps.prefix(try number(words[4]) as Int)
        cases.append(ReplayCase(name: words[1], steps: Array(steps)))
      case "=":
        cases[cases.count - 1].recorded.append((try number(words[1]), "\(words[2]) \(words[3])"))
      default: cases[cases.count - 1].steps.append(try step(words))
      }
    }
    return cases
  }

  static func step(_ words: [String]) throws -> Step {
    switch words[0] {
    case "horizon":
      return try .horizon(
        ClientIDHorizon(
          duration: number(words[1]), perAccountMax: number(words[2]), totalMax: number(words[3])))
    case "limits":
      let n: [Int] = try words.dropFirst().map { try number($0) }
      var limits = WorkLimits()
      (limits.entry, limits.matches) = (n[0], n[1])
      (limits.deferred, limits.deferredPerAccount) = (n[2], n[3])
      return .limits(limits, activations: n[4], cancels: n[5])
    case "raise": return .raise
    case "restart": return .restart
    case "restore": return .restore(isClosed: words.last == "closed")
    default: return try .entry(stamp: number(words[0]), words.dropFirst().map(request))
    }
  }

  /// Returns the line of a log entry.
  static func line(_ stamp: Int64, _ requests: [Request]) -> String {
    requests.reduce(String(stamp)) { line, request in
      var writer = ByteWriter()
      CommandCodec.encode(request, into: &writer)
      return line + " " + Hex.encode(writer.bytes)
    }
  }

  static func request(_ hex: String) throws -> Request {
    guard let bytes = Hex.decode(hex.utf8) else {
      throw ScenarioError("\(hex.prefix(40)) is not hexadecimal")
    }
    var reader = ByteReader(bytes)
    return try CommandCodec.decode(&reader)
  }

  private static func number<Number: FixedWidthInteger>(_ word: String) throws -> Number {
    guard let number = Number(word) else { throw ScenarioError("\(word) is not a number") }
    return number
  }

  /// Replays the case with `version` under test, and returns the digests.
  func digests(at version: UInt32) throws -> String {
    var replica = try CaseReplica.empty(testing: version, first: steps.first)
    for step in steps { try replica.apply(step) }
    return replica.digests
  }
}

/// An engine and its read model, driven as a replica drives them.
struct CaseReplica: ~Copyable {
  /// The version that `raise` sets.
  var version: UInt32
  private(set) var exchange: Exchange
  private var model: ReadModel
  private let rows: RowTable
  private let horizon: ClientIDHorizon
  private var (index, stamp) = (UInt64(0), Int64(1))
  private var (rowsHash, engineDigest, rowsDigest) = (UInt128(0), UInt128(0), UInt128(0))

  var digests: String {
    [engineDigest, rowsDigest].map { Hex.encode(UInt64(truncatingIfNeeded: $0)) }
      .joined(separator: " ")
  }

  private init(_ version: UInt32, _ horizon: ClientIDHorizon, _ rows: RowTable, _ model: ReadModel)
  {
    (self.version, self.horizon, self.rows, self.model) = (version, horizon, rows, model)
    exchange = Exchange(horizon: horizon)
    exchange.workLimits = WorkLimits()
  }

  /// Returns an empty replica for a case that begins with `first`, and whose `raise` steps set `version`.
  static func empty(testing version: UInt32, first: ReplayCase.Step?) throws -> CaseReplica {
    let rows = RowTable()
    let model = try ReadModel(rows: rows, appliedIndex: 0, stamp: 0)
    return CaseReplica(version, first?.horizon ?? .standard, rows, model)
  }

  mutating func apply(_ step: ReplayCase.Step) throws {
    switch step {
    case .horizon: break
    case .raise:
      let header = CommandHeader(
        requestID: RequestID(0, 0, 0, 0), key: .admin, timestamp: 0, deadline: .max)
      let raise = Request(header: header, command: .setBehaviour(SetBehaviour(version: version)))
      try apply(.entry(stamp: stamp, [raise]))
    case .limits(let limits, let activations, let cancels):
      exchange.workLimits = limits
      (exchange.activationsMax, exchange.countdownCancelsMax) = (activations, cancels)
    case .restart:
      let limits = ReplayCase.Step.limits(
        exchange.workLimits, activations: exchange.activationsMax,
        cancels: exchange.countdownCancelsMax)
      exchange = try Exchange(loading: rows, horizon: horizon)
      model = try ReadModel(rows: rows, appliedIndex: index, stamp: stamp)
      try apply(limits)
    case .restore(let isClosed):
      var events = begin()
      let mark = RestoreMark(
        lineage: index, choices: RestoreChoices(isClosed: true), formerVoters: [], foundingID: 1)
      exchange.applyRestore(
        lastIndex: index - 1, stamp: stamp, mark: isClosed ? mark : nil, &events)
      store(events, replies: [])
    case .entry(let time, let requests):
      stamp = time
      var events = begin()
      let replies = run(requests, &events)
      store(events, replies: replies)
    }
  }

  private mutating func begin() -> EventBatch {
    var events = EventBatch()
    index += 1
    events.begin(index: index, stamp: stamp)
    return events
  }

  /// Returns the encoded replies, which are part of a replica's state.
  private mutating func run(_ requests: [Request], _ events: inout EventBatch) -> [UInt8] {
    var replies = PackedBytes()
    exchange.passTime(to: stamp, &events)
    while let next = exchange.takeDeferred(at: stamp, &events) {
      if next.isExpired, !next.hasCancelled { continue }
      exchange.apply(next, stamp: stamp, &events, reply: &replies)
    }
    for (position, request) in requests.enumerated() {
      switch exchange.deferIfNeeded(
        request, index: index, position: position, stamp: stamp, &events)
      {
      case .runsNow: exchange.apply(inEntry: request, stamp: stamp, &events, reply: &replies)
      case .answered(let reply): ReplyCodec.pack(reply, at: stamp, into: &replies)
      case .waits: break
      }
    }
    exchange.numberExecutions(&events)
    return Array(replies[0..<replies.count])
  }

  private mutating func store(_ events: EventBatch, replies: [UInt8]) {
    var (batch, updates) = (RowBatch(), [MarketUpdate]())
    exchange.collectRows(into: &batch)
    _ = model.fold(events, into: &batch, updates: &updates)
    let keys = Set(batch.changes.map(\.key))
    rowsHash &-= hash(of: keys)
    rows.write(batch)
    rowsHash &+= hash(of: keys)
    let factor: UInt128 = 0x9E37_79B9_7F4A_7C15
    engineDigest =
      engineDigest &* factor &+ exchange.stateHash &+ RowHash.of(key: [0], value: replies)
    rowsDigest = rowsDigest &* factor &+ rowsHash
  }

  private func hash(of keys: Set<[UInt8]>) -> UInt128 {
    var sum: UInt128 = 0
    for key in keys { sum &+= rows.row(key).map { RowHash.of(key: key, value: $0) } ?? 0 }
    return sum
  }
}
