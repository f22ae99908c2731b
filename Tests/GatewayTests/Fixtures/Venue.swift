// Venue: the REST API with the real engine and read model but no log, so writes apply immediately.

import Engine
import Market
import Reserves
import Schema
import Storage
import Support
import Testing
import Wire

@testable import BinanceAPI
@testable import Gateway

final class Venue {
  static let bobKey = String(repeating: "B", count: 64)

  private var exchange = Exchange()
  let rows = CountedRows()
  /// The highest cost in `rows` of one step of a query.
  var costliestStep = 0
  let secrets = SecretBox(clusterKey: Array("a cluster key of the tests".utf8))
  private var api = RESTAPI()
  private var limiter = RateLimiter(
    settings: GatewaySettings(weightPerMinute: 1 << 40, rawRequestsPer5Minutes: 1 << 40))
  private var index: UInt64 = 0
  let model: ReadModel
  /// The events of each entry.
  private(set) var runs: [EventBatch] = []
  /// The steps taken to handle requests, in order.
  var steps: [String] = []
  /// The payers of the `readState` steps, in order.
  var payers: [Payer] = []
  /// The emails that the gateway has sent.
  var mails: [Mail] = []
  /// The time used by the gateway and for entry timestamps.
  var time = RESTFixture.start

  /// Runs once, between a request's next command and the step that follows it.
  var afterNextSubmit: ((Venue) -> Void)?

  /// Two assets, BTCUSDT, and two accounts with 10 BTC and 1,000,000 USDT each.
  ///
  /// - Parameter version: an earlier one only serves to store old data. Call `upgrade` before sending a request.
  init(version: UInt32 = Behaviour.newest) throws {
    model = try ReadModel(rows: rows, appliedIndex: 0, stamp: 0)
    try administer(.setBehaviour(SetBehaviour(version: version)))
    for asset in [RESTFixture.btc, RESTFixture.usdt] {
      try administer(.addAsset(AddAsset(name: asset.name, scale: asset.scale)))
    }
    let symbol = RESTFixture.btcusdt
    try administer(
      .addSymbol(
        AddSymbol(
          name: symbol.name, base: "BTC", quote: "USDT", filters: symbol.filters,
          makerRate: symbol.makerRate, takerRate: symbol.takerRate)))
    for (name, key) in [("alice", RESTFixture.apiKey), ("bob", Self.bobKey)] {
      let reply = apply(
        .createAccount(
          CreateAccount(
            name: name, permissions: [.trade], limits: .standard, apiKey: key,
            sealedSecret: secrets.seal(Array(RESTFixture.secret.utf8)))))
      guard case .account(let account, _) = reply else { throw Unexpected(reply: reply) }
      let gifts: [(AssetInfo, Int64)] = [
        (RESTFixture.btc, 1_000_000_000), (RESTFixture.usdt, 1_000_000_000_000),
      ]
      for (asset, amount) in gifts {
        let id = try #require(model.catalog.asset(named: asset.name)?.id)
        let funds = ManualMovement(
          account: account, asset: id, amount: amount, id: "\(name)-\(asset.name)")
        guard case .funds = apply(.deposit(funds)) else { throw Unexpected(reply: reply) }
      }
    }
  }

  /// Creates a venue from `commands`, all of which must be accepted.
  init(_ commands: [Command]) throws {
    model = try ReadModel(rows: rows, appliedIndex: 0, stamp: 0)
    for command in commands { try administer(command) }
  }

  struct Unexpected: Error {
    var reply: Reply
  }

  /// Returns a catalog that later commands do not change. Copies of `model.catalog` share its directory.
  func frozenCatalog() throws -> Catalog { try Catalog(rows: rows) }

  func upgrade() throws { try administer(.setBehaviour(SetBehaviour(version: Behaviour.newest))) }

  /// Rests a small order of Bob's. Until the first trade, a market order needs quotes on both sides.
  func quote(_ side: Side, at price: Int) {
    let order = "symbol=BTCUSDT&type=LIMIT_MAKER&quantity=0.001&side=\(side.text)&price=\(price)"
    #expect(send("POST", "/api/v3/order", order, key: Self.bobKey).status == 200)
  }

  func administer(_ command: Command) throws {
    let reply = apply(command)
    if case .rejected = reply { throw Unexpected(reply: reply) }
  }

  func apply(_ command: Command) -> Reply {
    let header = CommandHeader(
      requestID: RequestID(0, 0, 0, index), key: .admin, timestamp: 0, deadline: .max)
    return apply(Request(header: header, command: command))
  }

