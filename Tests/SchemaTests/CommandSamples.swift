// CommandSamples: every admin, user and funds command, in every layout version.
//
// Not here: order commands other than batches (EngineTests' CodecTests).

import Schema
import Wire

private typealias V = Values

extension Sample {
  static let commands =
    accountCommands + marketCommands + movementCommands + userCommands
    + credentialCommands + fundsCommands + custodyCommands + oversizedCommands + batches

  /// Creates a sample of the command's kind, version and body, which omits the rest of the frame.
  private static func command(
    _ name: String, _ command: Command, isValid: Bool = true,
    downgrade: ([UInt8]) -> [UInt8] = { $0 }
  ) -> Sample {
    Sample("command.\(name)", command, isValid: isValid, downgrade: downgrade) { command in
      let header = CommandHeader(
        requestID: RequestID(0, 0, 0, 0), key: .admin, timestamp: 0, deadline: 0)
      var writer = ByteWriter()
      CommandCodec.encode(Request(header: header, command: command), into: &writer)
      return Array(writer.bytes[..<4] + writer.bytes[64...])
    } decode: { bytes in
      try decodeCommand(bytes)
    }
  }

  /// Decodes the bytes of a command's sample.
  static func decodeCommand(_ bytes: [UInt8]) throws -> Command {
    var frame = ByteWriter()
    frame.raw(bytes.prefix(4))
    frame.blob32([UInt8](repeating: 0, count: 56) + bytes.dropFirst(4))
    var reader = ByteReader(frame.bytes)
    return try CommandCodec.decode(&reader).command
  }

  private static var batches: [Sample] {
    let id = ShortText("id") ?? .empty
    let cancel = CancelOrder(
      account: V.account, symbol: V.symbol, orderID: OrderID(7), originalClientOrderID: .empty,
      cancelClientOrderID: id, restriction: .onlyNew)
    let order = PlaceOrder(
      account: V.account, symbol: V.symbol, side: .sell, type: .limit, timeInForce: .ioc,
      quantity: 3, quoteOrderQuantity: 0, price: 4, clientOrderID: id)
    let batch = BatchOrders(account: V.account, symbol: V.symbol, orders: [order])
    return [
      command("batchOrders.cancels", .batchOrders(V.with(batch) { $0.cancels = [cancel] })),
      command("batchOrders.cancelAll", .batchOrders(V.with(batch) { $0.cancelAll = id })),
    ]
  }

  private static func user(_ name: String, _ body: UserCommand, isValid: Bool = true) -> Sample {
    command("user.\(name)", .users(body), isValid: isValid)
  }

  static func funds(_ name: String, _ body: FundsCommand, isValid: Bool = true) -> Sample {
    command("funding.\(name)", .funds(body), isValid: isValid)
  }

  private static var custodyCommands: [Sample] {
    let payment = ReportPayment(
      id: "id", isConfirmed: false, transaction: "tx", output: 3, replaces: "old")
    let review = ReviewDeposit(
      id: "id", action: .return, note: "note", address: "address", tag: "tag")
    let commands: [(String, CustodyCommand)] = [
      ("reportPayment", .reportPayment(payment)), ("bookFee", .bookFee(V.networkFee)),
      ("takeFeeAddress", .takeFeeAddress(network: "ETH")),
      ("reportWallet", .reportWallet(V.wallet)),
      ("removeWallet", .removeWallet(asset: V.asset, network: "ETH", wallet: "hot")),
      ("retireAddresses", .retireAddresses(AddAddresses(network: "ETH", addresses: ["a"]))),
      ("bind", .bind(V.binding)), ("reviewDeposit", .reviewDeposit(review)),
      ("screen", .screen(ScreeningItem(.withdrawal, id: "id"), passes: false, reason: "why")),
      ("reportFinding", .reportFinding(V.finding)),
      ("removeFinding", .removeFinding(network: "ETH", id: "id")),
      ("dismissFinding", .dismissFinding(network: "ETH", id: "id", note: "note")),
      (
        "confirmRestore",
        .confirmRestore(ConfirmRestore(epoch: 5_000, step: .deposits, network: "ETH", note: "note"))
      ),
      ("holdLease", .holdLease(HoldLease(network: "ETH", holder: "host", process: 7, seconds: 60))),
    ]
    return [
      funds("setNetwork.v2", .setNetwork(V.custodyNetwork)),
      funds("setNetwork.v3", .setNetwork(V.exactNetwork)),
    ]
      + commands.map { funds($0, .custody($1)) }
  }

