// AdminRoutes: the table of the admin API: method, path, privileges and handler of every route.
//
// A caller needs one of a route's privileges. Where a route lists several, the engine or the
// handler decides from the request which one applies. A path that is not listed here does not
// exist.
// Not here: matching and enforcement (AdminRouting), who holds a privilege (Schema's Privilege).

import Gateway
import Replica
import Schema

extension AdminRoute {
  /// Every route. Paths are relative to `AdminAPI.prefix`.
  static let all: [AdminRoute] = [cluster, markets, accounts, money, people].flatMap { $0 }

  private static let cluster: [AdminRoute] = [
    get("status", .viewStatus) { api, _ in api.showStatus() },
    get("members", .viewStatus) { api, _ in .respond(Response(body: api.status.membersJSON())) },
    get("nodes", .viewStatus) { api, _ in .respond(api.status.nodes) },
    get("figures", .viewStatus) { api, _ in .respond(api.status.figuresAnswer) },
    get("demo", .viewStatus) { api, _ in try api.showDemo() },
    post("demo/kill", .operateCluster) { api, _ in try api.killDemoNode() },
    get("node/settings", .operateCluster) { api, _ in .respond(api.status.settingsAnswer) },
    get("node/log", .operateCluster) { api, _ in .respond(api.status.logAnswer) },
    control("POST", "leader/transfer", .operateCluster) { api, _ in try api.transferLeadership() },
    control("POST", "members/add", .operateCluster) { api, _ in try api.changeMembers("add") },
    control("POST", "members/promote", .operateCluster) { api, _ in try api.changeMembers("promote")
    },
    control("POST", "members/remove", .operateCluster) { api, _ in try api.changeMembers("remove")
    },
    control("POST", "members/replace", .operateCluster) { api, _ in try api.changeMembers("replace")
    },
    control("POST", "nodes/{id}/drain", .operateCluster) { api, path in try api.drain(path[0], true)
    },
    control("POST", "nodes/{id}/undrain", .operateCluster) { api, path in
      try api.drain(path[0], false)
    },
    control("POST", "verify", .operateCluster) { _, _ in .cluster(.verify) },
    control("GET", "log", .operateCluster) { api, _ in try api.readLog() },
    control("POST", "snapshots", .operateCluster) { _, _ in .saveSnapshot },
    AdminRoute(
      method: "GET", path: "snapshots/{n}/manifest",
      access: .privileged([.operateCluster], { api, path in try api.snapshotManifest(path[0]) })),
    control("GET", "snapshots/{n}/files/{file}", .operateCluster) { api, path in
      try api.snapshotChunk(path[0], file: path[1])
    },
    control("POST", "snapshots/{n}/copied", .operateCluster) { api, path in
      try api.snapshotCopied(path[0])
    },
    post("behaviour", .operateCluster) { api, _ in try api.raiseBehaviour() },
    post("level", .operateCluster) { api, _ in try api.raiseBehaviour() },
    post("keys/reseal", .operateCluster) { api, _ in try api.reseal() },
    post("mail/test", .operateCluster) { api, _ in try api.testMail() },
    get("events", .viewEvents) { api, _ in try api.listEvents() },
    get("audit", .viewAudit) { api, _ in try api.listRecords() },
  ]

  private static let markets: [AdminRoute] = [
    get("settings", .viewStatus) { api, _ in try api.showSettings() },
    post("features", .haltMarkets) { api, _ in try api.setFeatures() },
    post("limits", .configureMarkets) { api, _ in try api.setExchangeLimits() },
    post("discount", .configureMarkets) { api, _ in try api.setDiscount() },
    get("assets", .viewStatus) { api, _ in try api.listAssets() },
    post("assets", .configureMarkets) { api, _ in try api.addAsset() },
    post("assets/{asset}/limit", .configureMarkets) { api, path in try api.setAssetLimit(path[0]) },
    get("symbols", .viewStatus) { api, _ in try api.listSymbols() },
    post("symbols", .configureMarkets) { api, _ in try api.addSymbol() },
    get("symbols/{symbol}", .viewStatus) { api, path in try api.showSymbol(path[0]) },
    post("symbols/{symbol}/status", .haltMarkets) { api, path in try api.setSymbolStatus(path[0]) },
    post("symbols/{symbol}/filters", .configureMarkets) { api, path in try api.setFilters(path[0])
    },
    post("symbols/{symbol}/self-trade", .configureMarkets) { api, path in
      try api.setSelfTrade(path[0])
    },
    post("symbols/{symbol}/commission", .setCommission) { api, path in
      try api.setCommission(path[0])
    },
    post("symbols/{symbol}/discount", .configureMarkets) { api, path in
      try api.setSymbolDiscount(path[0])
    },
    get("notice", .viewStatus) { api, _ in try api.showNotice() },
    post("notice", .setNotice) { api, _ in try api.setNotice() },
  ]

