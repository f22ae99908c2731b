// AdminRoutes: the table of the admin API: method, path, privileges and handler of every route.
//
// A caller needs one of a route's privileges. Where a route lists several, the engine or the
// handler decides from the request which one applies. A path that is not listed here does not
// exist.
// Not here: matching and enforcement (AdminRouting), who holds a privilege (Schema's Privilege).

import Schema

extension AdminRoute {
  /// Every route. Paths are relative to `AdminAPI.prefix`.
  static let all: [AdminRoute] = [cluster, markets, accounts, funds, users].flatMap { $0 }

  private static let cluster: [AdminRoute] = [
    route("GET", "status", [.viewStatus], NodeHandlers.showStatus),
    route("GET", "members", [.viewStatus], NodeHandlers.listMembers),
    route("GET", "nodes", [.viewStatus], NodeHandlers.listNodes),
    route("GET", "figures", [.viewStatus], NodeHandlers.showMetrics),
    route("GET", "demo", [.viewStatus], NodeHandlers.showDemo),
    route("POST", "demo/kill", [.operateCluster], NodeHandlers.killDemoNode),
    route("GET", "node/settings", [.operateCluster], NodeHandlers.showSettings),
    route("GET", "node/log", [.operateCluster], NodeHandlers.showLog),
    route("POST", "leader/transfer", [.operateCluster], ClusterHandlers.transferLeadership),
    route("POST", "members/add", [.operateCluster], ClusterHandlers.addMember),
    route("POST", "members/promote", [.operateCluster], ClusterHandlers.promoteMember),
    route("POST", "members/remove", [.operateCluster], ClusterHandlers.removeMember),
    route("POST", "members/replace", [.operateCluster], ClusterHandlers.replaceMember),
    route("POST", "nodes/{id}/drain", [.operateCluster], ClusterHandlers.drain),
    route("POST", "nodes/{id}/undrain", [.operateCluster], ClusterHandlers.undrain),
    route("POST", "verify", [.operateCluster], ClusterHandlers.verify),
    route("POST", "verify/history", [.operateCluster], ClusterHandlers.verifyHistory),
    route("GET", "log", [.operateCluster], ClusterHandlers.readLog),
    route("POST", "log/archived", [.operateCluster], ClusterHandlers.logArchived),
    route("POST", "snapshots", [.operateCluster], SnapshotHandlers.save),
    route("GET", "snapshots/{n}/manifest", [.operateCluster], SnapshotHandlers.manifest),
    route("GET", "snapshots/{n}/files/{file}", [.operateCluster], SnapshotHandlers.chunk),
    route("POST", "snapshots/{n}/copied", [.operateCluster], SnapshotHandlers.copied),
    route("POST", "behaviour", [.operateCluster], SettingsHandlers.raiseBehaviour),
    route("POST", "level", [.operateCluster], SettingsHandlers.raiseBehaviour),
    route("POST", "keys/reseal", [.operateCluster], ResealHandlers.reseal),
    route("POST", "mail/test", [.operateCluster], MailHandlers.testMail),
    route("GET", "events", [.viewEvents], EventHandlers.listEvents),
    route("GET", "audit", [.viewAudit], AuditHandlers.listRecords),
    route("GET", "audit/search", [.viewAudit], AuditSearchHandlers.search),
  ]

