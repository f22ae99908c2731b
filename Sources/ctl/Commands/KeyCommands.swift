// KeyCommands: API keys, and the secret of the cluster under which they are sealed.

import ArgumentParser
import Gateway
import Glibc
import Remote

struct KeyCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "key", abstract: "Create and revoke API keys, and change what seals them.",
    subcommands: [Create.self, Revoke.self, Reseal.self])

  struct Create: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Add a key to an account. The secret is shown this once.",
      discussion: """
        With --public-key its holder signs with a private key that never leaves them: 'openssl genpkey -algorithm \
        ed25519 -out key.pem' makes one, and 'openssl pkey -in key.pem -pubout' prints the public key.
        """)
    @Argument(help: "Name or id of the account.") var account: String
    @Option(help: "trade, withdraw, transfer; repeatable. Default: the account's own.")
    var permission: [Permission] = []
    @Flag(help: "A key that can only read.") var readOnly = false
    @Option(help: "File with an Ed25519 or RSA public key (PEM). Default: HMAC, with a secret.")
    var publicKey: String?
    @Option(help: "What people call the key.") var label: String?
    @Option(help: "Where it may be used from, such as 10.0.0.0/8; repeatable. Default: anywhere.")
    var address: [String] = []
    @Option(help: "Days until it ends.") var days: Int64?
    @Option(help: "Its last day, such as 2030-12-31, or when it ends: 2030-12-31T18:00 (UTC).")
    var until: String?
    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
      if readOnly, !permission.isEmpty {
        throw ValidationError("--read-only and --permission exclude each other")
      }
      if days != nil, until != nil {
        throw ValidationError("--days and --until exclude each other")
      }
    }

    func run() throws {
      // Read here: should the file hold a private key, it goes nowhere.
      let key = try publicKey.map { try Self.read($0) }
      let ranges = address.flatMap { $0.split(separator: ",") }
      try cluster.show(
        .post("keys", isIdempotent: false) { w in
          w.field("account", account)
          if readOnly || !permission.isEmpty { Permission.write(permission, to: &w) }
          if let key { w.field("publicKey", key.text) }
          if let label { w.field("label", label) }
          if !ranges.isEmpty {
            w.key("addresses")
            w.array { w in for range in ranges { w.string(String(range)) } }
          }
          if let days { w.field("days", days) }
          if let until { w.field("until", until) }
        })
    }

    private static func read(_ file: String) throws -> PublicKey {
      let text = try smallFile(file, what: "public key", bytesMax: PublicKey.textMax)
      do throws(PublicKey.Refusal) {
        return try PublicKey(text: text)
      } catch {
        throw CtlFailure("\(file) \(error.reason)")
      }
    }
  }

  struct Revoke: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "End a key for ever.")
    @Argument(help: "The API key.") var apiKey: String
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(.post("keys/revoke") { $0.field("apiKey", apiKey) })
    }
  }

  struct Reseal: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Move all API keys and logins to another cluster secret.",
      discussion: """
        First start each node with --next-secret-file. Afterwards that file takes the place of --cluster-secret-file, \
        node by node. Clients notice nothing, and it can be done again at any time.
        """)
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      let client = try cluster.client()
      var (key, person, moved) = (Int64(0), Int64(0), Int64(0))
      var lost: [String: [JSONValue]] = ["lostKeys": [], "lostPersons": []]
      while true {
        let part = try Self.send(
          client,
          .post("keys/reseal") {
            $0.field("key", key)
            $0.field("person", person)
          })
        moved += part["moved"]?.integer ?? 0
        for name in lost.keys { lost[name]? += part[name]?.elements ?? [] }
        key = part["key"]?.integer ?? key
        person = part["person"]?.integer ?? person
        guard part["done"] == .bool(true) else { continue }
        let answer = JSONValue.object([
          .init("secret", part["secret"] ?? .null), .init("moved", .number("\(moved)")),
          .init("lostKeys", .array(lost["lostKeys"] ?? [])),
          .init("lostPersons", .array(lost["lostPersons"] ?? [])),
        ])
        return cluster.printing.show(answer) { Self.text(answer) }
      }
    }

    /// Members report their secrets once a second, so the reports are missing or outdated just after a restart.
    private static func send(_ client: AdminClient, _ call: AdminClient.Call) throws -> JSONValue {
      let deadline = HTTPExchange.now() + 5
      while true {
        do throws(CtlFailure) {
          return try client.send(call)
        } catch {
          let awaitsReport = error.refusal == "notReported" || error.refusal == "secretMissing"
          guard awaitsReport, HTTPExchange.now() < deadline else { throw error }
          usleep(250_000)
        }
      }
    }

    private static func text(_ answer: JSONValue) -> String {
      func list(_ name: String) -> String {
        (answer[name]?.elements ?? []).map(\.cell).joined(separator: ", ")
      }
      var lines = ["\(answer.cell("moved")) values have moved to secret \(answer.cell("secret"))."]
      lines.append("The old secret can go: nothing is left that needs it.")
      if !list("lostKeys").isEmpty {
        lines.append("No secret opens the API keys with the numbers \(list("lostKeys")).")
      }
      if !list("lostPersons").isEmpty {
        lines.append("No secret opens the logins of the persons \(list("lostPersons")).")
      }
      return lines.joined(separator: "\n")
    }
  }
}