  private static let createKey = CreateKey(
    account: V.account, permissions: .trade, apiKey: "key", sealedSecret: V.bytes("secret"))

  private static var accountCommands: [Sample] {
    let create = CreateAccount(
      name: "alice", permissions: .withdraw, limits: V.orderLimits, apiKey: "key",
      sealedSecret: V.bytes("secret"))
    let revoke = Command.revokeKey(RevokeKey(apiKey: "key"))
    func proven(_ factor: Proof.Factor, _ command: Command) -> Command {
      .proven(
        ProvenCommand(
          proof: Proof(version: 3, factor: factor), command: command, device: V.bytes("device")))
    }
    return [
      command(
        "createAccount.v1", .createAccount(create), downgrade: version(1, at: 3, dropping: 8)),
      command("createAccount.v2", .createAccount(V.with(create) { $0.parent = V.account })),
      command("createKey.v1", .createKey(createKey)),
      command("createKey.v2", .createKey(V.with(createKey) { $0.terms = V.terms })),
      command("createKey.v2.expiry", .createKey(V.with(createKey) { $0.terms.end = 1 })),
      command("revokeKey", revoke),
      command(
        "setOrderLimits", .setOrderLimits(SetOrderLimits(account: V.account, limits: V.orderLimits))
      ),
      command(
        "setTradeGroup", .setTradeGroup(SetTradeGroup(account: V.account, group: TradeGroupID(7)))),
      command(
        "setAccountDiscount",
        .setAccountDiscount(SetAccountDiscount(account: V.account, isUsed: true))),
      command("proven.password", proven(.password, revoke)),
      command("proven.step", proven(.step(9), .users(.useSession))),
      command(
        "proven.recovery",
        proven(.recovery(4), .createKey(V.with(createKey) { $0.terms.label = "label" }))),
      command("proven.proven", proven(.password, proven(.password, revoke)), isValid: false),
      command(
        "proven.setBehaviour", proven(.password, .setBehaviour(SetBehaviour(version: 7))),
        isValid: false),
    ]
  }