  /// Applies a request as one log entry.
  private func apply(_ request: Request) -> Reply {
    index += 1
    var events = EventBatch()
    events.begin(index: index, stamp: time)
    exchange.passTime(to: time, &events)
    let reply = exchange.apply(request, stamp: time, &events)
    var changes = RowBatch()
    var updates: [MarketUpdate] = []
    exchange.collectRows(into: &changes)
    _ = model.fold(events, into: &changes, updates: &updates)
    rows.write(changes)
    runs.append(events)
    return reply
  }

  /// Sends an unsigned GET and returns the response.
  func get(_ path: String, _ query: String = "") -> Response {
    let request = HTTPRequest(
      method: "GET", path: path, query: Array(query.utf8), address: ClientAddress("1.2.3.4"))
    let action = api.handle(
      request, catalog: model.catalog, secrets: secrets, time: time, limiter: limiter)
    return action.result(from: model) ?? action.response
      ?? Response(status: 0, body: [])
  }

  /// Sends a signed request and returns the response.
  func send(
    _ method: String, _ path: String, _ parameters: String = "", key: String = RESTFixture.apiKey
  ) -> Response {
    finish(action(method, path, parameters, key: key))
  }

  /// Sends a request with an API key but no signature, and returns the response.
  func keyed(
    _ method: String, _ path: String, _ query: String = "", key: String = RESTFixture.apiKey
  ) -> Response {
    finish(
      api.handle(
        RESTFixture.request(method, path, query, key: key), catalog: model.catalog,
        secrets: secrets,
        time: time, limiter: limiter))
  }

  /// Publishes a proof of liabilities.
  func publish(_ proof: ProofFile) { api = RESTAPI(proofs: FixedProof(file: proof)) }

  /// Executes an action and returns the response.
  func finish(_ action: Action) -> Response {
    steps.append(action.kind)
    switch action {
    case .respond(let response): return response
    case .read(_, _, let result): return measure(result)
    case .write(let request, let render):
      return render(.reply(apply(request), index: index, stamp: time))
    case .submit(let request, let then) where request.isLookup:
      return finish(then(.refused("this fixture stores no replies")))
    case .submit(let request, let then):
      let outcome = WriteOutcome.reply(apply(request), index: index, stamp: time)
      afterNextSubmit.take()?(self)
      return finish(then(outcome))
    case .readState(_, let payer, let then, _):
      payers.append(payer)
      return finish(measure(then))
    case .offload(_, let then, _): return finish(then())
    case .mail(let mail, _, let then):
      mails.append(mail)
      return finish(then(MailReceipt()))
    case .barrier: return Response(status: 0, body: [])
    }
  }

  private func measure<Result>(_ step: (ReadModel) -> Result) -> Result {
    let before = rows.cost
    defer { costliestStep = max(costliestStep, rows.cost - before) }
    return step(model)
  }

  /// Returns the gateway's action for a signed request.
  func action(
    _ method: String, _ path: String, _ parameters: String = "", key: String = RESTFixture.apiKey
  ) -> Action {
    let stamped = parameters + (parameters.isEmpty ? "" : "&") + "timestamp=\(time / 1000)"
    return api.handle(
      RESTFixture.request(method, path, RESTFixture.sign(stamped), key: key),
      catalog: model.catalog,
      secrets: secrets, time: time, limiter: limiter)
  }
}

private struct FixedProof: ProofSource, @unchecked Sendable {  // a venue has one thread
  let file: ProofFile

  func withProof(_ render: (ProofFile?) throws -> Response) -> Response? { try? render(file) }
}

/// Returns the string, number or Boolean at a path of keys and indexes in a response.
func field(_ response: Response, _ path: String...) -> String? {
  var value = try? JSONValue.parse(response.body)
  for name in path {
    let inner = value?.elements.flatMap { list in
      Int(name).flatMap { list.indices.contains($0) ? list[$0] : nil }
    }
    value = inner ?? value?[name]
  }
  switch value {
  case .string(let text), .number(let text): return text
  case .bool(let flag): return "\(flag)"
  default: return nil
  }
}

extension Action {
  /// The kind of action, without its payload.
  fileprivate var kind: String {
    switch self {
    case .respond: "respond"
    case .write: "write"
    case .read: "read"
    case .barrier: "barrier"
    case .submit: "submit"
    case .readState: "readState"
    case .mail: "mail"
    case .offload(let queue, _, _): "\(queue)"
    }
  }
}
