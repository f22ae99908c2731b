// Command: the commands that change the replicated state, and their kind numbers.
//
// Times are microseconds since 1970. Amounts are integers in units of the asset. Commands refer to
// symbols and assets by id: the API layer resolves names, and `apply` validates the ids again.
// Not here: the bodies (OrderCommands, MarketCommands, AccountCommands, MovementCommands), framing
// (CommandCodec), execution (Exchange), Binance's parameter names (BinanceAPI).

import Wire

/// Identifies the sender of a command and its deadline. Every replica checks the header against the
/// entry timestamp.
public struct CommandHeader: Hashable, Sendable {
  /// The idempotency key. A request runs once, and a retry receives the original result.
  public var requestID: RequestID
  /// The key that signed the request, or `.admin` for the admin port. `apply` checks its account
  /// and permissions.
  public var key: KeyID
  /// The client's clock. The request is rejected if this is a second or more ahead of the entry
  /// timestamp. The admin port sends 0, which skips the check.
  public var timestamp: Int64
  /// The latest entry timestamp at which the command may run.
  public var deadline: Int64

  @inlinable public init(requestID: RequestID, key: KeyID, timestamp: Int64, deadline: Int64) {
    self.requestID = requestID
    self.key = key
    self.timestamp = timestamp
    self.deadline = deadline
  }
}

/// A command and its header, as stored in a log entry.
public struct Request: Hashable, Sendable {
  public var header: CommandHeader
  public var command: Command
  /// Whether a client can send this request id again, so that an earlier copy may have been executed. It is neither
  /// stored in the log nor compared.
  package var mayBeRetry = false
  /// Whether the request only asks for the reply that this node has stored for its id. Such a request is never logged.
  package private(set) var isLookup = false

  public init(header: CommandHeader, command: Command) {
    self.header = header
    self.command = command
  }

  /// Returns a request for the reply that this node has stored for `id`.
  ///
  /// It takes the path of a write, which needs a command. That command is a placeholder: the replica returns the stored
  /// reply or a refusal, and proposes nothing.
  package static func lookup(_ id: RequestID) -> Request {
    var request = Request(
      header: CommandHeader(requestID: id, key: .edge, timestamp: 0, deadline: 0),
      command: .users(.bookMail(.none)))
    request.isLookup = true
    return request
  }

  public static func == (a: Request, b: Request) -> Bool {
    a.header == b.header && a.command == b.command
  }

  public func hash(into hasher: inout Hasher) {
    hasher.combine(header)
    hasher.combine(command)
  }
}

/// An operation on the replicated state.
///
/// Large, rare cases are `indirect` to keep the enum small, because it is copied for every order.
public enum Command: Hashable, Sendable {
  case placeOrder(PlaceOrder)
  case cancelOrder(CancelOrder)
  case cancelAllOrders(CancelAllOrders)
  indirect case cancelReplace(CancelReplace)
  case amendOrder(AmendOrder)
  case placeOrderList(PlaceOrderList)
  case cancelOrderList(CancelOrderList)
  case setCountdown(SetCountdown)
  case endListening(EndListening)
  case batchOrders(BatchOrders)

  indirect case createAccount(CreateAccount)
  case createKey(CreateKey)
  case revokeKey(RevokeKey)
  case setOrderLimits(SetOrderLimits)
  case deposit(ManualMovement)
  case withdraw(ManualMovement)
  case transfer(InternalTransfer)
  indirect case requestWithdrawal(RequestWithdrawal)
  case moveWithdrawal(MoveWithdrawal)

  case addAsset(AddAsset)
  indirect case addSymbol(AddSymbol)
  case setSymbolStatus(SetSymbolStatus)
  case startAuction(StartAuction)
  case uncross(Uncross)
  case delistSymbol(DelistSymbol)
  case protectSymbol(ProtectSymbol)
  case setTradeGroup(SetTradeGroup)
  case setSelfTradeRules(SetSelfTradeRules)
  indirect case setSymbolFilters(SetSymbolFilters)
  case setAssetLimit(SetAssetLimit)
  case setExchangeLimits(ExchangeLimits)
  /// Sets commission rates, or removes them with `Commission.ended`. Resting orders keep their
  /// rates.
  indirect case setCommission(AccountCommission)
  /// Replaces the fee tiers; `.none` removes them. Resting orders keep their rates.
  indirect case setFeeSchedule(FeeSchedule)
  /// Sets the discount asset and factor; `.none` disables the discount. Resting orders keep their
  /// rates.
  case setDiscount(DiscountSettings)
  case setSymbolDiscount(SetSymbolDiscount)
  case setAccountDiscount(SetAccountDiscount)
  case setBehaviour(SetBehaviour)
  /// Disables the given features and enables all others.
  case setFeatures(Features)
  /// The first entry of every log.
  case genesis(GenesisMark)

