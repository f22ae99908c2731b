// NodeSettingsTests: defaults, validation and error messages of the settings, and secret files.

import Raft
import Remote
import Support
import TestSupport
import Testing

@testable import exnode

@Suite struct NodeSettingsTests {
  private static let mail = "mail-from = a@sender.example\npublic-url = https://castle.example\n"
  private let folder = TemporaryDirectory("settings")

  @Test func `the default is a single node on loopback without TLS or email`() throws {
    let settings = try parseSettings("")
    #expect(settings.isOnLoopback && settings.mayBootstrap)
    #expect(settings.peers.map(\.id) == [NodeID(1)])
    #expect(settings.clientListen.description == "127.0.0.1:8081")
    #expect(settings.tls == nil)
    #expect(settings.mail == nil)
    #expect(!settings.reloadsOnSIGHUP)
  }

  @Test func `peers are sorted, and the node's entry is its advertised address`() throws {
    let settings = try parseSettings("id = 2\npeers = 3=[::1]:3,1=127.0.0.1:1,2=localhost:2")
    #expect(settings.others.map(\.id) == [NodeID(1), NodeID(3)])
    #expect(settings.ownPeerAddress.description == "localhost:2")
  }

  @Test(arguments: [
    ("id = 0", "'0' is not a node id (a positive integer)"),
    ("id = one", "'one' is not a node id (a positive integer)"),
    ("admin-token-file =", "the path is empty"),
    ("admin-listen = 7081", "'7081' is not host:port"),
    ("priority = 256", "'256' is not a number from 0 to 255"),
    ("priority = -1", "'-1' is not a number from 0 to 255"),
    ("slow-ms = 1.5", "'1.5' is not a number from 0 to 60000"),
    ("slow-ms = 99999999999999999999", "is not a number from 0 to 60000"),
    ("connections-per-address = 0", "'0' is not a number from 1 to 1000000"),
    ("peers = 1=127.0.0.1:1,", "'' is not id=host:port"),
    ("peers = 1=127.0.0.1:0", "'1=127.0.0.1:0' is not id=host:port"),
    ("peers = 1=127.0.0.1:1,1=127.0.0.1:2", "node id 1 is given twice"),
    ("peers = 1=127.0.0.1:1,2=127.0.0.1:1", "address 127.0.0.1:1 is given twice"),
    ("peers = 1=127.0.0.1:1\nid = 2", "node 2 (--id) is not among the peers"),
    ("cluster-state = old", "'old' is not a cluster state (new, existing, reader)"),
    ("id = 1\ncluster-state = reader", "a read replica generates its own id"),
    ("log-level = loud", "'loud' is not a log level"),
    ("log-format = xml", "log-format: 'xml' is not valid; use one of text, json"),
    ("web = maybe", "web: 'maybe' is not valid; use one of on, off"),
    ("node-urls = https://a.example,b.example", "'b.example' is not a URL"),
    ("public-url = https://castle.example/trade", "without a path"),
    ("trusted-proxies = 10.0.0.0/33", "'10.0.0.0/33' is not a list of addresses or ranges"),
    ("history-archive = https://bucket", "'https://bucket' is not s3://BUCKET/FOLDER"),
    ("history-archive-mib = 5", "needs --history-archive"),
    ("mail-from = a@b.example", "needs --mail-url"),
    ("mail-url = smtp://localhost:25", "needs --mail-from"),
    ("mail-url = smtp://localhost:25\nmail-from = a@b.example", "needs --public-url"),
    ("mail-url = localhost:25", "'localhost:25' is not an SMTP URL"),
  ])
  func `an invalid setting is reported with its origin`(file: String, reason: String) throws {
    let message = try #require(errorMessage { try parseSettings(file) })
    #expect(message.hasPrefix("node.conf line 1"))
    #expect(message.contains(reason))
  }

  @Test func `names are limited in length`() throws {
    let zone = String(repeating: "z", count: 63)
    #expect(try parseSettings("zone = \(zone)").zone == zone)
    #expect(throws: SettingError.self) { try parseSettings("zone = \(zone)z") }
    let name = String(repeating: "é", count: 40)
    #expect(try parseSettings("web-name = \(name)").web.branding.name == name)
    #expect(throws: SettingError.self) { try parseSettings("web-name = \(name)é") }
  }

  @Test(arguments: ["peer-listen = 0.0.0.0:9081", "peers = 1=127.0.0.1:1,2=192.0.2.2:1"])
  func `peers beyond loopback require a cluster secret`(file: String) throws {
    #expect(errorMessage { try parseSettings(file) }?.hasSuffix("--cluster-secret-file") == true)
    let secret = try folder.write("secret", utf8("0123456789abcdef"))
    #expect(try !parseSettings("\(file)\ncluster-secret-file = \(secret)").isOnLoopback)
  }

