// ResealTests: cluster secret rotation through the admin API, with the real engine.

import Schema
import Support
import Testing

@testable import Admin
@testable import Gateway

@Suite struct ResealTests {
  private let genesis: [UInt8] = [1, 2, 3]

  /// Simulates a node restart with the `old` secret and, if given, the `new` one.
  private func start(_ admin: AdminFixture, _ old: [[UInt8]], _ new: [[UInt8]] = []) {
    let directory = admin.venue.model.catalog.directory
    admin.start(with: ClusterSecrets(old, next: new, genesisHash: genesis) { directory.secret })
  }

  /// Re-encrypts all secrets. Returns the count and the ids of the keys that cannot be decrypted.
  private func reseal(_ admin: AdminFixture) throws -> (moved: Int, lost: [JSONValue]) {
    var (moved, lost, place) = (0, [JSONValue](), "{}")
    while true {
      let part = admin.post("keys/reseal", place)
      #expect(part.status == 200, "\(part.text)")
      moved += Int(field(part, "moved") ?? "") ?? 0
      lost += part.json["lostKeys"]?.elements ?? []
      if field(part, "done") != "false" { return (moved, lost) }
      place = #"{"key":\#(field(part, "key") ?? ""),"person":\#(field(part, "person") ?? "")}"#
    }
  }

  @Test func `re-encrypts everything, so that the old secret can be removed`() throws {
    let (old, new) = (LoginSecretsTests.old, LoginSecretsTests.new)
    let admin = try AdminFixture()
    _ = try admin.addOperator("ann", "admin")
    let key = try #require(field(admin.post("keys", #"{"account":"alice"}"#), "apiKey"))
    let secrets = admin.venue.model.catalog.directory
    start(admin, old, new)
    let link = try #require(
      field(admin.post("people", #"{"name":"ben","roles":["risk"]}"#), "link"))
    _ = try admin.login("ann")
    // The venue's initial keys were not encrypted with any secret that the node knows.
    let (moved, lost) = try reseal(admin)
    #expect(moved == 3 && lost == [.number("1"), .number("2")])
    #expect(try reseal(admin).moved == 0)
    try admin.accept("ben", link)
    for known in [new, old] {
      start(admin, known)
      let isNew = known == new
      let sealed = try #require(secrets.key(named: key)).sealedSecret
      #expect((SecretBox(admin.secrets, for: "api secrets").open(sealed) != nil) == isNew)
      for name in ["ann", "ben"] {
        let response = admin.post("login", try admin.entry(name), as: nil)
        #expect((response.status == 200) == isNew, "\(response.text)")
      }
    }
  }

  @Test func `requests in flight during re-encryption are rejected or re-encrypted`() throws {
    let (old, new) = (LoginSecretsTests.old, LoginSecretsTests.new)
    let admin = try AdminFixture()
    _ = try admin.addOperator("ann", "admin")
    start(admin, old, new)
    let directory = admin.venue.model.catalog.directory
    let ann = try #require(directory.users(after: nil, limit: 1).first)
    let secrets = try #require(try admin.venue.model.secrets(of: ann.id))
    // This node does not yet know that the new secret is in use.
    let late = Vault(ClusterSecrets(old, next: new, genesisHash: genesis))
    let name = try #require(LoginName("ben"))
    let (ben, _) = AddUser.generate(name, .none, .invited, .risk, level: 0, late)
    let key = CreateKey(
      account: try #require(directory.account(named: "alice")).id, permissions: .trade,
      apiKey: "late", sealedSecret: SecretBox(late.secrets, for: "api secrets").seal([1, 2, 3]))
    _ = try reseal(admin)
    #expect(admin.venue.apply(.users(.addUser(ben))) == .rejected(.secretOutdated))
    #expect(admin.venue.apply(.createKey(key)) == .rejected(.secretOutdated))
    #expect(try reseal(admin).moved == 0)
    // Values read before re-encryption are submitted encrypted with the new secret.
    let set = SetCredentials(
      user: ann.id, version: ann.version, change: .codes(secrets), admin.vault)
    guard case .codes(let sent) = set.change else { return }
    let alone = Vault(ClusterSecrets(new, genesisHash: genesis))
    #expect(set.secret == directory.secret && alone.personalData.open(sent.factor) != nil)
    #expect(PersonalDataCipher(sent, alone) != nil && PersonalDataCipher(secrets, alone) == nil)
  }
}
