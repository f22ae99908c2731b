// Command: the commands that change the replicated state.
//
// Times are microseconds since 1970. Amounts are integers in units of the asset. Commands refer to
// symbols and assets by id: the API layer resolves names, and `apply` validates the ids again.
// Not here: encoding (CommandCodec), execution (Exchange), Binance's parameter names (Gateway).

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

  public init(header: CommandHeader, command: Command) {
    self.header = header
    self.command = command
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

  indirect case createAccount(CreateAccount)
  case createKey(CreateKey)
  case revokeKey(RevokeKey)
  case setOrderLimits(SetOrderLimits)
  case deposit(Funds)
  case withdraw(Funds)
  case transfer(InternalTransfer)
  indirect case requestWithdrawal(RequestWithdrawal)
  case moveWithdrawal(MoveWithdrawal)

  case addAsset(AddAsset)
  indirect case addSymbol(AddSymbol)
  case setSymbolStatus(SetSymbolStatus)
  case setTradeGroup(SetTradeGroup)
  case setSelfTradeRules(SetSelfTradeRules)
  indirect case setSymbolFilters(SetSymbolFilters)
  case setAssetLimit(SetAssetLimit)
  case setExchangeLimits(ExchangeLimits)
  /// Sets commission rates, or removes them with `Commission.ended`. Resting orders keep their
  /// rates.
  indirect case setCommission(AccountCommission)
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

  indirect case people(PeopleCommand)
  indirect case money(MoneyCommand)
  indirect case proven(ProvenCommand)
}

/// Places an order for the signing key's account.
public struct PlaceOrder: Hashable, Sendable {
  public var account: AccountID
  public var symbol: SymbolID
  public var side: Side
  public var type: OrderType
  /// Ignored (and reported as GTC) for MARKET and LIMIT_MAKER.
  public var timeInForce: TimeInForce
  /// The base quantity, or 0 if a MARKET order specifies `quoteOrderQuantity`.
  public var quantity: Int64
  public var quoteOrderQuantity: Int64
  /// The limit price, or 0 for a MARKET order.
  public var price: Int64
  /// Never empty: the API layer generates an id if the client sends none.
  public var clientOrderID: ShortText
  /// The self-trade prevention mode, or `nil` for the symbol's default.
  public var selfTradePrevention: SelfTradePrevention?
  /// The client's strategy id, or 0 if omitted.
  public var strategyID: Int64
  public var strategyType: Int64
  /// The stop price, trailing delta, iceberg quantity and peg.
  public var conditional: ConditionalTerms

  public init(
    account: AccountID, symbol: SymbolID, side: Side, type: OrderType, timeInForce: TimeInForce,
    quantity: Int64, quoteOrderQuantity: Int64, price: Int64, clientOrderID: ShortText,
    selfTradePrevention: SelfTradePrevention? = nil, strategyID: Int64 = 0,
    strategyType: Int64 = 0, conditional: ConditionalTerms = .none
  ) {
    self.account = account
    self.symbol = symbol
    self.side = side
    self.type = type
    self.timeInForce = timeInForce
    self.quantity = quantity
    self.quoteOrderQuantity = quoteOrderQuantity
    self.price = price
    self.clientOrderID = clientOrderID
    self.selfTradePrevention = selfTradePrevention
    self.strategyID = strategyID
    self.strategyType = strategyType
    self.conditional = conditional
  }
}

/// Cancels an open order by order id or client order id. If both are given, they must match.
public struct CancelOrder: Hashable, Sendable {
  public var account: AccountID
  public var symbol: SymbolID
  public var orderID: OrderID?
  /// The order's client order id, or empty if omitted.
  public var originalClientOrderID: ShortText
  /// The client id of the cancel request. Never empty.
  public var cancelClientOrderID: ShortText
  public var restriction: CancelRestriction

  public init(
    account: AccountID, symbol: SymbolID, orderID: OrderID?, originalClientOrderID: ShortText,
    cancelClientOrderID: ShortText, restriction: CancelRestriction
  ) {
    self.account = account
    self.symbol = symbol
    self.orderID = orderID
    self.originalClientOrderID = originalClientOrderID
    self.cancelClientOrderID = cancelClientOrderID
    self.restriction = restriction
  }
}

/// Cancels every open order of an account on a symbol, oldest first.
public struct CancelAllOrders: Hashable, Sendable {
  public var account: AccountID
  public var symbol: SymbolID
  public var cancelClientOrderID: ShortText

  public init(account: AccountID, symbol: SymbolID, cancelClientOrderID: ShortText) {
    self.account = account
    self.symbol = symbol
    self.cancelClientOrderID = cancelClientOrderID
  }
}

/// Starts or resets a countdown that cancels the account's open orders when it expires.
public struct SetCountdown: Hashable, Sendable {
  public var account: AccountID
  /// The symbol, or `nil` for all symbols. The all-symbols countdown runs independently of the
  /// per-symbol ones.
  public var symbol: SymbolID?
  /// Microseconds from the entry timestamp, at most `durationMax`. 0 stops the countdown.
  public var duration: Int64

