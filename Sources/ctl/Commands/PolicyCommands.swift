// PolicyCommands: the policies for sign-up, two-person approval and data retention, and service
// logins.
//
// Not here: individual users (UserCommands).

import ArgumentParser
import Support

struct PolicyCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "people", abstract: "Configure login, sign-up and retention policies.",
    subcommands: [Require.self, Policy.self])

  struct Require: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "require", abstract: "Set whether operators must log in.",
      discussion: """
        When this is on, the admin token can still manage nodes and halt symbols. Everything \
        else requires an operator with the right role. An admin must have logged in before you \
        can turn it on.
        """)
    @Argument(help: "Whether operator logins are required.") var state: Switch
    @Option(
      help: """
        Two-person approval: the number of additional operators, 0 to 2, who must approve \
        changes to funds or permissions.
        """)
    var others: Int?
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(
        .post("policy") { w in
          w.field("requiresPeople", state == .on)
          if let others { w.field("others", others) }
        })
    }
  }

  struct Policy: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "policy", abstract: "Show or change the customer and retention policies.",
      discussion: """
        Omitted settings are unchanged.

          signup=off|approval|open  whether customers can sign up
          factor=optional|required  whether customers need a second factor
          depositLevel=0..3         the verification level that deposits need
          tradeLevel=0..3           the verification level that new orders need
          verificationUrl=URL       your verification page; empty for none
          newAddressHours=0..168    the delay before a new withdrawal address works
          keepDays=N                erase personal data N days after closing a user;
                                    0 keeps it until 'exctl person erase'
          auditDays=N               audit log retention, at least 30; 0 is unlimited
          movementsMax=N            the maximum total of deposits, withdrawals and
                                    transfers; each uses memory permanently
        """)
    @Argument(help: "KEY=VALUE settings, for example signup=approval.") var settings: [String] = []
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      guard !settings.isEmpty else { return try cluster.show(.get("policy")) }
      let changes = try settings.map(PolicySetting.init)
      try cluster.show(.post("policy") { w in for change in changes { change.write(to: &w) } })
    }
  }
}

struct ServiceCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "service", abstract: "Manage service logins for external systems.",
    subcommands: [Create.self])

  struct Create: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "create",
      abstract: "Create a service login and print its token. The token is shown only once.",
      discussion: """
        List services with 'exctl person list --operators', and revoke one with 'exctl \
        person close NAME'.
        """)
    @Argument(help: "The name of the service.") var name: String
    @Option(
      help:
        "The role: custody (a connector), identity (verification) or reporting (reads events and reports)."
    )
    var role: String
    @Option(
      help:
        """
        An address or range for the token's IP allowlist, such as 10.0.0.0/8. Can be \
        repeated. Default: any address.
        """
    )
    var address: [String] = []
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(ServiceCommand.create(name, role: role, addresses: address))
    }
  }

  static func create(_ name: String, role: String, addresses: [String]) -> AdminClient.Call {
    let ranges = addresses.flatMap { $0.split(separator: ",") }
    return .post("services", isIdempotent: false) { w in
      w.field("name", name)
      w.field("role", role)
      if !ranges.isEmpty {
        w.key("addresses")
        w.array { w in for range in ranges { w.string(String(range)) } }
      }
    }
  }
}