  private static var marketCommands: [Sample] {
    let add = AddSymbol(
      name: "BTCUSD", base: "BTC", quote: "USD", filters: V.filters, makerRate: 41, takerRate: 42)
    let protection = MarketProtection(
      anchor: 2, volatilityBand: 3, selfTrade: .expireMaker, maxAlgoOrders: 4, maxIcebergOrders: 5,
      maxOrderLists: 6)
    let (period, banded) = (CallPeriod(begins: 5, duration: 6), V.scheduledSymbol.filters)
    return [
      command("addAsset", .addAsset(AddAsset(name: "BTC", scale: 8))),
      command(
        "addSymbol.v1", .addSymbol(V.with(add) { $0.filters.rules = .none }),
        downgrade: version(1, at: 3, dropping: V.rulesBytes)),
      command("addSymbol.v2", .addSymbol(add)),
      command("addSymbol.v3", .addSymbol(V.with(add) { $0.isHalted = true })),
      command(
        "addSymbol.v4", .addSymbol(V.with(add) { ($0.auction, $0.filters) = (period, banded) })),
      command(
        "setSymbolFilters.v2",
        .setSymbolFilters(SetSymbolFilters(symbol: V.symbol, filters: banded))),
      command("startAuction", .startAuction(StartAuction(symbol: V.symbol, period: period))),
      command("addSymbol.v5", .addSymbol(V.with(add) { $0.protection = protection })),
      command(
        "protectSymbol", .protectSymbol(ProtectSymbol(symbol: V.symbol, protection: protection))),
      command("addSymbol.v6", .addSymbol(V.with(add) { $0.filters = V.limitedSymbol.filters })),
      command(
        "setSymbolFilters.v3",
        .setSymbolFilters(SetSymbolFilters(symbol: V.symbol, filters: V.limitedSymbol.filters))),
      command("uncross", .uncross(Uncross(symbol: V.symbol, ends: 7))),
      command("delistSymbol", .delistSymbol(DelistSymbol(symbol: V.symbol, time: 7))),
      command("delistSymbol.cancel", .delistSymbol(DelistSymbol(symbol: V.symbol, time: nil))),
      command(
        "setSymbolStatus", .setSymbolStatus(SetSymbolStatus(symbol: V.symbol, status: .endOfDay))),
      command(
        "setSelfTradeRules",
        .setSelfTradeRules(SetSelfTradeRules(symbol: V.symbol, rules: V.selfTrade))),
      command(
        "setSymbolFilters",
        .setSymbolFilters(SetSymbolFilters(symbol: V.symbol, filters: V.filters))),
      command("setAssetLimit", .setAssetLimit(SetAssetLimit(asset: V.asset, orderMax: 9))),
      command("setExchangeLimits", .setExchangeLimits(V.exchangeLimits)),
      command("setCommission", .setCommission(V.commission)),
      command("setFeeSchedule", .setFeeSchedule(V.feeSchedule)),
      command("setDiscount", .setDiscount(V.discount)),
      command(
        "setSymbolDiscount",
        .setSymbolDiscount(SetSymbolDiscount(symbol: V.symbol, isOffered: true))),
      command("setBehaviour", .setBehaviour(SetBehaviour(version: 7))),
      command("setFeatures", .setFeatures([.icebergs, .transfers])),
      command("genesis", .genesis(V.genesis)),
    ]
  }

  private static var movementCommands: [Sample] {
    let movement = ManualMovement(account: V.account, asset: V.asset, amount: 3, id: "id")
    let transfer = InternalTransfer(
      from: V.account, to: AccountID(1002), asset: V.asset, amount: 3, id: "id")
    let request = RequestWithdrawal(
      account: V.account, asset: V.asset, amount: 3, fee: 4, network: "ETH", address: "address",
      id: "id")
    let move = MoveWithdrawal(account: V.account, id: "id", state: .sending, note: "note")
    return [
      command("deposit", .deposit(movement)), command("withdraw", .withdraw(movement)),
      command("transfer", .transfer(transfer)),
      command("requestWithdrawal", .requestWithdrawal(request)),
      command("requestWithdrawal.tag", .requestWithdrawal(V.with(request) { $0.tag = "tag" })),
      command("moveWithdrawal", .moveWithdrawal(move)),
      command(
        "setCountdown.session",
        .setCountdown(
          V.with(SetCountdown(account: V.account, symbol: nil, duration: 3)) {
            ($0.session, $0.yields) = (4, true)
          })),
    ]
  }

  private static func addUser(_ owner: AddUser.Owner) -> AddUser {
    AddUser(
      owner: owner, state: .pending, roles: [.risk, .admin], level: 3, secret: SecretName(11),
      name: V.hash, secrets: V.secrets, profile: V.bytes("profile"))
  }

