// RowSamples: the values of the definition, user and funds rows, in every row version.
//
// Not here: the rows that the engine encodes itself, such as orders, balances and counters.

import Schema
import Wire

private typealias V = Values

extension Sample {
  static let rows =
    marketRows + accountRows + userRows + auditRows + fundsRows + movementRows + custodyRows

  private static var custodyRows: [Sample] {
    let networkKey = EngineRows.networkKey(V.asset, "ETH")
    return [
      Sample(
        "row.network.v4", V.heldNetwork, encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeNetwork(key: networkKey, value: $0) }),
      Sample(
        "row.deposit.v3", V.with(V.deposit) { $0.hasExactID = true },
        encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeDeposit(key: EngineRows.depositKey("id"), value: $0) }),
      Sample(
        "row.wallet.v2", V.addressedWallet, encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeWallet(key: [], value: $0) }),
      Sample(
        "row.correction", V.with(V.correction) { $0.bookedAt = 5 }, encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeCorrection(key: EngineRows.correctionKey("id"), value: $0) }),
      Sample(
        "row.correctedSums", V.with(CorrectedSums()) { ($0.debited, $0.credited) = (1, 2) },
        encode: { EngineRows.row($0) }, decode: { try EngineRows.decodeCorrectedSums(value: $0) }),
      Sample(
        "row.network.v3", V.exactNetwork, encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeNetwork(key: networkKey, value: $0) }),
      Sample(
        "row.network.v2", V.custodyNetwork, encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeNetwork(key: networkKey, value: $0) }),
      Sample(
        "row.deposit.v2", V.with(V.deposit) { $0.review = V.review },
        encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeDeposit(key: EngineRows.depositKey("id"), value: $0) }),
      Sample(
        "row.withdrawal.v3", V.bumpedWithdrawal, encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeWithdrawal(key: EngineRows.withdrawalKey("id"), value: $0) }),
      Sample(
        "row.wallet", V.wallet, encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeWallet(key: [], value: $0) }),
      Sample(
        "row.finding", V.finding, encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeFinding(key: [], value: $0) }),
      Sample(
        "row.networkFee", V.networkFee, encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeNetworkFee(key: [], value: $0) }),
      Sample(
        "row.binding", V.binding, encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeBinding(key: [], value: $0) }),
      Sample(
        "row.screening", ScreeningItem(.deposit, id: "id"), encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeScreening(key: [], value: $0) }),
    ]
  }

  private static var marketRows: [Sample] {
    func asset(_ version: UInt8, dropping: Int, _ info: AssetInfo) -> Sample {
      Sample(
        "row.asset.v\(version)", info, downgrade: Self.version(version, at: 0, dropping: dropping),
        encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeAsset(key: EngineRows.assetKey(V.asset), value: $0) })
    }
    func symbol(_ version: UInt8, dropping: Int, _ info: SymbolInfo) -> Sample {
      Sample(
        "row.symbol.v\(version)", info, downgrade: Self.version(version, at: 0, dropping: dropping),
        encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeSymbol(key: EngineRows.symbolKey(V.symbol), value: $0) })
    }
    func settings(_ version: Int, _ settings: ExchangeSettings) -> Sample {
      Sample(
        "row.settings.v\(version)", settings, encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeSettings(value: $0) })
    }
    let third = V.with(V.symbolInfo) { $0.offersDiscount = false }
    let second = V.with(third) { $0.filters.rules = .none }
    let commissionKey = EngineRows.commissionKey(V.account, V.symbol)
    return [
      asset(1, dropping: 8, V.with(V.assetInfo) { $0.orderMax = 0 }),
      asset(2, dropping: 0, V.assetInfo),
      symbol(1, dropping: V.rulesBytes + 2, V.with(second) { $0.selfTrade = .all }),
      symbol(2, dropping: V.rulesBytes, second), symbol(3, dropping: 0, third),
      symbol(4, dropping: 0, V.symbolInfo), symbol(5, dropping: 0, V.scheduledSymbol),
      symbol(6, dropping: 0, V.limitedSymbol),
      settings(1, V.with(V.settings) { $0.discount = .none }),
      settings(2, V.with(V.settings) { $0.discount.factor = 0 }),
      Sample(
        "row.genesis", V.genesis, encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeGenesis(value: $0) }),
      Sample(
        "row.commission", V.commission, encode: { EngineRows.row($0.commission) },
        decode: { try EngineRows.decodeCommission(key: commissionKey, value: $0) }),
      Sample(
        "row.feeSchedule", V.with(StoredFeeSchedule()) { $0.replace(with: V.feeSchedule) },
        encode: { EngineRows.row($0) }, decode: { try EngineRows.decodeFeeSchedule(value: $0) }),
      Sample(
        "row.pastVolumes", [DayVolume(epoch: 1, day: 2, amount: 3)],
        encode: { EngineRows.row(pastVolumes: $0) },
        decode: { try EngineRows.decodePastVolumes($0) }),
      Sample(
        "row.pastVolumes.v2",
        [
          DayVolume(epoch: 1, day: 2, amount: 3),
          V.with(DayVolume(epoch: 1, day: 4, amount: .max)) { $0.excess = 5 },
        ],
        encode: { EngineRows.row(pastVolumes: $0) },
        decode: { try EngineRows.decodePastVolumes($0) }),
      Sample(
        "row.indication",
        V.with(AuctionIndication(time: 1)) { ($0.price, $0.volume, $0.surplus) = (2, 3, -4) },
        encode: { EngineRows.row($0) }, decode: { try EngineRows.decodeIndication(value: $0) }),
      Sample(
        "row.anchor",
        V.with(PriceAnchor()) {
          ($0.price, $0.staleMinutes, $0.periodBegins, $0.firstTrade, $0.bid) = (1, 2, 3, 4, 5)
          ($0.ask, $0.quotedSince, $0.quotedFor, $0.extensions, $0.uncrossedSince) = (6, 7, 8, 1, 9)
        },
        encode: { EngineRows.row($0) }, decode: { try EngineRows.decodeAnchor(value: $0) }),
    ]
  }

  private static var accountRows: [Sample] {
    func account(_ version: UInt8, dropping: Int, _ info: AccountInfo) -> Sample {
      Sample(
        "row.account.v\(version)", info,
        downgrade: Self.version(version, at: 0, dropping: dropping), encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeAccount(key: EngineRows.accountKey(V.account), value: $0) })
    }
    func key(_ name: String, _ change: (inout KeyInfo) -> Void) -> Sample {
      Sample(
        "row.key.\(name)", V.with(V.keyInfo, change), encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeKey(key: EngineRows.keyKey(V.key), value: $0) })
    }
    let third = V.with(V.accountInfo) { $0.usesDiscount = false }
    let second = V.with(third) { $0.parent = .operator }
    return [
      account(1, dropping: 16, V.with(second) { $0.tradeGroup = .none }),
      account(2, dropping: 8, second), account(3, dropping: 0, third),
      account(4, dropping: 0, V.accountInfo),
      key("v1") { ($0.sealedSecret, $0.revoked) = (V.bytes("secret"), true) },
      key("v2") { $0.terms = V.terms }, key("v3") { $0.listensAfter = 1 },
      key("v3.terms") { ($0.terms, $0.listensAfter) = (V.terms, 20) },
    ]
  }

  private static var userRows: [Sample] {
    func user(_ name: String, _ change: (inout User) -> Void) -> Sample {
      var user = User(
        id: V.user, account: V.account, name: V.hash, state: .erased, roles: .identity, level: 3,
        createdAt: 10)
      (user.lastStep, user.heldUntil, user.factorEnds, user.version) = (11, 12, 13, 14)
      (user.keysMade, user.keysDay, user.keysToday) = (15, 16, 17)
      (user.closedOn, user.levelEnds, user.codesLeft) = (18, 19, 20)
      return Sample(
        "row.person.\(name)", V.with(user, change), encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeUser(key: EngineRows.userKey(V.user), value: $0) })
    }
    let session = Session(
      id: V.key, user: V.user, scope: .service, token: V.hash, openedAt: 1, usedAt: 2)
    return [
      user("secured") { ($0.hasPassword, $0.hasFactor) = (true, true) },
      user("watched") { ($0.hasPassword, $0.isWatched) = (true, true) },
      Sample(
        "row.secrets", V.secrets, encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeSecrets(value: $0) }),
      Sample(
        "row.profile", V.bytes("profile"), encode: { EngineRows.row(profile: $0) },
        decode: { try EngineRows.decodeProfile(value: $0) }),
      Sample(
        "row.identityOwner", IdentityOwner(user: V.user, usedAt: 9),
        encode: { EngineRows.row($0) }, decode: { try EngineRows.decodeIdentityOwner(value: $0) }),
      Sample(
        "row.passkeyList",
        PasskeyList(uses: 4, entries: [.init(number: 3, addedAt: 9, usedAt: 10, signCount: 5)]),
        encode: { EngineRows.row($0) }, decode: { try EngineRows.decodePasskeyList(value: $0) }),
      Sample(
        "row.passkeyList.verifying", verifyingPasskeys, encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodePasskeyList(value: $0) }),
      Sample(
        "row.issuedLink", IssuedLink(user: V.user, issuer: UserID(3), issuedAt: 9, revoked: 4..<6),
        encode: { EngineRows.row($0) },
        decode: {
          try EngineRows.decodeIssuedLink(key: EngineRows.issuedLinkKey(V.user), value: $0)
        }),
      Sample(
        "row.restore", Restore(lastIndex: 3, lastTime: 4, isPending: true, epoch: 5_000),
        encode: { EngineRows.row($0) }, decode: { try EngineRows.decodeRestore(value: $0) }),
      Sample(
        "row.restoreSteps", restoreSteps, encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeRestoreSteps(value: $0) }),
      Sample(
        "row.restoreMark",
        RestoreMark(
          lineage: 5, choices: RestoreChoices(isClosed: true),
          formerVoters: [.init(id: 2, address: "host:1")], foundingID: 0),
        encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeRestoreMark(value: $0) }),
      Sample(
        "row.lease",
        ConnectorLease.granting(
          HoldLease(network: "ETH", holder: "host", process: 7, seconds: 60), to: V.user,
          after: nil, at: 9), encode: { $0.map { EngineRows.row($0) } ?? [] },
        decode: { try EngineRows.decodeLease(key: EngineRows.leaseKey("ETH"), value: $0) }),
      Sample(
        "row.nextExecution", Int64(1 << 52), encode: { EngineRows.row(nextExecution: $0) },
        decode: { try EngineRows.decodeNextExecution(value: $0) }),
      Sample(
        "row.identityDetails", IdentityDetails(linkedAt: 9, sealed: V.bytes("identity")),
        encode: { EngineRows.row($0) }, decode: { try EngineRows.decodeIdentityDetails(value: $0) }),
      Sample(
        "row.session", session, encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeSession(key: EngineRows.sessionKey(V.key), value: $0) }),
      Sample(
        "row.policy", V.policy, encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodePolicy(value: $0) }),
      Sample(
        "row.policy.v2", V.checkedPolicy, encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodePolicy(value: $0) }),
      Sample(
        "row.notice", V.notice, encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeNotice(value: $0) }),
      Sample(
        "row.secret", SecretName(11), encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeSecret(value: $0) }),
      Sample(
        "row.depositSweep", depositSweep, encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeDepositSweep(value: $0) }),
    ]
  }

  private static var depositSweep: DepositSweep {
    var sweep = DepositSweep()
    (sweep.next, sweep.until, sweep.level) = (DepositPlace(seenAt: 5, id: "id"), 9, 2)
    sweep.accounts = [AccountID(1_000), AccountID(1_003)]
    return sweep
  }

  private static var restoreSteps: RestoreSteps {
    var steps = RestoreSteps.none
    (steps.since, steps.isClosed, steps.releasedDeposits) = (9, true, ["BTC"])
    steps.hold(["ETH", RestoreSteps.manual])
    return steps
  }

  private static var verifyingPasskeys: PasskeyList {
    var list = PasskeyList(
      uses: 4, entries: [3, 6].map { .init(number: $0, addedAt: 9, usedAt: 10, signCount: 5) })
    list.entries[1].verifiesUser = true
    return list
  }

  private static var auditRows: [Sample] {
    let proposal = Proposal(
      number: 9, user: V.user, key: V.key, command: .funds(.release(id: "id", note: "note")),
      agreed: [UserID(6), UserID(7)], end: 8, base: V.hash)
    let record = AuditRecord(
      number: 1, stamp: 2, actor: V.key, user: UserID(3), note: V.note, hash: V.digest)
    return [
      Sample(
        "row.proposal", proposal, encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeProposal(key: EngineRows.proposalKey(9), value: $0) }),
      Sample(
        "row.auditRecord", record, encode: { AuditCodec.encode($0) },
        decode: { try AuditCodec.decode($0) }),
    ]
  }

  private static var fundsRows: [Sample] {
    let payee = Payee(
      account: V.account, number: 9, asset: V.asset, network: "ETH", address: "address", tag: "tag",
      addedAt: 3, usableFrom: 4, label: V.bytes("label"))
    let address = DepositAddress(account: V.account, network: "ETH", address: "address", tag: "")
    let withdrawn = V.with(Withdrawn()) {
      $0.add(1, at: 0)
      $0.add(4, at: 3_600_000_000)
    }
    let networkKey = EngineRows.networkKey(V.asset, "ETH")
    let allowanceKey = EngineRows.allowanceKey(V.asset, level: 1)
    let withdrawnKey = EngineRows.withdrawnKey(V.account, V.asset)
    return [
      Sample(
        "row.network", V.network, encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeNetwork(key: networkKey, value: $0) }),
      Sample(
        "row.allowance", Allowance(asset: V.asset, level: 1, amount: 3),
        encode: { EngineRows.row(amount: $0.amount) },
        decode: { try EngineRows.decodeAllowance(key: allowanceKey, value: $0) }),
      Sample(
        "row.payee", payee, encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodePayee(key: EngineRows.payeeKey(V.account, 9), value: $0) }),
      Sample(
        "row.payee.v2", V.with(payee) { $0.holder = V.bytes("holder") },
        encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodePayee(key: EngineRows.payeeKey(V.account, 9), value: $0) }),
      Sample(
        "row.withdrawn", withdrawn, encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeWithdrawn(key: withdrawnKey, value: $0).2 }),
      Sample(
        "row.addressKey", address, encode: { EngineRows.row($0).key },
        decode: { try EngineRows.decodeAddress(key: $0, value: [1]) }),
      Sample(
        "row.address", address, encode: { EngineRows.row($0).value },
        decode: { try EngineRows.decodeAddress(key: EngineRows.row(address).key, value: $0) }),
      Sample(
        "row.holding", Holding(asset: V.asset, amount: 3, reportedAt: 4),
        encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeHolding(key: EngineRows.holdingKey(V.asset), value: $0) }),
    ]
  }

  private static var movementRows: [Sample] {
    func withdrawal(_ name: String, _ withdrawal: Withdrawal) -> Sample {
      Sample(
        "row.withdrawal.\(name)", withdrawal, encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeWithdrawal(key: EngineRows.withdrawalKey("id"), value: $0) })
    }
    func funds(_ version: UInt8, dropping: Int, _ record: FundsRecord) -> Sample {
      Sample(
        "row.funds.v\(version)", record,
        downgrade: Self.version(version, at: 0, dropping: dropping), encode: { $0.row },
        decode: { try FundsRecord(row: $0) })
    }
    let reversal = DepositReversal(
      id: "id", account: V.account, asset: V.asset, amount: 3, network: "ETH", transaction: "tx",
      output: 5, status: .confirmed, reportedAt: 6, isCleared: true)
    let record = FundsRecord(account: V.account, asset: V.asset, amount: 3)
    return [
      withdrawal("v1", V.plainWithdrawal), withdrawal("v2", V.withdrawal),
      withdrawal("v4", V.with(V.countedWithdrawal) { $0.clientID = "own" }),
      withdrawal("v5", V.with(V.countedWithdrawal) { $0.holder = V.bytes("holder") }),
      withdrawal("v2.counted", V.countedWithdrawal), funds(1, dropping: 18, record),
      funds(2, dropping: 0, V.with(record) { ($0.to, $0.fee, $0.detail) = (.fees, 4, "detail") }),
      Sample(
        "row.deposit", V.deposit, encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeDeposit(key: EngineRows.depositKey("id"), value: $0) }),
      Sample(
        "row.reversal", reversal, encode: { EngineRows.row($0) },
        decode: { try EngineRows.decodeReversal(key: EngineRows.reversalKey("id"), value: $0) }),
    ]
  }
}