  private static let accounts: [AdminRoute] = [
    get("accounts", .viewCustomers) { api, _ in try api.listAccounts() },
    post("accounts", .createAccount, .createSubAccount) { api, _ in try api.createAccount() },
    get("accounts/{account}", .viewCustomers) { api, path in try api.showAccount(path[0]) },
    post("accounts/{account}/limits", .limitCustomer) { api, path in try api.setLimits(path[0]) },
    post("accounts/{account}/discount", .setAccountDiscount) { api, path in
      try api.setAccountDiscount(path[0])
    },
    post("accounts/{account}/trade-group", .limitCustomer) { api, path in
      try api.setTradeGroup(path[0])
    },
    get("accounts/{account}/statement", .viewCustomers) { api, path in
      try api.showStatement(path[0])
    },
    get("accounts/{account}/transfers", .viewCustomers) { api, path in
      try api.listTransfers(path[0])
    },
    post("keys", .createKey) { api, _ in try api.createKey() },
    post("keys/revoke", .revokeKey) { api, _ in try api.revokeKey() },
    get("orders", .viewCustomers) { api, _ in try api.listOrders() },
    post("orders/cancel", .cancelOrders) { api, _ in try api.cancelOrders() },
  ]

  private static let money: [AdminRoute] = [
    get("deposits", .viewFunds) { api, _ in try api.listDeposits() },
    post("deposits", .bookFunds) { api, _ in try api.moveFunds(deposit: true) },
    get("withdrawals", .viewFunds) { api, _ in try api.listWithdrawals() },
    post("withdrawals", .bookFunds) { api, _ in try api.moveFunds(deposit: false) },
    post("transfers", .transfer) { api, _ in try api.transfer() },
    post("withdrawals/request", .requestWithdrawal) { api, _ in try api.requestWithdrawal() },
    post("withdrawals/approve", .approveWithdrawal) { api, _ in
      try api.moveWithdrawal(to: .approved)
    },
    post("withdrawals/reject", .rejectWithdrawal) { api, _ in try api.moveWithdrawal(to: .rejected)
    },
    post("withdrawals/cancel", .cancelWithdrawal) { api, _ in try api.moveWithdrawal(to: .cancelled)
    },
    post("withdrawals/sent", .settleWithdrawal) { api, _ in try api.moveWithdrawal(to: .sent) },
    post("withdrawals/confirm", .settleWithdrawal) { api, _ in
      try api.moveWithdrawal(to: .confirmed)
    },
    post("withdrawals/fail", .failWithdrawal) { api, _ in try api.moveWithdrawal(to: .failed) },
    post("withdrawals/claim", .runConnector) { api, _ in try api.claim() },
    post("withdrawals/release", .releaseWithdrawal) { api, _ in try api.release() },
    get("networks", .viewStatus) { api, _ in try api.listNetworks() },
    post("networks", .configureNetworks) { api, _ in try api.setNetwork() },
    get("allowances", .viewStatus) { api, _ in try api.listAllowances() },
    post("allowances", .configureNetworks) { api, _ in try api.setAllowances() },
    get("custody/withdrawals", .viewFunds) { api, _ in try api.listPayments() },
    get("custody/addresses", .viewFunds) { api, _ in try api.listStock() },
    post("custody/addresses", .addAddresses) { api, _ in try api.addAddresses() },
    post("custody/deposits", .runConnector) { api, _ in try api.reportDeposit() },
    get("custody/holdings", .viewFunds) { api, _ in try api.listHoldings() },
    post("custody/holdings", .runConnector) { api, _ in try api.reportHolding() },
    get("custody/reversals", .viewFunds) { api, _ in try api.listReversals() },
    post("custody/reversals/clear", .clearReversal) { api, _ in try api.clearReversal() },
    get("reports/fees", .viewCustomers) { api, _ in try api.listFees() },
  ]

