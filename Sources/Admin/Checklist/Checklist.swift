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

  mutating func add(_ severity: Severity, _ topic: Topic, _ problem: String, _ remedy: String) {
    items.append(Item(severity: severity, topic: topic, problem: problem, remedy: remedy))
  }

  private static func name(_ nodes: [NodeID]) -> String? {
    let ids = nodes.sorted().map { String($0.value) }.joined(separator: ", ")
    return nodes.isEmpty ? nil : nodes.count == 1 ? "node \(ids)" : "nodes \(ids)"
  }

  private mutating func add(_ gap: NodeStatusReport.Gap, on nodes: String) {
    let tls =
      "Set `tls-certificate` and `tls-key`, or an https `public-url` behind a load balancer with TLS."
    let proxies = "List your load balancers, and nothing else, in `trusted-proxies`."
    switch gap {
    case .plainHTTP:
      add(
        .danger, .tls, "Other machines can reach \(nodes) without TLS, so logins are disabled.", tls
      )
    case .loopbackOnly:
      add(.warning, .tls, "Only local clients can reach \(nodes), without TLS.", tls)
    case .certificateExpired:
      add(
        .danger, .tls, "A certificate in the chain of \(nodes) has expired.",
        "Replace the files `tls-certificate` and `tls-key`.")
    case .certificateRefused:
      add(
        .danger, .tls, "The TLS files of \(nodes) hold a chain or key that clients cannot use.",
        "Follow the warning in `exctl health`.")
    case .certificateExpiring:
      add(
        .warning, .tls, "A certificate in the chain of \(nodes) expires within 14 days.",
        "Renew the files `tls-certificate` and `tls-key`.")
    case .weakSecret:
      add(
        .danger, .nodes, "The cluster secret of \(nodes) is missing or may be a comment.",
        "Follow the fault in `exctl health`.")
    case .noTrustedProxy:
      add(
        .warning, .proxies,
        "A proxy terminates TLS for \(nodes), so all customers may share its address.", proxies)
    case .untrustedProxy:
      add(
        .danger, .proxies,
        "An untrusted proxy sends requests to \(nodes); one customer can get all banned.", proxies)
    case .flawedProxy:
      add(
        .danger, .proxies, "A trusted proxy of \(nodes) does not forward its clients' addresses.",
        "Follow the fault in `exctl health`.")
    case .unstatedProxyProtocol:
      add(
        .danger, .proxies,
        "A proxy sends the PROXY protocol to a port of \(nodes) that does not expect it.",
        "Name that port in `proxy-protocol-ports`, and reload the nodes.")
    case .allProxiesTrusted:
      add(
        .danger, .proxies,
        "Any client of \(nodes) can claim any address, which defeats IP allowlists.", proxies)
    case .noMail:
      add(
        .danger, .mail,
        "No mail server is set on \(nodes), so customers are not warned of logins or withdrawals.",
        "Set `mail-url`, `mail-from` and `public-url`.")
    case .mailFailing:
      add(
        .danger, .mail, "The last email from \(nodes) could not be sent.",
        "Run `exctl mail test ADDRESS` against each such node.")
    case .mailDeferred:
      add(
        .warning, .mail, "The mail server has deferred emails that still wait on \(nodes).",
        "Read its replies in the log of each such node.")
    case .mailQuotaExhausted:
      add(
        .warning, .mail, "A share of `mail-quota` is used up, so some emails wait or are refused.",
        "See `castle_mail_quota_exhausted`. Raise `mail-quota` if your provider allows more.")
    case .noScreening:
      add(
        .danger, .networks,
        "A network is screened, but no screening endpoint is set on \(nodes), so its transfers are held.",
        "Set `screening-url`, or switch the network's `screening` off.")
    case .backupDamaged:
      add(
        .danger, .backups, "A file of the backup is lost or corrupt.",
        "Follow the warning in `exctl health`.")
    }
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