  @Test func `a TLS certificate and its key require each other`() {
    let withoutKey = errorMessage { try parseSettings("tls-certificate = a.pem") }
    #expect(withoutKey == "--tls-key is missing (or EXNODE_TLS_KEY)")
    #expect(throws: SettingError.self) { try parseSettings("tls-key = a.key") }
  }

  @Test func `login on a public address requires TLS`() throws {
    let open = "client-listen = 0.0.0.0:8081\n"
    #expect(try !parseSettings(open).clientLogin.isAllowed)
    #expect(try parseSettings(open).adminLogin.isAllowed)
    #expect(try parseSettings(open + "public-url = https://castle.example").clientLogin.isAllowed)
    #expect(try !parseSettings("shared-listen = 0.0.0.0:8080").clientLogin.isAllowed)
  }

  @Test func `a new cluster beyond loopback never gets the demo genesis`() throws {
    let local = try ClusterGenesis.forNewDirectory(try parseSettings("")) { _ in }
    #expect(local.mayBootstrap)
    let open = try parseSettings("client-listen = 0.0.0.0:8081")
    let message = errorMessage { try ClusterGenesis.forNewDirectory(open) { _ in } }
    #expect(message?.contains("--genesis FILE") == true)
    let joining = try parseSettings("client-listen = 0.0.0.0:8081\ncluster-state = existing")
    #expect(try !ClusterGenesis.forNewDirectory(joining) { _ in }.mayBootstrap)
  }

  @Test func `the archive folder becomes a key prefix`() throws {
    let archive = try parseSettings("history-archive = s3://bucket/a/b").history.archive
    #expect(archive?.bucket == "bucket")
    #expect(archive?.prefix == "a/b/")
    #expect(try parseSettings("history-archive = s3://bucket").history.archive?.prefix == "")
  }

  @Test func `only a local mail relay may have an unverified certificate`() throws {
    func security(_ url: String) throws -> SMTPServer.Security? {
      try parseSettings(Self.mail + "mail-url = \(url)").mail?.server.security
    }
    #expect(try security("SMTP://127.0.0.1:25/") == .opportunistic)
    #expect(try security("smtps://127.0.0.1:465") == .verified)
    #expect(try security("smtp://mail.example:587") == .verified)
  }

  @Test func `the EHLO name is the public host, or else the sender's domain`() throws {
    let file = Self.mail + "mail-url = smtp://localhost:25"
    #expect(try parseSettings(file).mail?.server.heloName == "castle.example")
    let numeric = file.replacing("castle.example", with: "192.0.2.1:8443")
    #expect(try parseSettings(numeric).mail?.server.heloName == "sender.example")
  }

  // MARK: Secret files

  @Test func `a token is the only line of its file, trimmed`() throws {
    for text in ["#admin-token-for-production\n0123456789abcdef", "0123456789abcdef\nsecond line"] {
      let path = try folder.write("commented", utf8(text))
      #expect(
        errorMessage { try SmallFile.readToken(path, what: "token") }?.contains("only the token")
          == true)
    }
    let path = try folder.write("token", utf8("\u{FEFF}  0123456789abcdef \r\n\r\n"))
    #expect(try SmallFile.readToken(path, what: "token") == utf8("0123456789abcdef"))
  }

  @Test func `a secret that is short or readable by others is rejected`() throws {
    let short = try folder.write("short", utf8("0123456789abcde"))
    let tooShort = errorMessage { try SmallFile.readSecret(short, what: "secret") }
    #expect(tooShort == "the secret \(short) must contain 16 to 1024 bytes, but contains 15")
    let shared = try folder.write("shared", utf8("0123456789abcdef"), mode: 0o644)
    let readable = errorMessage { try SmallFile.readSecret(shared, what: "secret") }
    #expect(
      readable == "the secret \(shared) has mode 0644: all users can access it, use 0600 or 0440")
    let mounted = try folder.write("mounted", utf8("0123456789abcdef"), mode: 0o440)
    #expect(try SmallFile.readToken(mounted, what: "token") == utf8("0123456789abcdef"))
  }

  @Test func `a missing or oversized file is named`() throws {
    let missing = errorMessage { try SmallFile.read(folder.file("none"), what: "logo") }
    #expect(missing == "cannot read the logo \(folder.file("none")): No such file or directory")
    let path = try folder.write("large", [UInt8](repeating: 0, count: SmallFile.bytesMax + 1))
    let large = errorMessage { try SmallFile.read(path, what: "logo") }
    #expect(large == "the logo \(path) is larger than 1 MiB")
  }
}