  private static let markets: [AdminRoute] = [
    route("GET", "settings", [.viewStatus], SettingsHandlers.showSettings),
    route("POST", "features", [.haltMarkets], SettingsHandlers.setFeatures),
    route("POST", "limits", [.configureMarkets], SettingsHandlers.setExchangeLimits),
    route("POST", "discount", [.configureMarkets], SettingsHandlers.setDiscount),
    route("GET", "assets", [.viewStatus], MarketHandlers.listAssets),
    route("POST", "assets", [.configureMarkets], MarketHandlers.addAsset),
    route("POST", "assets/{asset}/limit", [.configureMarkets], SettingsHandlers.setAssetLimit),
    route("GET", "symbols", [.viewStatus], MarketHandlers.listSymbols),
    route("POST", "symbols", [.configureMarkets], MarketHandlers.addSymbol),
    route("GET", "symbols/{symbol}", [.viewStatus], SymbolHandlers.showSymbol),
    route("POST", "symbols/{symbol}/status", [.haltMarkets], MarketHandlers.setSymbolStatus),
    route("POST", "symbols/{symbol}/delist", [.configureMarkets], ScheduleHandlers.delist),
    route("POST", "symbols/{symbol}/auction", [.haltMarkets], ScheduleHandlers.startAuction),
    route("POST", "symbols/{symbol}/filters", [.configureMarkets], SymbolHandlers.setFilters),
    route("POST", "symbols/{symbol}/self-trade", [.configureMarkets], SymbolHandlers.setSelfTrade),
    route("POST", "symbols/{symbol}/commission", [.setCommission], SymbolHandlers.setCommission),
    route("GET", "fee-tiers", [.viewStatus], FeeTierHandlers.showSchedule),
    route("POST", "fee-tiers", [.setCommission], FeeTierHandlers.setSchedule),
    route("GET", "accounts/{account}/fee-tier", [.viewCustomers], FeeTierHandlers.showStanding),
    route("GET", "reports/market-fees", [.viewCustomers], MarketFeeHandlers.listFees),
    route(
      "POST", "symbols/{symbol}/discount", [.configureMarkets], SymbolHandlers.setSymbolDiscount),
    route("GET", "notice", [.viewStatus], NoticeHandlers.showNotice),
    route("POST", "notice", [.setNotice], NoticeHandlers.setNotice),
  ]

  private static let accounts: [AdminRoute] = [
    route("GET", "accounts", [.viewCustomers], AccountHandlers.listAccounts),
    route("POST", "accounts", [.createAccount, .createSubAccount], AccountHandlers.createAccount),
    route("GET", "accounts/{account}", [.viewCustomers], AccountHandlers.showAccount),
    route("POST", "accounts/{account}/limits", [.limitCustomer], AccountHandlers.setLimits),
    route(
      "POST", "accounts/{account}/discount", [.setAccountDiscount],
      AccountHandlers.setAccountDiscount),
    route(
      "POST", "accounts/{account}/trade-group", [.limitCustomer], AccountHandlers.setTradeGroup),
    route("GET", "accounts/{account}/statement", [.viewCustomers], ReportHandlers.showStatement),
    route("GET", "accounts/{account}/transfers", [.viewCustomers], AccountHandlers.listTransfers),
    route("GET", "search", [.viewCustomers], CustomerHandlers.search),
    route("GET", "customers", [.viewCustomers], CustomerHandlers.listCustomers),
    route("GET", "customers/{account}", [.viewCustomers], CustomerHandlers.showCustomer),
    route("GET", "customers/{account}/orders", [.viewCustomers], CustomerHandlers.listOrders),
    route("GET", "customers/{account}/trades", [.viewCustomers], CustomerHandlers.listTrades),
    route("GET", "customers/{account}/payees", [.viewCustomers], CustomerHandlers.listPayees),
    route("GET", "customers/{account}/deposits", [.viewCustomers], CustomerHandlers.listDeposits),
    route(
      "GET", "customers/{account}/withdrawals", [.viewCustomers], CustomerHandlers.listWithdrawals),
    route("POST", "keys", [.createKey], KeyHandlers.createKey),
    route("POST", "keys/revoke", [.revokeKey], KeyHandlers.revokeKey),
    route("GET", "orders", [.viewCustomers], OrderHandlers.listOrders),
    route("GET", "orders/page", [.viewCustomers], OrderHandlers.listPage),
    route("POST", "orders/cancel", [.cancelOrders], OrderHandlers.cancelOrders),
  ]

