// UserCommands: invites, inspects and manages customers and operators, and assigns their roles.
// Also erases a user's personal data (GDPR erasure, the right to be forgotten).
//
// Not here: logging in (LoginCommands), the policies for all users (PolicyCommands).

import ArgumentParser
import Support

struct UserCommandGroup: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "person", abstract: "Manage users: customers and operators.",
    subcommands: [
      Invite.self, List.self, Show.self, Lock.self, Unlock.self, Recover.self, Close.self,
      PasswordLink.self,
      EndFactors.self, KeepFactors.self, EndSessions.self, LiftHold.self, SetRoles.self,
      Level.self, Watch.self, Erase.self,
    ])

  struct Invite: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "invite",
      abstract: "Invite an operator (--role) or a customer (--account), and print the link.")
    @Argument(help: "The login name: a short name or an email address.") var name: String
    @Option(help: "Comma-separated operator roles: support, risk, treasury, admin, auditor.")
    var role: [String] = []
    @Option(
      help: """
        The customer's account: 'new', or an existing account without an owner (requires the \
        admin role).
        """) var account: String?
    @Option(help: "The customer's verification level, 0 to 3.") var level: Int?
    @Flag(help: "Email the link to the customer instead of printing it.") var mail = false
    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
      guard role.isEmpty != (account == nil) else {
        throw ValidationError("specify either --role for an operator or --account for a customer")
      }
    }

    func run() throws {
      try cluster.show(
        .post("people", isIdempotent: false) { w in
          w.field("name", name)
          if !role.isEmpty { UserCommandGroup.write(role, to: &w) }
          if let account { w.field("account", account) }
          if let level { w.field("level", level) }
          if mail { w.field("mail", true) }
        }, table: UserCommandGroup.link)
    }
  }

  struct PasswordLink: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "password-link",
      abstract: "Print a password reset link, or renew a pending invitation.",
      discussion: """
        For a customer without a second factor, a printed link becomes valid after one day, \
        and the customer is notified immediately. An emailed link is valid immediately. The \
        new link revokes the user's earlier ones.
        """)
    @Flag(help: "Email the link to the customer instead of printing it.") var mail = false
    @OptionGroup var user: Selector
    func run() throws {
      try user.cluster.show(
        .post(try user.path("link")) { if mail { $0.field("mail", true) } },
        table: UserCommandGroup.link)
    }
  }

  /// Formats a link with instructions for its recipient.
  static func link(_ response: JSONValue) -> String {
    let (link, name) = (response.cell("link"), response.cell("name"))
    if response["link"] == .null {
      return "A link was emailed to \(name). It is valid until \(response.time("ends"))."
    }
    let step = link.contains("#") ? "open it in a browser:\n  " : "run:\n  exctl accept "
    let validity =
      "The link is valid from \(response.time("starts")) until \(response.time("ends"))."
    return "\(validity) Ask \(name) to \(step)\(link)"
  }

  /// Returns the lines that list the credentials that a closed operator created; none for any other response.
  static func created(_ response: JSONValue) -> [String] {
    guard let created = response["created"] else { return [] }
    guard created != .null else {
      return ["The operator's service tokens and API keys could not be listed. Repeat the command."]
    }
    var table = Table("CREDENTIAL", "NAME", "RIGHTS", "REVOKE WITH")
    let (services, keys) = (created["services"]?.elements ?? [], created["keys"]?.elements ?? [])
    for item in services {
      table.add(
        "service token", item.cell("name"), item.cell("roles"),
        "exctl person close \(item.cell("person"))")
    }
    for item in keys {
      table.add(
        "API key", item.cell("account"), item.cell("permissions"),
        "exctl key revoke \(item.cell("apiKey"))")
    }
    return services.isEmpty && keys.isEmpty
      ? ["The audit log shows no working service token or API key that the operator created."]
      : ["The operator created these credentials, which still work. Replace them:", table.text]
  }

  static func write(_ roles: [String], to w: inout JSONWriter) {
    w.key("roles")
    w.array { w in
      for role in roles.flatMap({ $0.split(separator: ",") }) { w.string(String(role)) }
    }
  }

  // MARK: Queries

  struct List: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "list", abstract: "List users. Customers' names are masked.")
    @Flag(help: "List only operators and services.") var operators = false
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      let client = try cluster.client()
      var users: [JSONValue] = []
      var next: String? = "0"
      while let after = next {
        let page = try client.send(.get("people?after=\(after)\(operators ? "&roles=yes" : "")"))
        users += page["people"]?.elements ?? []
        next = page["next"]?.integer.map { String($0) }
      }
      cluster.printing.show(.object([.init("people", .array(users))])) {
        var table = Table("USER", "NAME", "STATE", "ROLES", "ACCOUNT", "LEVEL", "2FA")
        for user in users {
          table.add(
            user.cell("person"), user.cell("name"), user.cell("state"), user.cell("roles"),
            user.cell("account"), user.cell("level"), user.cell("factor"))
        }
        return table.text
      }
    }
  }

  struct Show: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "show", abstract: "Show a user and their sessions.",
      discussion: "Viewing the profile is recorded in the audit log.")
    @Flag(help: "Include the unmasked name and the login addresses.") var profile = false
    @OptionGroup var user: Selector

    func run() throws {
      guard profile else { return try user.cluster.show(.get(try user.path())) }
      try user.cluster.show(.post(try user.path("profile")) { _ in })
    }
  }

  // MARK: Changes

  /// The argument that selects a user.
  struct Selector: ParsableArguments {
    @Argument(help: ArgumentHelp("The user's login name or number.", valueName: "person")) var user:
      String
    @OptionGroup var cluster: ClusterOptions

    func path(_ action: String? = nil) throws -> String {
      guard !user.isEmpty, user != ".", user != ".." else {
        throw ValidationError("'\(user)' is not a valid login name")
      }
      return "people/\(percentEncoded(component: user.utf8))" + (action.map { "/" + $0 } ?? "")
    }

  }

  /// The user to change, and the reason for the audit log.
  struct Change: ParsableArguments {
    @OptionGroup var user: Selector
    @Option(help: "The reason, for the audit log.") var note: String?

    func send(
      _ action: String, _ write: (inout JSONWriter) -> Void = { _ in },
      table: ((JSONValue) -> String)? = nil
    ) throws {
      try user.cluster.show(
        .post(try user.path(action)) { w in
          write(&w)
          if let note { w.field("note", note) }
        }, table: table)
    }
  }

  struct Lock: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "lock", abstract: "Block a user's logins and new orders.",
      discussion: "Open orders remain. Cancel them with 'exctl order cancel'.")
    @OptionGroup var change: Change
    func run() throws { try change.send("lock") }
  }

  struct Unlock: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "unlock", abstract: "Unlock a user, or approve a sign-up.")
    @OptionGroup var change: Change
    func run() throws { try change.send("unlock") }
  }

  struct Recover: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "recover", abstract: "Return a locked account to its owner after a takeover.",
      discussion: """
        The account is unlocked under the given address. Its password, second factors, API keys and saved \
        withdrawal addresses are removed, and withdrawals are held for three days. Both addresses get a notice.
        """)
    @OptionGroup var change: Change
    @Argument(help: "The owner's email address.") var address: String
    func run() throws { try change.send("recover") { $0.field("name", address) } }
  }

  struct Close: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "close", abstract: "End a user's access permanently.",
      discussion: """
        Closing an operator revokes the unused links that they issued, and lists the service \
        tokens and API keys that they created.
        """)
    @OptionGroup var change: Change
    func run() throws { try change.send("close", table: Self.text) }

    private static func text(_ response: JSONValue) -> String {
      (["person  \(response.cell("person"))"] + created(response)).joined(separator: "\n")
    }
  }

  struct Erase: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "erase",
      abstract: "Erase a closed user's personal data. Orders and funds movements are kept.",
      discussion: """
        The account must be empty, and the retention period (keepDays in 'exctl people \
        policy') must have passed.
        """)
    @OptionGroup var user: Selector
    func run() throws { try user.cluster.show(.post(try user.path("erase")) { _ in }) }
  }

  struct EndFactors: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "end-factors",
      abstract: "Schedule the removal of a lost second factor, one day from now.",
      discussion: """
        The removal is cancelled by a login with that factor, or by 'exctl person \
        keep-factors'.
        """)
    @OptionGroup var change: Change
    func run() throws { try change.send("end-factors") }
  }

  struct KeepFactors: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "keep-factors", abstract: "Cancel a pending removal of a second factor.")
    @OptionGroup var change: Change
    func run() throws { try change.send("keep-factors") }
  }

  struct EndSessions: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "end-sessions", abstract: "End all sessions of a user.")
    @OptionGroup var user: Selector
    func run() throws { try user.cluster.show(.post(try user.path("end-sessions")) { _ in }) }
  }

  struct LiftHold: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "lift-hold",
      abstract: "Lift the withdrawal hold that follows a change of login details.")
    @OptionGroup var change: Change
    func run() throws { try change.send("lift-hold") }
  }

  struct SetRoles: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "roles", abstract: "Replace an operator's roles.")
    @OptionGroup var change: Change
    @Argument(help: "The new roles: support, risk, treasury, admin, auditor.") var roles: [String]
    func run() throws { try change.send("roles") { UserCommandGroup.write(roles, to: &$0) } }
  }

  struct Level: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "level", abstract: "Set a customer's verification level.")
    @OptionGroup var change: Change
    @Argument(help: "The verification level, 0 to 3.") var level: Int
    @Option(help: "The last valid day, such as 2030-12-31. Afterwards the level drops by one.")
    var until: String?

    func run() throws {
      try change.send("level") {
        $0.field("level", level)
        if let until { $0.field("until", until) }
      }
    }
  }

  struct Watch: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "watch", abstract: "Require manual approval for every withdrawal of a customer.")
    @OptionGroup var change: Change
    @Argument(help: "Whether the customer is watched.") var state: Switch = .on
    func run() throws { try change.send("watch") { $0.field("watched", state == .on) } }
  }
}
