// Values: the field values that the samples share.
//
// Invariants: neighbouring fields differ, so that swapping two changes the encoding. Strings and
// byte arrays consist of letters, so that `Sample` finds them and tests their length limits.

import Schema
import Wire

enum Values {
  static let account = AccountID(1001)
  static let asset = AssetID(2)
  static let symbol = SymbolID(3)
  static let user = UserID(4)
  static let checkedPolicy = with(policy) {
    $0.identityChecks = IdentityChecks(depositLevel: 1, tradeLevel: 2, page: "https://kyc.example")
  }
  static let key = KeyID(5)
  static let stamp: Int64 = 1_795_237_445_123_456
  static let hash = ShortHash(bits: 6 << 64 | 7)
  static let otherHash = ShortHash(bits: 8 << 64 | 9)
  static let digest = [UInt8](1...32)

  static func bytes(_ text: String) -> [UInt8] { Array(text.utf8) }

  static func with<Value>(_ value: Value, _ change: (inout Value) -> Void) -> Value {
    var value = value
    change(&value)
    return value
  }

  // MARK: Markets and accounts

  static let rules = with(SymbolRules()) {
    $0.percentPrice = PriceBand(up: 21, down: 22)
    $0.percentPriceBid = PriceBand(up: 23, down: 24)
    $0.percentPriceAsk = PriceBand(up: 25, down: 26)
    $0.executionBid = PriceBand(up: 27, down: 28)
    $0.executionAsk = PriceBand(up: 29, down: 30)
    ($0.icebergParts, $0.maxAlgoOrders, $0.maxIcebergOrders) = (31, 32, 33)
    ($0.maxOrderLists, $0.maxOrderAmends, $0.maxPosition) = (34, 35, 36)
    $0.trailing = TrailingBounds(minAbove: 37, maxAbove: 38, minBelow: 39, maxBelow: 40)
  }
  /// The size of encoded symbol rules.
  static let rulesBytes = 84
  static let filters = SymbolFilters(
    minPrice: 1, maxPrice: 2, tickSize: 3, minQuantity: 4, maxQuantity: 5, stepSize: 6,
    marketMinQuantity: 7, marketMaxQuantity: 8, marketStepSize: 9, minNotional: 10,
    applyMinToMarket: true, maxNotional: 11, applyMaxToMarket: false, averagePriceMinutes: 12,
    maxOpenOrders: 13, rules: rules)
  static let selfTrade = SelfTradeRules(allowing: [.expireMaker, .none], standard: .expireMaker)
  static let orderLimits = OrderLimits(per10Seconds: 14, perDay: 15)
  static let exchangeLimits = ExchangeLimits(
    maxOrders: 1, maxAlgoOrders: 2, maxIcebergOrders: 3, maxOrderLists: 4)
  static let feeSchedule = FeeSchedule(
    asset: asset,
    tiers: [FeeTier(volume: 1, maker: 2, taker: 3), FeeTier(volume: 4, maker: -1, taker: 5)],
    symbols: [symbol])
  static let discount = DiscountSettings(asset: asset, factor: 75)
  static let commission = AccountCommission(
    account: account, symbol: symbol,
    commission: Commission(
      standard: CommissionRates(maker: 1, taker: 2, buyer: 3, seller: 4),
      tax: CommissionRates(maker: 5, taker: 6, buyer: 7, seller: 8),
      special: CommissionRates(maker: 9, taker: 10, buyer: 11, seller: 12)))
  static let settings = with(ExchangeSettings()) {
    $0.behaviour = 6
    $0.disabledFeatures = [.icebergs, .deposits]
    $0.limits = exchangeLimits
    $0.discount = discount
  }
  static let genesis = GenesisMark(clusterID: "cluster", hash: bytes("hash"))
  static let assetInfo = AssetInfo(id: asset, name: "BTC", scale: 8, orderMax: 9)
  static let scheduledSymbol = with(symbolInfo) {
    ($0.status, $0.offersDiscount, $0.filters.rules.volatilityBand) = (.auction, false, 500)
    $0.schedule.auction = CallAuction(cause: .volatility, begins: 1, ends: 2, reference: 3)
    ($0.schedule.delistsAt, $0.schedule.bandResumesAt, $0.schedule.firstPricedTrade) = (4, 5, 6)
  }
  static let limitedSymbol = with(symbolInfo) { $0.filters.rules.slippageLimit = 1_000 }
  static let symbolInfo = SymbolInfo(
    id: symbol, name: "BTCUSD", base: asset, quote: AssetID(1), status: .endOfDay, filters: filters,
    makerRate: 41, takerRate: 42, selfTrade: selfTrade, offersDiscount: true)
  static let accountInfo = AccountInfo(
    id: account, name: "alice", permissions: [.trade, .transfer], limits: orderLimits,
    createdAt: 16, tradeGroup: TradeGroupID(17), parent: AccountID(1002), usesDiscount: true)
  static let keyInfo = KeyInfo(
    id: key, account: account, apiKey: "key", sealedSecret: [], permissions: .withdraw,
    revoked: false, createdAt: 18)
  static let terms = KeyTerms(
    kind: .ed25519, publicKey: bytes("public"), label: "label", addresses: ranges(2), end: 19)