  private static let funds: [AdminRoute] = [
    route("GET", "deposits", [.viewFunds], FundsHandlers.listDeposits),
    route("POST", "deposits", [.bookFunds], FundsHandlers.bookDeposit),
    route("POST", "deposits/hold", [.holdDeposit], DepositReviewHandlers.hold),
    route("POST", "deposits/release", [.releaseDeposit], DepositReviewHandlers.release),
    route("POST", "deposits/merge", [.releaseDeposit], DepositReviewHandlers.merge),
    route("POST", "deposits/discard", [.releaseDeposit], DepositReviewHandlers.discard),
    route("POST", "deposits/return", [.returnDeposit], DepositReviewHandlers.payBack),
    route("POST", "deposits/assign", [.bookFunds], UntaggedDepositHandlers.assign),
    route("GET", "deposits/untagged", [.viewFunds], UntaggedDepositHandlers.list),
    route("POST", "deposits/dismiss", [.holdDeposit], UntaggedDepositHandlers.dismiss),
    route("GET", "withdrawals", [.viewFunds], FundsHandlers.listWithdrawals),
    route("POST", "withdrawals", [.bookFunds], FundsHandlers.bookWithdrawal),
    route("GET", "withdrawals/queue", [.viewFunds], QueueHandlers.listWithdrawals),
    route("GET", "deposits/queue", [.viewFunds], QueueHandlers.listDeposits),
    route("POST", "transfers", [.transfer], FundsHandlers.transfer),
    route("POST", "withdrawals/request", [.requestWithdrawal], FundsHandlers.requestWithdrawal),
    route("POST", "withdrawals/approve", [.approveWithdrawal], FundsHandlers.approve),
    route("POST", "withdrawals/reject", [.rejectWithdrawal], FundsHandlers.reject),
    route("POST", "withdrawals/cancel", [.cancelWithdrawal], FundsHandlers.cancel),
    route("POST", "withdrawals/sent", [.settleWithdrawal], PaymentHandlers.markSent),
    route("POST", "withdrawals/confirm", [.settleWithdrawal], PaymentHandlers.confirm),
    route("POST", "withdrawals/fail", [.failWithdrawal], FundsHandlers.fail),
    route("POST", "withdrawals/claim", [.runConnector], PaymentHandlers.claim),
    route("POST", "withdrawals/release", [.releaseWithdrawal], FundsHandlers.release),
    route("GET", "networks", [.viewStatus], NetworkHandlers.listNetworks),
    route("POST", "networks", [.configureNetworks], NetworkHandlers.setNetwork),
    route("GET", "allowances", [.viewStatus], NetworkHandlers.listLimits),
    route("POST", "allowances", [.configureNetworks], NetworkHandlers.setLimits),
    route("GET", "custody/withdrawals", [.viewFunds], PaymentHandlers.listPayments),
    route("GET", "custody/addresses", [.viewFunds], CustodyHandlers.listAddressPool),
    route("POST", "custody/addresses", [.addAddresses], CustodyHandlers.addAddresses),
    route("GET", "custody/addresses/list", [.viewFunds], CustodyHandlers.listAddresses),
    route("POST", "custody/addresses/retire", [.retireAddresses], CustodyHandlers.retireAddresses),
    route("GET", "custody/deposits", [.viewFunds], CustodyHandlers.listDeposits),
    route("POST", "custody/deposits", [.runConnector], CustodyHandlers.reportDeposit),
    route("GET", "custody/holdings", [.viewFunds], WalletHandlers.listHoldings),
    route("POST", "custody/holdings", [.runConnector], WalletHandlers.reportHolding),
    route("POST", "custody/holdings/remove", [.manageWallets], WalletHandlers.removeHolding),
    route("GET", "custody/fees", [.viewFunds], WalletHandlers.listFees),
    route("POST", "custody/fees", [.bookNetworkFee], WalletHandlers.bookFee),
    route("POST", "custody/fees/address", [.manageWallets], WalletHandlers.takeFeeAddress),
    route("GET", "custody/findings", [.viewFunds], FindingHandlers.list),
    route("POST", "custody/findings", [.runConnector], FindingHandlers.report),
    route("POST", "custody/findings/remove", [.runConnector], FindingHandlers.remove),
    route("POST", "custody/findings/dismiss", [.dismissFinding], FindingHandlers.dismiss),
    route("GET", "custody/connectors", [.viewFunds], WalletHandlers.listConnectors),
    route("POST", "custody/connectors", [.configureNetworks], WalletHandlers.bindConnector),
    route("GET", "custody/reversals", [.viewFunds], ReversalHandlers.listReversals),
    route("POST", "custody/reversals/clear", [.clearReversal], ReversalHandlers.clearReversal),
    route("GET", "reports/fees", [.viewCustomers], ReportHandlers.listFees),
    route("GET", "reports/finance", [.viewCustomers], FinanceHandlers.showReport),
  ]

