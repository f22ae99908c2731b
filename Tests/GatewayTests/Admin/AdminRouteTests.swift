// AdminRouteTests: the admin route table denies by default, and the manual's permission table is generated from it.
//
// `PERMISSIONS_REWRITE=1` rewrites the tables in docs/reference/permissions.md.
// Not here: what the handlers do (AdminAPITests and its neighbours).

import Foundation
import Schema
import Testing

@testable import Admin
@testable import BinanceAPI
@testable import Gateway

@Suite struct AdminRouteTests {
  private static let manual = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
    .deletingLastPathComponent()
    .deletingLastPathComponent().deletingLastPathComponent().appending(
      path: "docs/reference/permissions.md")

  /// Returns the route's path with `argument` in each placeholder.
  private func path(_ route: AdminRoute, _ argument: String) -> String {
    route.path.split(separator: "/").map { $0.hasPrefix("{") ? argument : String($0) }
      .joined(separator: "/")
  }

  /// Returns the routes that one list item of the reference names, as `METHOD path` with `*` for each argument. A path
  /// without a method has that of the one before it, and `ACTION` stands for each word that the item quotes.
  private func routes(namedIn item: Substring) -> [String] {
    let quoted = item.matches(of: #/`([^`]+)`/#).map(\.output.1)
    var method: Substring = ""
    return quoted.flatMap { span -> [String] in
      let words = span.prefix { $0 != "?" }.split(separator: " ")
      if words.count == 2, ["GET", "POST"].contains(words[0]) { method = words[0] }
      guard let path = words.last else { return [] }
      return (path.contains("ACTION") ? quoted : [""]).map {
        "\(method) " + path.replacing("ACTION", with: $0).replacing(#/[A-Z]+/#, with: "*")
      }
    }
  }

  @Test func `the admin API reference names every route`() throws {
    let page = Self.manual.deletingLastPathComponent().appending(path: "admin-api.md")
    let items = try String(contentsOf: page, encoding: .utf8).split(separator: "\n* ")
    let named = Set(items.flatMap(routes))
    let missing = AdminRoute.all.map { "\($0.method) \(path($0, "*"))" }.filter {
      !named.contains($0)
    }
    #expect(missing == [])
  }

  @Test func `every route is reachable, and only login and accept need no privilege`() {
    #expect(AdminRoute.all.filter { $0.privileges == nil }.map(\.path) == ["login", "accept"])
    #expect(Set(AdminRoute.all.map { "\($0.method) \($0.path)" }).count == AdminRoute.all.count)
    for route in AdminRoute.all where route.privileges != nil {
      guard
        case .found(let found, _) = AdminRoute.privileged.match(route.method, path(route, "1")[...])
      else {
        Issue.record("\(route.path) is not found")
        continue
      }
      #expect(found.path == route.path && route.privileges?.isEmpty == false)
    }
  }

  @Test(arguments: ["a-b", "a.b", "a_b", "-", "Z9.-_z"])
  func `a name in a path works with every legal character, plain or escaped`(name: String) throws {
    let admin = try AdminFixture()
    #expect(admin.post("accounts", #"{"name":"\#(name)"}"#).status == 200)
    #expect(admin.post("people", #"{"name":"\#(name)","account":"\#(name)"}"#).status == 200)
    let escaped = name.utf8.map { "%" + String($0, radix: 16) }.joined()
    for route in AdminRoute.all where route.path.contains("{") {
      let spellings =
        route.path.contains("{symbol}")
        ? ["BTCUSDT", "BTC%55SDT"]
        : route.path.contains("{asset}") ? ["BTC", "%42TC"] : [name, escaped]
      guard ["{account}", "{user}", "{symbol}", "{asset}"].contains(where: route.path.contains)
      else { continue }
      // An erased user cannot be named a second time.
      for spelling in spellings.suffix(route.path.hasSuffix("/erase") ? 1 : 2) {
        let response = admin.send(route.method, path(route, spelling))
        #expect(response.status != 404, "\(route.path) with \(spelling): \(response.text)")
      }
    }
  }

  @Test(arguments: ["custody", "identity"])
  func `a service cannot find out who is a customer`(role: String) throws {
    let admin = try AdminFixture()
    #expect(admin.post("people", #"{"name":"ada@example.com","account":"new"}"#).status == 200)
    let token = try #require(
      field(admin.post("services", #"{"name":"service","role":"\#(role)"}"#), "token"))
    for route in AdminRoute.all where route.privileges != nil && route.path != "logout" {
      let isUser = route.path.hasPrefix("people")
      let responses = (isUser ? ["ada@example.com", "bob@example.com"] : ["alice", "bob"]).map {
        let body =
          isUser && route.path != "people" ? "{}" : #"{"name":"\#($0)","account":"\#($0)"}"#
        return admin.send(route.method, path(route, $0), body, as: token).status
      }
      #expect(responses[0] == responses[1], "\(route.method) \(route.path)")
    }
  }

  @Test func `an auditor changes nothing`() throws {
    let admin = try AdminFixture()
    let auditor = try admin.addOperator("ann", "auditor")
    let own = [
      "logout", "tickets", "tickets/end", "people/{user}/end-sessions", "reports/journal",
      "reports/orders",
    ]
    for route in AdminRoute.all where route.method == "POST" && route.privileges != nil {
      guard !own.contains(route.path), route.privileges != [.manageOwnPasskeys] else { continue }
      #expect(admin.post(path(route, "1"), as: auditor).status == 403, "\(route.path)")
    }
  }

  @Test func `the manual's permission tables match the code`() throws {
    try checkTable(
      [
        "| Permission | Allows you to | Roles | Needs code | Needs approval |",
        "|---|---|---|---|---|",
      ]
        + Privilege.allCases.compactMap(row))
    var table = ["| Route | Required permission |", "|---|---|"]
    for route in AdminRoute.all {
      for privilege in route.privileges ?? [] {
        table.append("| `\(route.method) \(route.path)` | `\(privilege)` |")
      }
    }
    try checkTable(table)
  }

  /// Compares `table` with the manual's table that has the same header, or rewrites that table.
  private func checkTable(_ table: [String]) throws {
    var lines = try String(contentsOf: Self.manual, encoding: .utf8).components(separatedBy: "\n")
    let start = try #require(lines.firstIndex(of: table[0]))
    let range = start..<(lines[start...].firstIndex { $0.isEmpty } ?? lines.count)
    if ProcessInfo.processInfo.environment["PERMISSIONS_REWRITE"] == "1" {
      lines.replaceSubrange(range, with: table)
      try lines.joined(separator: "\n").write(to: Self.manual, atomically: true, encoding: .utf8)
    } else {
      #expect(Array(lines[range]) == table, "run this test with PERMISSIONS_REWRITE=1")
    }
  }

  private func summary(_ privilege: Privilege) -> String {
    #expect(Self.summaries[privilege] != nil, "add a summary of \(privilege) for the manual")
    return Self.summaries[privilege] ?? ""
  }

  /// Returns the table row of a privilege, or `nil` if no admin route uses it.
  private func row(_ privilege: Privilege) -> String? {
    let routes = AdminRoute.all.filter { $0.privileges?.contains(privilege) == true }
    guard !routes.isEmpty else { return nil }
    let permit = privilege.permit
    var who = Roles.names.filter { permit.roles.contains($0.0) }.map(\.1)
    if permit.roles.isSuperset(of: .staff) {
      who.replaceSubrange(..<Roles.staff.rawValue.nonzeroBitCount, with: ["every operator"])
    }
    if permit.token { who.append("token") }
    let isShared = permit.approvalFrom != nil
    let cells = [
      "`\(privilege)`", summary(privilege), who.joined(separator: ", "),
      permit.operatorsProve ? "yes" : isShared ? "with approval" : "", isShared ? "yes" : "",
    ]
    return "| \(cells.joined(separator: " | ")) |"
  }

  private static let summaries: [Privilege: String] = [
    .viewStatus: "View the status, markets and settings, and log out of your own session",
    .viewCustomers: "View users (customers' names masked), accounts, orders and proposals",
    .viewFunds: "View deposits, withdrawals and wallet balances",
    .viewAudit: "Read the audit log",
    .viewEvents: "Read [events](../operating/events.md)",
    .viewReports: "Read reports, statements and wallet balances",
    .viewJournal: "Read the [accounting journal](../operating/accounting.md#the-journal)",
    .checkIdentity: "Read a customer's state, approve a pending sign-up or lock a customer",
    .openProfile: "View a customer's profile (audited; at most 200 views a day)",
    .endOwnSessions: "End your own sessions",
    .manageOwnPasskeys: "Add or remove your own passkeys, with your password and a second factor",
    .inviteCustomer: "Invite a customer to a new account at verification level 0",
    .inviteWithLevel: "Invite a customer to a new account at a higher verification level",
    .assignOwner: "Invite a customer to an existing account",
    .sendLink: "Issue a customer's password link or invitation",
    .sendAdminLink:
      "Issue an operator's password link or invitation, or an invitation to an existing account",
    .approveSignUp: "Approve a sign-up",
    .lockCustomer: "Lock a customer",
    .endCustomerSessions: "End a customer's sessions",
    .restoreAccess:
      "Unlock a customer; lift a withdrawal hold; remove or keep a lost second factor",
    .cancelInvitation: "Cancel a customer's invitation",
    .closeCustomer: "Close a customer",
    .erase: "Erase a user",
    .setLevel: "Set a verification level",
    .limitCustomer: "Put a customer on the watch list; set order limits and trade groups",
    .cancelOrders: "Cancel orders",
    .createAccount: "Create an empty account with its first API key",
    .createSubAccount: "Create a sub-account with its first API key",
    .createKey: "Create an API key",
    .revokeKey: "Revoke an API key",
    .setAccountDiscount: "Enable or disable an account's fee discount",
    .bookFunds: "Book a deposit or withdrawal manually",
    .transfer: "Transfer between accounts",
    .requestWithdrawal: "Request a withdrawal for an account",
    .approveWithdrawal: "Approve a withdrawal",
    .rejectWithdrawal: "Reject a withdrawal",
    .cancelWithdrawal: "Cancel a withdrawal",
    .settleWithdrawal: "Mark a withdrawal as sent or confirmed",
    .failWithdrawal: "Mark a withdrawal as failed",
    .releaseWithdrawal: "Release a withdrawal that a connector has claimed",
    .configureNetworks: "Set networks and daily withdrawal limits; bind connectors to networks",
    .addAddresses: "Add deposit addresses",
    .runConnector: "Claim withdrawals; report deposits and wallet balances",
    .retireAddresses: "Retire unused deposit addresses",
    .manageWallets: "Get the fee account's deposit address; remove a wallet's report",
    .holdDeposit: "Hold a pending deposit",
    .releaseDeposit: "Release, merge or discard a held deposit",
    .returnDeposit: "Pay a held deposit back",
    .dismissFinding: "Dismiss a connector's finding",
    .confirmRestore: "End the hold on a network's funds after a restore",
    .prepareBankWork: "Preview a bank statement; see the senders of unassigned items",
    .exportPayouts: "Export a batch of payouts; download its file",
    .reportUnassigned: "List a transfer without an owner",
    .exportCustomers: "Export the customer list",
    .exportOrders: "Export a market's orders",
    .bookNetworkFee: "Book a network fee",
    .clearReversal: "Clear a reversed deposit",
    .manageOperators:
      "Invite, unlock or close an operator or service; set roles; remove a second factor",
    .createService: "Create a service",
    .lockOperator: "Lock an operator or service, or end its sessions",
    .lockLastApprover: "Lock an operator even if too few approvers would remain",
    .cancelOperatorInvitation: "Cancel an operator's invitation",
    .recoverAdmin: "Invite an admin when no admin is active or too few approvers remain",
    .setPolicy: "Change the policy",
    .decide: "Approve or reject a proposal",
    .haltMarkets: "Halt or resume a symbol; enable or disable features",
    .configureMarkets: "Configure assets, symbols, filters, limits and the discount",
    .setCommission: "Set commissions",
    .setNotice: "Publish a notice",
    .operateCluster: "Operate the cluster",
  ]
}