  private static var userCommands: [Sample] {
    func set(_ name: String, _ change: SetUser.Change) -> Sample {
      user(
        "setPerson.\(name)", .setUser(SetUser(user: V.user, change: change, note: "note")))
    }
    let service = AddService(
      user: addUser(.none), token: V.otherHash, addresses: V.ranges(2),
      device: V.bytes("device"))
    return [
      user(
        "forfeit",
        .setUser(
          V.with(SetUser(user: V.user, change: .state(.closed))) { $0.forfeited = V.otherHash })),
      user("addPerson.noAccount", .addUser(addUser(.none))),
      user("addPerson.newAccount", .addUser(addUser(.newAccount))),
      user("addPerson.account", .addUser(addUser(.account(V.account)))),
      user("addService", .addService(service)),
      set("state", .state(.erased)), set("roles", .roles(.custody)),
      set("level", .level(2, ends: 9)), set("heldUntil", .heldUntil(9)),
      set("isWatched", .isWatched(true)), set("factorEnds", .factorEnds(false)),
      user("setProfile", .setProfile(V.user, profile: V.bytes("profile"))),
      user("erasePerson", .eraseUser(V.user)), user("setPolicy", .setPolicy(V.policy)),
      user("setPolicy.identityChecks", .setPolicy(V.checkedPolicy)),
      user("note", .note(V.note)), user("decide", .decide(Decide(proposal: 9, agrees: true))),
      user("bookMail", .bookMail(V.hash)), user("noteMailed", .noteMailed(9)),
      user("setNotice", .setNotice(V.notice)), user("setNotice.none", .setNotice(nil)),
      user("issueLink", .issueLink(IssueLink(user: V.user, version: 2, details: "for=password"))),
      user("recover", .recover(V.recover)),
    ]
  }

  private static let resealedKey = Reseal.Key(id: V.key, sealedSecret: V.bytes("secret"))

  private static var credentialCommands: [Sample] {
    func set(_ name: String, _ change: SetCredentials.Change, step: Int64 = 0) -> Sample {
      var set = SetCredentials(user: V.user, version: 2, secret: SecretName(11), change: change)
      set.confirmedStep = step
      return user("setCredentials.\(name)", .setCredentials(set))
    }
    func end(_ name: String, _ which: EndSessions.Which) -> Sample {
      user("endSessions.\(name)", .endSessions(EndSessions(user: V.user, which: which)))
    }
    let open = OpenSession(
      user: V.user, proof: Proof(version: 2, factor: .step(9)), scope: .service, token: V.hash,
      device: V.bytes("device"), subject: V.otherHash, replaced: V.key)
    let passkey = NewPasskey(isFirstFactor: true, signCount: 5, sealed: V.bytes("passkey"))
    var byPasskey = open
    var signed = PasskeyProof(number: 3, uses: 4, signCount: 5)
    byPasskey.proof.factor = .passkey(signed)
    var (verified, byVerified) = (passkey, open)
    (verified.isUserVerified, signed.isUserVerified) = (true, true)
    byVerified.proof.factor = .passkey(signed)
    let login = Reseal.Login(user: V.user, version: 2, name: V.hash, secrets: V.secrets)
    return [
      user("bookAttempt.login", .bookAttempt(BookAttempt(subject: V.hash))),
      user("bookAttempt.session", .bookAttempt(BookAttempt(session: V.key))),
      set("password", .password(UserSecrets(key: []))), set("factor", .factor(V.secrets)),
      set("factor.confirmed", .factor(V.secrets), step: 1), set("codes", .codes(V.secrets)),
      set("name", .name(V.hash, profile: V.bytes("profile"), before: V.bytes("before"))),
      user("openSession", .openSession(open)), user("useSession", .useSession),
      end("all", .all), end("one", .one(V.key)), end("allBut", .allBut(V.key)),
      user("setSecret", .setSecret(SecretName(11))), user("reseal.empty", .reseal(Reseal())),
      user("reseal", .reseal(Reseal(keys: [resealedKey], logins: [login]))),
      set("addPasskey", .addPasskey(V.secrets, passkey)),
      set("removePasskey", .removePasskey(V.secrets, number: 3)),
      user("openSession.passkey", .openSession(byPasskey)),
      set("addPasskey.verified", .addPasskey(V.secrets, verified)),
      user("openSession.passkey.verified", .openSession(byVerified)),
    ] + identityCommands(open)
  }

  private static func identityCommands(_ open: OpenSession) -> [Sample] {
    let proof = IdentityProof(identity: V.otherHash, startedAt: 9)
    let new = NewIdentity(proof: proof, secret: SecretName(11), sealed: V.bytes("identity"))
    return [
      user("identity.signUp", .identity(.signUp(addUser(.newAccount), new))),
      user("identity.logIn", .identity(.logIn(open, proof))),
      user("identity.link", .identity(.link(V.user, new))),
      user("identity.unlink", .identity(.unlink(V.user))),
      user("identity.reseal", .identity(.reseal([IdentityRehash(old: V.hash, new: V.otherHash)]))),
    ]
  }