  private static let users: [AdminRoute] = [
    AdminRoute(
      method: "POST", path: "login", access: .anonymous({ try LoginHandlers.login($0, $1, at: $2) })
    ),
    AdminRoute(
      method: "POST", path: "accept",
      access: .anonymous({ try LoginHandlers.accept($0, $1, at: $2) })),
    route("GET", "whoami", [.viewStatus], UserHandlers.showCaller),
    route("POST", "logout", [.viewStatus], UserHandlers.logout),
    route("GET", "passkeys", [.manageOwnPasskeys], PasskeyHandlers.list),
    route("POST", "passkeys/start", [.manageOwnPasskeys], PasskeyHandlers.begin),
    route("POST", "passkeys", [.manageOwnPasskeys], PasskeyHandlers.add),
    route("POST", "passkeys/{n}/remove", [.manageOwnPasskeys], PasskeyHandlers.remove),
    route("POST", "tickets", [.viewStatus], TicketHandlers.issue),
    route("POST", "tickets/end", [.viewStatus], TicketHandlers.end),
    route("GET", "people", [.viewCustomers], UserHandlers.listUsers),
    route(
      "POST", "people",
      [.inviteCustomer, .inviteWithLevel, .assignOwner, .manageOperators, .recoverAdmin],
      UserChangeHandlers.invite),
    route("GET", "people/{user}", [.viewCustomers], UserHandlers.showUser),
    route("POST", "people/{user}/profile", [.openProfile], UserHandlers.openProfile),
    route("POST", "people/{user}/link", [.sendLink, .sendAdminLink], UserChangeHandlers.sendLink),
    route(
      "POST", "people/{user}/password-link", [.sendLink, .sendAdminLink],
      UserChangeHandlers.sendLink),
    route(
      "POST", "people/{user}/lock", [.lockCustomer, .lockOperator, .lockLastApprover],
      UserChangeHandlers.lock),
    route(
      "POST", "people/{user}/unlock", [.approveSignUp, .restoreAccess, .manageOperators],
      UserChangeHandlers.unlock),
    route(
      "POST", "people/{user}/close",
      [.closeCustomer, .cancelInvitation, .cancelOperatorInvitation, .manageOperators],
      UserChangeHandlers.close),
    route(
      "POST", "people/{user}/end-factors", [.restoreAccess, .manageOperators],
      UserChangeHandlers.endFactors),
    route(
      "POST", "people/{user}/keep-factors", [.restoreAccess, .manageOperators],
      UserChangeHandlers.keepFactors),
    route("POST", "people/{user}/lift-hold", [.restoreAccess], UserChangeHandlers.liftHold),
    route(
      "POST", "people/{user}/end-sessions", [.endCustomerSessions, .lockOperator, .endOwnSessions],
      UserChangeHandlers.endSessions),
    route("POST", "people/{user}/roles", [.manageOperators], UserChangeHandlers.setRoles),
    route("POST", "people/{user}/level", [.setLevel], UserChangeHandlers.setLevel),
    route("POST", "people/{user}/watch", [.limitCustomer], UserChangeHandlers.setWatched),
    route("POST", "people/{user}/erase", [.erase], UserChangeHandlers.erase),
    route("POST", "services", [.createService], PolicyHandlers.createService),
    route("GET", "policy", [.viewStatus], PolicyHandlers.showPolicy),
    route("POST", "policy", [.setPolicy], PolicyHandlers.setPolicy),
    route("GET", "proposals", [.viewCustomers], ProposalHandlers.listProposals),
    route("POST", "proposals/{n}/approve", [.decide], ProposalHandlers.approve),
    route("POST", "proposals/{n}/refuse", [.decide], ProposalHandlers.reject),
  ]
}
