// SizeRun: builds a large exchange (accounts, symbols, open orders) by applying commands, stores
// it, and measures startup from the stored rows.
//
// Not here: the command line (SizeCommand), measuring memory (ResidentMemory).

import Dispatch
import Market
import Raft
import Replica
import Schema
import Storage
import Wire

/// Builds the exchange in a state store.
struct SizeRun: ~Copyable {
  private var machine = StateMachine(hashInterval: 1 << 60)
  private let store: StateStore
  private var events = EventBatch()
  private var rows = RowBatch()
  private var outcomes = AppliedOutcomes()
  private var waiting: [[UInt8]] = []
  private var number: UInt64 = 0
  private var index: UInt64 = 0
  private var stamp: Int64 = 1_700_000_000_000_000

  init(directory: String) throws { store = try StateStore.open(path: directory) }

  /// Builds the exchange and returns this process's resident memory in MiB. Each account gets an
  /// API key, balances in two assets and a share of the open orders, half of which are buys.
  ///
  /// - Parameter snapshots: if set, the directory in which to save a snapshot.
  mutating func make(
    accounts: Int, symbols: Int, orders: Int, users: Int, snapshots: String?
  ) throws -> Int {
    try add(
      .admin, .genesis(GenesisMark(clusterID: "bench", hash: [UInt8](repeating: 1, count: 32))))
    try add(.admin, .setBehaviour(SetBehaviour(version: Behaviour.newest)))
    try add(.admin, .addAsset(AddAsset(name: "QUOTE", scale: 6)))
    let filters = SymbolFilters(
      minPrice: 0, maxPrice: 0, tickSize: 10_000, minQuantity: 0, maxQuantity: 0, stepSize: 1_000,
      maxOpenOrders: 0)
    for symbol in 0..<symbols {
      try add(.admin, .addAsset(AddAsset(name: "B\(symbol)", scale: 6)))
      try add(
        .admin,
        .addSymbol(
          AddSymbol(
            name: "B\(symbol)QUOTE", base: "B\(symbol)", quote: "QUOTE", filters: filters,
            makerRate: 80_000, takerRate: 100_000)))
    }
    for account in 0..<accounts { try open(account, symbols) }
    for order in 0..<orders { try place(order, accounts, symbols) }
    for user in 0..<users { try logIn(user) }
    try flush()
    try store.flush()
    let resident = ResidentMemory.mebibytes().now
    guard machine.exchangeOpenOrders == orders else {
      throw SizeFault.orders(machine.exchangeOpenOrders)
    }
    if let snapshots {
      _ = try SnapshotStore.open(directory: snapshots).make(of: store, describe: Self.describe)
    }
    store.close()
    return resident
  }

  private static func describe(_ rows: any RowReader) throws -> SnapshotContents {
    let summary = try StateSummary(recounting: rows)
    return SnapshotContents(
      applied: summary.marker.applied, configuration: summary.marker.configuration,
      stateHash: summary.marker.stateHash, genesisHash: summary.marker.genesisHash,
      behaviour: summary.behaviourVersion)
  }

  private mutating func open(_ account: Int, _ symbols: Int) throws {
    // Use API keys of the length that a node generates.
    let key = String(repeating: "k", count: 56) + String(10_000_000 + account)
    try add(
      .admin,
      .createAccount(
        CreateAccount(
          name: "account\(account)", permissions: .trade,
          limits: OrderLimits(per10Seconds: .max, perDay: .max), apiKey: key,
          sealedSecret: [UInt8](repeating: 7, count: 92))))
    for asset in [1, UInt32(account % symbols + 2)] {
      try add(
        .admin,
        .deposit(
          ManualMovement(
            account: Self.id(account), asset: AssetID(asset), amount: 1_000_000_000_000,
            id: "\(account).\(asset)")))
    }
  }

  /// Creates a user who owns an account, and opens a session for that user.
  private mutating func logIn(_ user: Int) throws {
    let name = ShortHash(bits: UInt128(user + 1) << 64 | UInt128(user + 1))
    let secrets = UserSecrets(
      verifier: [UInt8](repeating: 7, count: 64), key: [UInt8](repeating: 7, count: 60))
    try add(
      .admin,
      .users(
        .addUser(
          AddUser(
            owner: .account(Self.id(user)), state: .active, roles: [], level: 1, name: name,
            secrets: secrets, profile: [UInt8](repeating: 7, count: 200)))))
    try add(
      .edge,
      .users(
        .openSession(
          OpenSession(
            user: UserID(UInt64(user) + 1), proof: Proof(version: 1, factor: .password),
            scope: .customer, token: name, device: [UInt8](repeating: 7, count: 80), subject: name)
        )))
  }

