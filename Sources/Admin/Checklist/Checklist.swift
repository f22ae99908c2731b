// Checklist: finds unfinished go-live tasks by checking the replicated state and each node's status report.
//
// Invariant: a node that could not be checked counts as a danger.
// Not here: networks, allowances and connectors (Checklist+Funds), quotes (Checklist+Markets),
// reserves and the rest of a new customer's way (Checklist+Trial), the cluster's health (exctl health).

import Market
import Raft
import Replica
import Schema
import Support

/// The open items of the go-live checklist.
struct Checklist {
  enum Topic: String, CaseIterable {
    case nodes, tls, proxies, mail, backups, restore, logins, customers, networks, allowances,
      connectors, markets, quotes, reserves, recovery
  }

  enum Severity: String {
    /// Customers could lose funds or access.
    case danger
    case warning
  }

  struct Item {
    let severity: Severity
    let topic: Topic
    let problem: String
    let remedy: String
  }

  static let minute: Int64 = 60_000_000
  private static let restoreTestDays: Int64 = 90

  private(set) var items: [Item] = []
  /// The topics that depend on the settings of a node that could not be checked.
  private var unchecked: [Topic] = []
  let time: Int64

  init(_ status: NodeStatus, _ model: ReadModel, mailFailure: String?, at time: Int64) throws {
    self.time = time
    let reports = status.statusReport.filter {
      status.time - $0.value.time < NodeStatus.reportAgeMax
    }
    .mapValues(\.statusReport)
    if let nodes = Self.name(
      status.replica.members.map(\.member.id).filter { reports[$0] == nil })
    {
      add(
        .danger, .nodes, "The settings of \(nodes) could not be checked.",
        "Start each node. See `exctl status`.")
      unchecked = [.tls, .proxies, .mail]
    }
    if status.replica.members.count(where: { $0.standing == .voter }) < 3 {
      add(
        .danger, .nodes,
        "The cluster has fewer than three voters, so one failure stops it or loses orders.",
        "Run `exctl member add`.")
    }
    let screens = model.catalog.networks.contains(where: \.isScreened)
    for gap in NodeStatusReport.Gap.allCases where gap != .noScreening || screens {
      if let nodes = Self.name(reports.keys.filter { reports[$0]?.gaps.contains(gap) == true }) {
        add(gap, on: nodes)
      }
    }
    if model.catalog.behaviour < Behaviour.adminTLS,
      let nodes = Self.name(
        reports.filter { $0.value.release.wait(for: .plainClient) > 0 }.map(\.key))
    {
      add(
        .warning, .tls,
        "Within the last day, a client has used the admin API of \(nodes) without TLS.",
        "Give it an https URL, and replace its token. The node's log has its address.")
    }
    if let mailFailure {
      add(
        .danger, .mail, "The mail server cannot be used: \(mailFailure).",
        "Check the server, `mail-url` and its login.")
    }
    try checkBackups(restorable: reports.values.map(\.restorableTime).max() ?? 0, model)
    for item in model.catalog.restoreItems { add(.danger, .recovery, item.problem, item.remedy) }
    check(model.catalog.directory.policy)
    try checkFunds(model)
    checkQuotes(model)
    try checkTrial(model)
  }

  var doneTopics: [Topic] {
    Topic.allCases.filter { topic in
      !unchecked.contains(topic) && !items.contains { $0.topic == topic }
    }
  }

  mutating func add(_ severity: Severity, _ topic: Topic, _ problem: String, _ remedy: String) {
    items.append(Item(severity: severity, topic: topic, problem: problem, remedy: remedy))
  }

  private static func name(_ nodes: [NodeID]) -> String? {
    let ids = nodes.sorted().map { String($0.value) }.joined(separator: ", ")
    return nodes.isEmpty ? nil : nodes.count == 1 ? "node \(ids)" : "nodes \(ids)"
  }

  private mutating func checkBackups(restorable: Int64, _ model: ReadModel) throws {
    if time - restorable > 10 * Self.minute {
      let problem =
        restorable == 0
        ? "No backup has been taken."
        : "The backup lacks everything since \(CivilTime.text(restorable)) UTC."
      add(.danger, .backups, problem, "Keep `exctl backup run --to DESTINATION` running.")
    }
    let remedy = "Run `exctl snapshot verify DESTINATION --record`."
    guard let test = try model.records(of: .restoreTests, before: nil, limit: 1).first else {
      return add(.danger, .restore, "The audit log has no test of a restore.", remedy)
    }
    if time - test.stamp > Self.restoreTestDays * User.day {
      add(
        .warning, .restore,
        "The last test of a restore is more than \(Self.restoreTestDays) days old.", remedy)
    }
  }

  private mutating func check(_ policy: UserPolicy) {
    let remedy = "Invite operators, let them log in, and run `exctl people require on --others 1`."
    if !policy.requiresUsers {
      add(
        .danger, .logins, "The admin token can move customers' funds without a personal login.",
        remedy)
    } else if policy.approvalsRequired == 0 {
      add(.warning, .logins, "One operator can credit or redirect funds without approval.", remedy)
    }
    if policy.signUp == .off {
      add(
        .warning, .customers, "Sign-up is off, so each customer needs an invitation.",
        "Run `exctl people policy signup=open`.")
    }
    if policy.newAddressHours == 0 {
      add(
        .warning, .customers,
        "A thief with a customer's login can withdraw to a new address at once.",
        "Run `exctl people policy newAddressHours=24`.")
    }
    let checks = policy.identityChecks
    if max(checks.depositLevel, checks.tradeLevel) == 1 {
      add(
        .warning, .customers,
        "The required verification level, 1, needs only a confirmed email address.",
        "For identity checks, run `exctl people policy depositLevel=2 tradeLevel=2`.")
    } else if checks != .off, checks.page.isEmpty {
      add(
        .warning, .customers,
        "Customers need a verification level, but get no link to a verification page.",
        "Run `exctl people policy verificationUrl=URL`.")
    }
  }
}
