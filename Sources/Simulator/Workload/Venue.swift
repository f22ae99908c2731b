// Venue: the genesis of the simulated exchange, including funded accounts.
//
// Invariant: it is the same for all seeds, so IDs are known in advance.
// Not here: client activity (World+Clients).

import Engine
import Schema

enum Venue {
  static let genesisHash = (0..<32).map { UInt8($0) }
  static let customers = 6
  static let symbol = SymbolID(1)
  static let assets = [AssetID(1), AssetID(2)]

  struct Customer {
    var account: AccountID
    var key: KeyID
  }

  /// The genesis requests that come before the accounts, including those that add the assets and the symbol.
  static let definitions: [Request] = {
    let filters = SymbolFilters(
      minPrice: 1, maxPrice: 1 << 40, tickSize: 1, minQuantity: 1, maxQuantity: 1 << 40,
      stepSize: 1, maxOpenOrders: 0)
    let commands: [Command] = [
      .genesis(GenesisMark(clusterID: "sim", hash: genesisHash)),
      .addAsset(AddAsset(name: "BTC", scale: 2)), .addAsset(AddAsset(name: "USDT", scale: 2)),
      .addSymbol(
        AddSymbol(
          name: "BTCUSDT", base: "BTC", quote: "USDT", filters: filters, makerRate: 100_000,
          takerRate: 100_000)),
    ]
    return commands.map(request)
  }()

  private static func account(_ number: Int) -> Command {
    .createAccount(
      CreateAccount(
        name: "account\(number)", permissions: [.trade, .withdraw],
        limits: OrderLimits(per10Seconds: 1_000_000, perDay: 1_000_000),
        apiKey: String(repeating: "k", count: 62) + "\(10 + number)", sealedSecret: [1, 2, 3]))
  }

  private static func request(_ command: Command) -> Request {
    Request(
      header: CommandHeader(
        requestID: RequestID(0, 0, 0, 0), key: .admin, timestamp: 0, deadline: 0),
      command: command)
  }

  /// The definitions, accounts and initial deposits. The IDs come from applying them to a scratch
  /// exchange.
  private static let founded: (genesis: [Request], customers: [Customer]) = {
    var genesis: [Request] = []
    var customers: [Customer] = []
    var exchange = Exchange()
    var events = EventBatch()
    events.begin(index: 1, stamp: 1)
    func add(_ request: Request) -> Reply {
      genesis.append(request)
      return exchange.apply(request, stamp: 1, &events)
    }
    for request in definitions { _ = add(request) }
    for number in 0..<Self.customers {
      guard case .account(let account, let key) = add(request(account(number))) else {
        preconditionFailure("the genesis cannot be applied")
      }
      customers.append(Customer(account: account, key: key))
      for (position, asset) in assets.enumerated() {
        let id = "genesis-\(number)-\(position)"
        let funds = ManualMovement(account: account, asset: asset, amount: 1 << 40, id: id)
        _ = add(request(.deposit(funds)))
      }
    }
    return (genesis, customers)
  }()

  /// Returns the genesis for a cluster bootstrapped at this behaviour version.
  static func genesis(at behaviour: UInt32) -> [Request] {
    founded.genesis + [request(.setBehaviour(SetBehaviour(version: behaviour)))]
  }

  static var accounts: [Customer] { founded.customers }
}