  private static let people: [AdminRoute] = [
    AdminRoute(
      method: "POST", path: "login", access: .anonymous({ try LoginHandlers.login($0, $1, at: $2) })
    ),
    AdminRoute(
      method: "POST", path: "accept",
      access: .anonymous({ try LoginHandlers.accept($0, $1, at: $2) })),
    get("whoami", .viewStatus) { api, _ in try api.showCaller() },
    post("logout", .viewStatus) { api, _ in try api.logout() },
    get("people", .viewCustomers) { api, _ in try api.listPeople() },
    post("people", .inviteCustomer, .inviteWithLevel, .assignOwner, .manageOperators, .recoverAdmin)
    { api, _ in try api.invite() },
    get("people/{user}", .viewCustomers) { api, path in try api.showPerson(path[0]) },
    post("people/{user}/profile", .openProfile) { api, path in
      try api.openProfile(api.target(path[0]))
    },
    post("people/{user}/link", .sendLink, .sendAdminLink) { api, path in try api.sendLink(path[0])
    },
    post("people/{user}/password-link", .sendLink, .sendAdminLink) { api, path in
      try api.sendLink(path[0])
    },
    post("people/{user}/lock", .lockCustomer, .lockOperator, .lockLastApprover) { api, path in
      try api.change(path[0], .state(.locked))
    },
    post("people/{user}/unlock", .approveSignUp, .restoreAccess, .manageOperators) { api, path in
      try api.change(path[0], .state(.active))
    },
    post(
      "people/{user}/close", .closeCustomer, .cancelInvitation, .cancelOperatorInvitation,
      .manageOperators
    ) { api, path in try api.change(path[0], .state(.closed)) },
    post("people/{user}/end-factors", .restoreAccess, .manageOperators) { api, path in
      try api.change(path[0], .factorEnds(true))
    },
    post("people/{user}/keep-factors", .restoreAccess, .manageOperators) { api, path in
      try api.change(path[0], .factorEnds(false))
    },
    post("people/{user}/lift-hold", .restoreAccess) { api, path in
      try api.change(path[0], .heldUntil(0))
    },
    post("people/{user}/end-sessions", .endCustomerSessions, .lockOperator, .endOwnSessions) {
      api, path in try api.endSessions(path[0])
    },
    post("people/{user}/roles", .manageOperators) { api, path in try api.setRoles(path[0]) },
    post("people/{user}/level", .setLevel) { api, path in try api.setLevel(path[0]) },
    post("people/{user}/watch", .limitCustomer) { api, path in try api.setWatched(path[0]) },
    post("people/{user}/erase", .erase) { api, path in try api.erase(path[0]) },
    post("services", .createService) { api, _ in try api.createService() },
    get("policy", .viewStatus) { api, _ in try api.showPolicy() },
    post("policy", .setPolicy) { api, _ in try api.setPolicy() },
    get("proposals", .viewCustomers) { api, _ in try api.listProposals() },
    post("proposals/{n}/approve", .decide) { api, path in try api.decide(path[0], agrees: true) },
    post("proposals/{n}/refuse", .decide) { api, path in try api.decide(path[0], agrees: false) },
  ]

  private static func get(
    _ path: String, _ privileges: Privilege..., handler: @escaping Handler<Action>
  ) -> AdminRoute {
    AdminRoute(
      method: "GET", path: path, access: .privileged(privileges, { .exchange(try handler($0, $1)) })
    )
  }

  private static func post(
    _ path: String, _ privileges: Privilege..., handler: @escaping Handler<Action>
  ) -> AdminRoute {
    AdminRoute(
      method: "POST", path: path,
      access: .privileged(privileges, { .exchange(try handler($0, $1)) }))
  }

  /// Returns a route that controls the node or the cluster instead of the exchange.
  private static func control(
    _ method: String, _ path: String, _ privileges: Privilege...,
    handler: @escaping Handler<ControlRequest>
  ) -> AdminRoute {
    AdminRoute(
      method: method, path: path, access: .privileged(privileges, { .control(try handler($0, $1)) })
    )
  }
}