  private static let allowance = Allowance(asset: V.asset, level: 1, amount: 3)

  private static var fundsCommands: [Sample] {
    let report = ReportDeposit(
      network: "ETH", transaction: "tx", output: 1, address: "address", tag: "tag", asset: V.asset,
      amount: 3, confirmations: 4, isGone: true)
    let payee = AddPayee(
      account: V.account, asset: V.asset, network: "ETH", address: "address", tag: "tag",
      label: V.bytes("label"))
    let pay = PayOut(
      account: V.account, asset: V.asset, amount: 3, network: "ETH", address: "address", tag: "tag",
      id: "id")
    let transfer = BankTransfer(
      account: V.account, asset: V.asset, amount: 3, network: "SEPA", transaction: "tx")
    let tagged = V.with(V.network) { ($0.takesDeposits, $0.needsTag) = (false, true) }
    return [
      funds("setNetwork", .setNetwork(V.network)),
      funds("setNetwork.needsTag", .setNetwork(tagged)),
      funds("setAllowances", .setAllowances([allowance])),
      funds("addAddresses", .addAddresses(AddAddresses(network: "ETH", addresses: ["a", "b"]))),
      funds("takeAddress", .takeAddress(V.account, network: "ETH")),
      funds("reportDeposit", .reportDeposit(report)),
      funds("clearReversal", .clearReversal(id: "id", note: "note")),
      funds("reportHolding", .reportHolding(asset: V.asset, amount: 3)),
      funds("addPayee", .addPayee(payee)),
      funds("addPayee.holder", .addPayee(V.with(payee) { $0.holder = V.bytes("holder") })),
      funds("bookTransfer", .bookTransfer(transfer)),
      funds("bookTransfer.output", .bookTransfer(V.with(transfer) { $0.output = 4 })),
      funds("correct", .correct(V.correction)),
      funds("setNetwork.holder", .setNetwork(V.heldNetwork)),
      funds("reportWallet.address", .custody(.reportWallet(V.addressedWallet))),
      funds("removePayee", .removePayee(V.account, number: 9)),
      funds("withdraw", .payOut(pay)), funds("claim", .claim(id: "id")),
      funds("release", .release(id: "id", note: "note")),
      funds("withdraw.clientID", .payOut(V.with(pay) { $0.clientID = "own" })),
    ]
  }

  /// Each list at its maximum count, and with one element more.
  private static var oversizedCommands: [Sample] {
    func pair(_ name: String, _ limit: Int, _ make: (Int) -> Command) -> [Sample] {
      [limit, limit + 1].map { command("\(name).\($0)", make($0), isValid: $0 == limit) }
    }
    let login = Reseal.Login(
      user: V.user, version: 2, name: V.hash, secrets: UserSecrets(key: []))
    let pairs: [[Sample]] = [
      pair("ranges", 10) { count in
        .createKey(V.with(createKey) { $0.terms.addresses = V.ranges(count) })
      },
      pair("recoveryCodes", 8) {
        let secrets = UserSecrets(codes: Array(repeating: V.hash, count: $0), key: [])
        return .users(
          .setCredentials(SetCredentials(user: V.user, version: 2, change: .codes(secrets))))
      },
      pair("resealedKeys", 64) {
        .users(.reseal(Reseal(keys: Array(repeating: resealedKey, count: $0))))
      },
      pair("resealedLogins", 64) {
        .users(.reseal(Reseal(logins: Array(repeating: login, count: $0))))
      },
      pair("allowances", 4) { .funds(.setAllowances(Array(repeating: allowance, count: $0))) },
      pair("addresses", 7) {
        let addresses = Array(repeating: "1", count: $0)
        return .funds(.addAddresses(AddAddresses(network: "ETH", addresses: addresses)))
      },
    ]
    return pairs.flatMap { $0 }
  }
}