  static func ranges(_ count: Int) -> [AddressRange] {
    (0..<count).compactMap { AddressRange("10.\($0).0.0/16") }
  }

  // MARK: Users

  static let secrets = UserSecrets(
    verifier: bytes("verifier"), factor: bytes("factor"), codes: [hash, otherHash],
    key: bytes("key"))
  static let policy = UserPolicy(
    signUp: .open, requiresFactor: true, requiresUsers: false, approvalsRequired: 1,
    newAddressHours: 3,
    retentionDays: 4, auditDays: 5, movementsMax: 6)
  static let notice = VenueNotice(text: "closed", begins: 1, ends: 2, stops: true)
  static let note = AuditNote(
    subject: user, action: "action", details: "details", sealed: bytes("sealed"))

  // MARK: Funding

  static let network = with(Network(asset: asset, name: "ETH")) {
    ($0.takesDeposits, $0.isDefault) = (true, true)
    ($0.fee, $0.withdrawalMin, $0.withdrawalMax, $0.step) = (1, 2, 3, 4)
    $0.autoApprovalMax = 5
    $0.singleApprovalMax = 6
    ($0.confirmations, $0.depositMin) = (7, 8)
    ($0.sharedAddress, $0.addressPattern, $0.tagPattern) = ("shared", "address", "tag")
  }
  static let deposit = Deposit(
    id: "id", account: account, asset: asset, amount: 3, network: "ETH", address: "address",
    tag: "tag", transaction: "tx", output: 4, confirmations: 5, needed: 6, state: .small, seenAt: 7,
    updatedAt: 8)
  static let plainWithdrawal = Withdrawal(
    id: "id", account: account, asset: asset, amount: 3, fee: 4, network: "ETH", address: "address",
    state: .failed, note: "note", requestedAt: 5, updatedAt: 6)
  static let withdrawal = with(plainWithdrawal) {
    ($0.state, $0.tag, $0.transaction, $0.connector) = (.sending, "tag", "tx", user)
    ($0.approvers, $0.needed, $0.isCounted) = ([UserID(7), UserID(8)], 2, true)
  }
  /// One changed byte turns this withdrawal into a plain one, which the newer layout rejects.
  static let countedWithdrawal = with(plainWithdrawal) { $0.isCounted = true }
  static let review = Review(.held, reason: "why")
  static let bumpedWithdrawal = with(withdrawal) {
    ($0.output, $0.replaced, $0.review) = (7, ["old"], review)
  }
  static let custodyNetwork = with(network) {
    ($0.addressFormat, $0.creditMax, $0.networkFeeMax, $0.isScreened) = ("eip55", 9, 10, true)
  }
  static let exactNetwork = with(custodyNetwork) { $0.hasExactStep = true }
  static let wallet = with(WalletHolding(asset: asset, network: "ETH", wallet: "hot", amount: 3)) {
    ($0.inFlight, $0.height, $0.reportedAt) = (4, 5, 6)
  }
  static let heldNetwork = with(exactNetwork) { $0.holder = "A holder" }
  static let addressedWallet = with(wallet) { $0.address = "1:address" }
  static let correction = Correction(
    id: "id", original: "deposit-d", originalAmount: 4, from: account, to: .fees, asset: asset,
    amount: 3, note: "note")
  static let recover = with(
    RecoverUser(
      user: user, version: 2, name: hash, key: bytes("key"), profile: bytes("profile"),
      before: bytes("old"))
  ) { ($0.isFirstName, $0.note) = (true, "note") }
  static let finding = with(
    ConnectorFinding(network: "ETH", id: "id", text: "a text", isDismissible: true)
  ) {
    $0.foundAt = 4
  }
  static let networkFee = with(
    NetworkFee(network: "ETH", transaction: "tx", asset: asset, amount: 3)
  ) { $0.bookedAt = 4 }
  static let binding = ConnectorBinding(user: user, networks: ["BTC", "ETH"])

  // MARK: Orders

  static let clientID = ShortText("client") ?? .empty
  static let order = OrderView(
    symbol: symbol, id: OrderID(1), account: account, clientOrderID: clientID, side: .sell,
    type: .limit, timeInForce: .gtc, status: .partiallyFilled, price: 6, quantity: 5, executed: 2,
    executedQuote: 12, createdAt: stamp - 77, updatedAt: stamp, workingAt: stamp - 77, makerRate: 1,
    takerRate: 2)
  static let list = OrderListView(
    id: OrderListID(1), account: account, symbol: symbol, kind: .oco, statusType: .execStarted,
    status: .executing, clientListID: clientID, createdAt: 1, updatedAt: 2,
    legs: [ListLeg(order: OrderID(1), clientOrderID: clientID)])
  static let amendment = Amendment(
    order: order, originalClientOrderID: clientID, originalQuantity: 10, execution: ExecutionID(11),
    stamp: stamp)
}