  private mutating func place(_ order: Int, _ accounts: Int, _ symbols: Int) throws {
    let account = order % accounts
    let isBuy = (order / symbols) % 2 == 0
    let offset = Int64(1 + order / symbols % 500)
    try add(
      KeyID(UInt64(account) + 1),
      .placeOrder(
        PlaceOrder(
          account: Self.id(account), symbol: SymbolID(UInt32(account % symbols + 1)),
          side: isBuy ? .buy : .sell, type: .limit, timeInForce: .gtc, quantity: 5_000,
          quoteOrderQuantity: 0, price: (isBuy ? 100_000 - offset : 100_000 + offset) * 10_000,
          clientOrderID: ShortText("x-order-\(order)") ?? .empty)))
  }

  private static func id(_ account: Int) -> AccountID {
    AccountID(AccountID.firstCustomer.value + UInt64(account))
  }

  private mutating func add(_ key: KeyID, _ command: Command) throws {
    number += 1
    // About 6,000 commands per second, which retains roughly 400,000 outcomes.
    stamp += 165
    // The request ID is 32 pseudo-random bytes, like the SHA-256 of a real request.
    var random = Xorshift64(seed: number &* 0x9E37_79B9_7F4A_7C15)
    let id = RequestID(random.next(), random.next(), random.next(), random.next())
    let header = CommandHeader(
      requestID: id, key: key, timestamp: key == .admin ? 0 : stamp, deadline: stamp + 5_000_000)
    var writer = ByteWriter(capacity: 256)
    CommandCodec.encode(Request(header: header, command: command), into: &writer)
    waiting.append(writer.bytes)
    if waiting.count == 1024 { try flush() }
  }

  private mutating func flush() throws {
    index += 1
    let entry = Entry(
      id: EntryID(term: Term(1), index: LogIndex(index)), kind: .command,
      payload: EntryPayload.encode(stamp: stamp, requests: waiting))
    waiting.removeAll(keepingCapacity: true)
    try machine.apply(entry, &events, &outcomes)
    machine.collectRows(into: &rows)
    try store.write(rows)
    events.removeAll()
    outcomes.removeAll()
    rows.removeAll()
  }

  /// Loads the stored state as a starting node does, with the read model on a separate thread.
  static func start(directory: String) throws -> StartFigures {
    let before = EngineClock.now()
    let cpuBefore = EngineClock.threadTime()
    let store = try StateStore.open(path: directory)
    let accounts = AccountRegister()
    let side = ReadModelLoader(store, accounts)
    var machine = try StateMachine(loading: store, accounts: accounts)
    let model = try side.model()
    let seconds = Double(EngineClock.now() - before) / 1e9
    let cpuSeconds = Double(EngineClock.threadTime() - cpuBefore) / 1e9
    // Measure memory now. The state machine is used below, so it is still alive.
    let resident = ResidentMemory.mebibytes()
    let orders = machine.exchangeOpenOrders
    let users = model.catalog.directory.users(after: nil, limit: .max).count
    let more = try NewAccounts(&machine, model, store)
    store.close()
    return StartFigures(
      orders: orders, users: users, seconds: seconds, cpuSeconds: cpuSeconds,
      residentMiB: resident.now, newAccounts: more)
  }
}

/// Loads the publisher's read model on a background thread.
private final class ReadModelLoader: @unchecked Sendable {  // `result` is written before `done`
  private var result: Result<ReadModel, any Error>?
  private let done = DispatchSemaphore(value: 0)

  init(_ store: StateStore, _ accounts: AccountRegister) {
    DispatchQueue.global().async { [self] in
      result = Result { try ReadModel(rows: store, appliedIndex: 0, stamp: 0, accounts: accounts) }
      done.signal()
    }
  }

  /// Waits for the read model. Call this only once.
  func model() throws -> ReadModel {
    done.wait()
    guard let result else { preconditionFailure("the read model was not loaded") }
    return try result.get()
  }
}

/// The measurements of one startup.
struct StartFigures {
  var orders: Int
  var users: Int
  var seconds: Double
  /// The CPU time of the thread that loads the state machine.
  var cpuSeconds: Double
  /// The resident memory after loading.
  var residentMiB: Int
  /// The cost of creating more accounts, if measured.
  var newAccounts: NewAccounts?
}

enum SizeFault: Error {
  /// The number of open orders differs from the number placed. Carries the actual number.
  case orders(Int)
}
