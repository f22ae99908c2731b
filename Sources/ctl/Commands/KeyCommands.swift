// KeyCommands: creates and revokes API keys, with their permissions and IP allowlists, and
// re-encrypts them for a rotation of the cluster secret (encryption key rotation).

import ArgumentParser
import Gateway
import Glibc
import Remote
import Support

struct KeyCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "key", abstract: "Create, revoke and re-encrypt API keys.",
    subcommands: [Create.self, Revoke.self, Reseal.self])

  struct Create: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "create",
      abstract: "Create an API key for an account. The secret is shown only once.",
      discussion: """
        With --public-key, the client signs with a private key that the exchange never sees. \
        Generate one with 'openssl genpkey -algorithm ed25519 -out key.pem', and print its \
        public key with 'openssl pkey -in key.pem -pubout'.

        The label, addresses and expiry cannot be changed later; create a new key instead.
        """)
    @Argument(help: "The account name or id.") var account: String
    @Option(help: "A permission to grant. Can be repeated. Default: the account's permissions.")
    var permission: [Permission] = []
    @Flag(help: "Create a read-only key.") var readOnly = false
    @Option(help: "A PEM file with an Ed25519 or RSA public key. Default: generate an HMAC secret.")
    var publicKey: String?
    @Option(help: "A descriptive name for the key.") var label: String?
    @Option(
      help: """
        An address or range for the key's IP allowlist, such as 10.0.0.0/8. Can be repeated. \
        Default: any address.
        """)
    var address: [String] = []
    @Option(help: "The number of days until the key expires.") var days: Int64?
    @Option(help: "The last valid day (2030-12-31) or the expiry time (2030-12-31T18:00), in UTC.")
    var until: String?
    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
      if readOnly, !permission.isEmpty {
        throw ValidationError("--read-only cannot be combined with --permission")
      }
      if days != nil, until != nil {
        throw ValidationError("--days cannot be combined with --until")
      }
    }

    func run() throws {
      // Parse the file locally, so that a private key passed by mistake is never sent.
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
      let text = try smallText(file, what: "PEM file", bytesMax: PublicKey.textMax).bytes
      do throws(PublicKey.ParseError) {
        return try PublicKey(text: text)
      } catch {
        throw CtlFailure("\(file) \(error.reason)")
      }
    }
  }

  struct Revoke: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "revoke", abstract: "Revoke an API key permanently.")
    @Argument(help: "The API key.") var apiKey: String
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(.post("keys/revoke") { $0.field("apiKey", apiKey) })
    }
  }

  struct Reseal: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "reseal",
      abstract: "Re-encrypt all API keys and logins with a new cluster secret.",
      discussion: """
        First start every node with --next-secret-file. Afterwards, make that file the \
        --cluster-secret-file, one node at a time. Clients are not affected, and the command \
        is safe to repeat.
        """)
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      let client = try cluster.client()
      var (key, user, moved) = (Int64(0), Int64(0), Int64(0))
      var lost: [String: [JSONValue]] = ["lostKeys": [], "lostPersons": []]
      while true {
        let part = try Self.send(
          client,
          .post("keys/reseal") {
            $0.field("key", key)
            $0.field("person", user)
          })
        moved &+= part["moved"]?.integer ?? 0
        for name in lost.keys { lost[name]? += part[name]?.elements ?? [] }
        key = part["key"]?.integer ?? key
        user = part["person"]?.integer ?? user
        guard part["done"] == .bool(true) else { continue }
        let response = JSONValue.object([
          .init("secret", part["secret"] ?? .null), .init("moved", .number("\(moved)")),
          .init("lostKeys", .array(lost["lostKeys"] ?? [])),
          .init("lostPersons", .array(lost["lostPersons"] ?? [])),
        ])
        return cluster.printing.show(response) { Self.text(response) }
      }
    }

    /// Sends the re-encryption request, with retries. Members report which secrets they hold once a second, so the
    /// reports are missing or outdated just after a restart.
    private static func send(_ client: AdminClient, _ call: AdminClient.Call) throws -> JSONValue {
      let deadline = HTTPClientRequest.now() + 5
      while true {
        do throws(CtlFailure) {
          return try client.send(call)
        } catch {
          let awaitsReport = error.errorCode == "notReported" || error.errorCode == "secretMissing"
          guard awaitsReport, HTTPClientRequest.now() < deadline else { throw error }
          usleep(250_000)
        }
      }
    }

    private static func text(_ response: JSONValue) -> String {
      func list(_ name: String) -> String {
        (response[name]?.elements ?? []).map(\.cell).joined(separator: ", ")
      }
      var lines = [
        "Re-encrypted \(response.cell("moved")) values with secret \(response.cell("secret"))."
      ]
      // A node without --next-secret-file re-encrypts with the current secret, so "the old secret
      // can be deleted" could be wrong.
      lines.append(
        response["moved"]?.integer == 0
          ? "Nothing changed. If you are rotating the secret, check that this is the new one and "
            + "that every node has --next-secret-file before you remove the old one."
          : "Keep this secret. Only the earlier backups still need the old one.")
      if !list("lostKeys").isEmpty {
        lines.append("Neither secret decrypts the API keys numbered \(list("lostKeys")).")
      }
      if !list("lostPersons").isEmpty {
        lines.append(
          "Neither secret decrypts the logins of the users numbered \(list("lostPersons")).")
      }
      return lines.joined(separator: "\n")
    }
  }
}