  indirect case users(UserCommand)
  indirect case funds(FundsCommand)
  indirect case proven(ProvenCommand)
}

/// The number that identifies a command in the log. Never renumber or reuse one.
package enum CommandKind: UInt16, CaseIterable {
  case placeOrder = 1
  case cancelOrder = 2
  case cancelAllOrders = 3
  case cancelReplace = 4
  case amendOrder = 5
  case placeOrderList = 6
  case cancelOrderList = 7
  case setCountdown = 8
  case endListening = 9
  case batchOrders = 62
  case createAccount = 10
  case createKey = 11
  case revokeKey = 12
  case setOrderLimits = 13
  case deposit = 14
  case withdraw = 15
  case transfer = 16
  case requestWithdrawal = 17
  case moveWithdrawal = 18
  case addAsset = 20
  case addSymbol = 21
  case setSymbolStatus = 22
  case startAuction = 81
  case uncross = 82
  case delistSymbol = 83
  case protectSymbol = 84
  case setSymbolFilters = 23
  case setAssetLimit = 24
  case setExchangeLimits = 25
  case setCommission = 26
  case setFeeSchedule = 80
  case setDiscount = 27
  case setSymbolDiscount = 28
  case setAccountDiscount = 29
  case genesis = 30
  case setBehaviour = 31
  case setFeatures = 32
  case setTradeGroup = 40
  case setSelfTradeRules = 41
  case users = 50
  case proven = 51
  case funds = 52

  /// The highest layout version that can be decoded. A command is written in an older layout when
  /// that suffices, so that older binaries can decode it.
  var newestVersion: UInt16 {
    switch self {
    // Version 2 adds the symbol rules. Version 3 has the same fields and lists the symbol as halted.
    // Version 4 adds the volatility band and the opening auction, and version 5 the protection.
    // Version 6 is version 4 with the slippage limit in place of the band.
    case .addSymbol: 6
    // Version 2 adds the volatility band, and version 3 the slippage limit instead.
    case .setSymbolFilters: 3
    // Version 2 adds order flags, the parent account, the key terms, the session and the tag, respectively.
    case .placeOrder, .createAccount, .createKey, .setCountdown, .requestWithdrawal: 2
    default: 1
    }
  }
}

extension Command {
  /// A command's body, grouped by how it is encoded, authorised and audited.
  enum Body {
    /// An order command, with its privilege and behaviour version. Its codec is handwritten.
    case order(Privilege, UInt32 = Behaviour.first)
    case admin(any AdminCommand)
    case users(UserCommand)
    case funds(FundsCommand)
    case proven(ProvenCommand)
  }

  /// The command's kind and body.
  var parts: (kind: CommandKind, body: Body) {
    switch self {
    case .placeOrder: (.placeOrder, .order(.trade))
    case .cancelOrder: (.cancelOrder, .order(.cancelOrders))
    case .cancelAllOrders: (.cancelAllOrders, .order(.cancelOrders))
    case .cancelReplace(let replace) where replace.mode == .allOrNothing:
      (.cancelReplace, .order(.trade, Behaviour.atomicReplace))
    case .cancelReplace: (.cancelReplace, .order(.trade))
    case .amendOrder: (.amendOrder, .order(.trade))
    case .placeOrderList: (.placeOrderList, .order(.trade))
    case .cancelOrderList: (.cancelOrderList, .order(.cancelOrders))
    case .setCountdown(let set) where set.session != 0:
      (.setCountdown, .order(.trade, Behaviour.sessionCountdowns))
    case .setCountdown: (.setCountdown, .order(.trade, Behaviour.countdowns))
    case .endListening: (.endListening, .order(.trade, Behaviour.endedListenKeys))
    case .batchOrders: (.batchOrders, .order(.trade, Behaviour.batchOrders))
    case .createAccount(let body): (.createAccount, .admin(body))
    case .createKey(let body): (.createKey, .admin(body))
    case .revokeKey(let body): (.revokeKey, .admin(body))
    case .setOrderLimits(let body): (.setOrderLimits, .admin(body))
    case .deposit(let body): (.deposit, .admin(body))
    case .withdraw(let body): (.withdraw, .admin(body))
    case .transfer(let body): (.transfer, .admin(body))
    case .requestWithdrawal(let body): (.requestWithdrawal, .admin(body))
    case .moveWithdrawal(let body): (.moveWithdrawal, .admin(body))
    case .addAsset(let body): (.addAsset, .admin(body))
    case .addSymbol(let body): (.addSymbol, .admin(body))
    case .setSymbolStatus(let body): (.setSymbolStatus, .admin(body))
    case .startAuction(let body): (.startAuction, .admin(body))
    case .uncross(let body): (.uncross, .admin(body))
    case .delistSymbol(let body): (.delistSymbol, .admin(body))
    case .protectSymbol(let body): (.protectSymbol, .admin(body))
    case .setSymbolFilters(let body): (.setSymbolFilters, .admin(body))
    case .setAssetLimit(let body): (.setAssetLimit, .admin(body))
    case .setExchangeLimits(let body): (.setExchangeLimits, .admin(body))
    case .setCommission(let body): (.setCommission, .admin(body))
    case .setFeeSchedule(let body): (.setFeeSchedule, .admin(body))
    case .setDiscount(let body): (.setDiscount, .admin(body))
    case .setSymbolDiscount(let body): (.setSymbolDiscount, .admin(body))
    case .setAccountDiscount(let body): (.setAccountDiscount, .admin(body))
    case .genesis(let body): (.genesis, .admin(body))
    case .setTradeGroup(let body): (.setTradeGroup, .admin(body))
    case .setSelfTradeRules(let body): (.setSelfTradeRules, .admin(body))
    case .setBehaviour(let body): (.setBehaviour, .admin(body))
    case .setFeatures(let body): (.setFeatures, .admin(body))
    case .users(let body): (.users, .users(body))
    case .proven(let body): (.proven, .proven(body))
    case .funds(let body): (.funds, .funds(body))
    }
  }