  /// The longest countdown: 30 days.
  public static let durationMax: Int64 = 30 * 86_400_000_000

  public init(account: AccountID, symbol: SymbolID?, duration: Int64) {
    self.account = account
    self.symbol = symbol
    self.duration = duration
  }
}

/// Invalidates the listen keys issued to the signing API key up to a given time.
public struct EndListening: Hashable, Sendable {
  /// The cutoff in microseconds since 1970. Must be positive.
  public var until: Int64

  public init(until: Int64) { self.until = until }
}

/// Creates an account with its first key. Rejected if the name or the API key already exists.
public struct CreateAccount: Hashable, Sendable {
  /// 1 to 64 characters of `[A-Za-z0-9._-]`.
  public var name: String
  public var permissions: Permissions
  public var limits: OrderLimits
  public var apiKey: String
  public var sealedSecret: [UInt8]
  /// The parent account, or `.operator` if there is none.
  public var parent: AccountID

  public init(
    name: String, permissions: Permissions, limits: OrderLimits, apiKey: String,
    sealedSecret: [UInt8], parent: AccountID = .operator
  ) {
    self.parent = parent
    self.name = name
    self.permissions = permissions
    self.limits = limits
    self.apiKey = apiKey
    self.sealedSecret = sealedSecret
  }
}

/// Adds a key to an account. Its permissions must be a subset of the account's.
public struct CreateKey: Hashable, Sendable {
  public var account: AccountID
  public var permissions: Permissions
  public var apiKey: String
  /// The encrypted HMAC secret. Empty for other key kinds.
  public var sealedSecret: [UInt8]
  /// Terms other than `.plain` require `Behaviour.publicKeys`.
  public var terms: KeyTerms

  public init(
    account: AccountID, permissions: Permissions, apiKey: String, sealedSecret: [UInt8],
    terms: KeyTerms = .plain
  ) {
    self.account = account
    self.permissions = permissions
    self.apiKey = apiKey
    self.sealedSecret = sealedSecret
    self.terms = terms
  }
}

/// Revokes a key permanently. Revoking it again succeeds and has no effect.
public struct RevokeKey: Hashable, Sendable {
  public var apiKey: String
  public init(apiKey: String) { self.apiKey = apiKey }
}

/// Changes the ORDERS limits of an account.
public struct SetOrderLimits: Hashable, Sendable {
  public var account: AccountID
  public var limits: OrderLimits
  public init(account: AccountID, limits: OrderLimits) {
    self.account = account
    self.limits = limits
  }
}

/// A deposit or withdrawal booked by an operator.
///
/// The command is idempotent by `id`: an identical retry has no effect, and reusing the id with
/// different contents is rejected. Deposits and withdrawals have separate id spaces.
public struct Funds: Hashable, Sendable {
  public var account: AccountID
  public var asset: AssetID
  /// Must be positive.
  public var amount: Int64
  /// An external reference, such as a transaction hash: 1 to 64 printable ASCII characters without
  /// spaces.
  public var id: String

  public init(account: AccountID, asset: AssetID, amount: Int64, id: String) {
    self.account = account
    self.asset = asset
    self.amount = amount
    self.id = id
  }
}

/// Adds an asset whose name matches `[A-Z0-9]{1,20}`. If the asset already exists, the command has
/// no effect when the scale matches and is rejected otherwise.
public struct AddAsset: Hashable, Sendable {
  public var name: String
  public var scale: UInt8
  public init(name: String, scale: UInt8) {
    self.name = name
    self.scale = scale
  }
}

/// Lists a symbol, in status TRADING by default. Rejected if the name already exists.
public struct AddSymbol: Hashable, Sendable {
  /// Matches `[A-Z0-9]{1,20}`. Usually the base name followed by the quote name.
  public var name: String
  /// The names of existing base and quote assets.
  public var base: String
  public var quote: String
  public var filters: SymbolFilters
  public var makerRate: Int64
  public var takerRate: Int64
  /// Lists the symbol as HALT instead of TRADING. Requires `Behaviour.symbolCorrections`.
  public var isHalted = false

  public init(
    name: String, base: String, quote: String, filters: SymbolFilters, makerRate: Int64,
    takerRate: Int64
  ) {
    self.name = name
    self.base = base
    self.quote = quote
    self.filters = filters
    self.makerRate = makerRate
    self.takerRate = takerRate
  }
}

/// Sets a symbol's trading status. Setting the current status succeeds and has no effect.
public struct SetSymbolStatus: Hashable, Sendable {
  public var symbol: SymbolID
  public var status: SymbolStatus
  public init(symbol: SymbolID, status: SymbolStatus) {
    self.symbol = symbol
    self.status = status
  }
}

/// Sets the identity of the cluster. Accepted only as the first command.
public struct GenesisMark: Hashable, Sendable {
  /// 1 to 64 characters.
  public var clusterID: String
  /// SHA-256 of the genesis file.
  public var hash: [UInt8]
  public init(clusterID: String, hash: [UInt8]) {
    self.clusterID = clusterID
    self.hash = hash
  }
}