  /// Decodes the body of a command.
  static func decode(
    _ kind: CommandKind, version: UInt16, _ r: inout ByteReader
  ) throws(WireError) -> Command {
    switch kind {
    case .placeOrder: try .placeOrder(CommandCodec.placeOrder(&r, version: version))
    case .cancelOrder: try .cancelOrder(CommandCodec.cancelOrder(&r))
    case .cancelAllOrders: try .cancelAllOrders(CommandCodec.cancelAllOrders(&r))
    case .cancelReplace: try .cancelReplace(CommandCodec.cancelReplace(&r))
    case .amendOrder: try .amendOrder(CommandCodec.amendOrder(&r))
    case .placeOrderList: try .placeOrderList(CommandCodec.placeOrderList(&r))
    case .cancelOrderList: try .cancelOrderList(CommandCodec.cancelOrderList(&r))
    case .setCountdown: try .setCountdown(CommandCodec.setCountdown(&r, version: version))
    case .endListening: try .endListening(EndListening(until: r.i64()))
    case .batchOrders: try .batchOrders(CommandCodec.batchOrders(&r))
    case .createAccount: try .createAccount(.decode(&r, version: version))
    case .createKey: try .createKey(.decode(&r, version: version))
    case .revokeKey: try .revokeKey(.decode(&r, version: version))
    case .setOrderLimits: try .setOrderLimits(.decode(&r, version: version))
    case .deposit: try .deposit(.decode(&r, version: version))
    case .withdraw: try .withdraw(.decode(&r, version: version))
    case .transfer: try .transfer(.decode(&r, version: version))
    case .requestWithdrawal: try .requestWithdrawal(.decode(&r, version: version))
    case .moveWithdrawal: try .moveWithdrawal(.decode(&r, version: version))
    case .addAsset: try .addAsset(.decode(&r, version: version))
    case .addSymbol: try .addSymbol(.decode(&r, version: version))
    case .setSymbolStatus: try .setSymbolStatus(.decode(&r, version: version))
    case .startAuction: try .startAuction(.decode(&r, version: version))
    case .uncross: try .uncross(.decode(&r, version: version))
    case .delistSymbol: try .delistSymbol(.decode(&r, version: version))
    case .protectSymbol: try .protectSymbol(.decode(&r, version: version))
    case .setSymbolFilters: try .setSymbolFilters(.decode(&r, version: version))
    case .setAssetLimit: try .setAssetLimit(.decode(&r, version: version))
    case .setExchangeLimits: try .setExchangeLimits(.decode(&r, version: version))
    case .setCommission: try .setCommission(.decode(&r, version: version))
    case .setFeeSchedule: try .setFeeSchedule(.decode(&r, version: version))
    case .setDiscount: try .setDiscount(.decode(&r, version: version))
    case .setSymbolDiscount: try .setSymbolDiscount(.decode(&r, version: version))
    case .setAccountDiscount: try .setAccountDiscount(.decode(&r, version: version))
    case .genesis: try .genesis(.decode(&r, version: version))
    case .setTradeGroup: try .setTradeGroup(.decode(&r, version: version))
    case .setSelfTradeRules: try .setSelfTradeRules(.decode(&r, version: version))
    case .setBehaviour: try .setBehaviour(.decode(&r, version: version))
    case .setFeatures: try .setFeatures(.decode(&r, version: version))
    case .users: try .users(r.read())
    case .proven: try .proven(r.read())
    case .funds: try .funds(r.read())
    }
  }
}
