// Parses and validates all settings of a node.
//
// Invariants: the node is listed among its peers; the admin port always requires a token; without a
// cluster secret, all peers are on loopback.
// Not here: reading the raw values (SettingSources).

import Admin
import Gateway
import Raft
import Replica
import Support
import Wire

/// The limits on the use of the data directory's disk.
struct SpaceSettings {
  /// Free disk space in MiB below which orders are rejected; 0 disables the check.
  var lowMiB: Int
  /// The size up to which the log is kept until a backup has archived it.
  var unarchivedLogMiB: Int

  init(_ sources: SettingSources) throws(SettingError) {
    lowMiB = try sources.number(.lowSpace, 0...1_048_576) ?? 256
    unarchivedLogMiB = try sources.number(.unarchivedLog, 0...1_048_576) ?? 4096
  }
}

/// The settings of leader elections.
struct ElectionSettings {
  /// The healthy node with the highest priority becomes leader.
  var priority: UInt8
  /// The time without a message from the leader after which a follower campaigns.
  var leaderTimeoutMilliseconds: Int

  init(_ sources: SettingSources) throws(SettingError) {
    priority = UInt8(try sources.number(.priority, 0...255) ?? 100)
    leaderTimeoutMilliseconds = try sources.number(.leaderTimeout, 50...10_000) ?? 200
  }
}

/// The validated settings of a node.
struct NodeSettings {
  /// The raw values.
  let sources: SettingSources
  var id: NodeID
  var dataDirectory: String
  var clientListen: NodeAddress
  var optionalPorts: OptionalPorts
  var sharedListen: NodeAddress? { optionalPorts.shared }
  var peerListen: NodeAddress
  var adminListen: NodeAddress
  /// All voters, this node included, sorted by id.
  var peers: [PeerAddress]
  /// The token that authenticates admin requests.
  var adminToken: [UInt8]
  /// The secret that authenticates peers, which may be absent only if they are on loopback, and its replacement
  /// during a rotation.
  private let secrets: (current: SecretForms, next: SecretForms)
  var clusterSecrets: [[UInt8]] { secrets.current.all }
  var nextSecrets: [[UInt8]] { secrets.next.all }
  /// The path of the genesis file, which ClusterGenesis reads when needed.
  var genesisFile: String?
  /// The maximum number of outcomes kept for duplicate detection, each until 60 s after its
  /// deadline. Must be equal on all nodes.
  var outcomesMax: Int?
  /// A delay after each log sync, to simulate a slower disk in benchmarks.
  var addedSyncMicroseconds: Int
  var election: ElectionSettings
  /// The node's failure domain; empty if not set.
  var zone: String
  var space: SpaceSettings
  /// The total rate limit for sending snapshots. A lower rate slows a joining node but disturbs
  /// clients less.
  var snapshotMiBPerSecond: Int
  /// Whether the node may bootstrap a cluster if its data directory is empty.
  var mayBootstrap: Bool
  /// Event retention in full days; 0 stores no events.
  var eventDays: Int
  var history: HistorySettings
  /// Load balancers that may report a client's address.
  var trustedProxies: TrustedProxies
  var limits: LimitSettings
  var logs: LogSettings
  var web: WebSettings
  /// If set, the FIX ports use TLS.
  var certificate: TLSFiles?
  /// If set, the admin port uses it instead, and also accepts connections without TLS.
  var adminCertificate: TLSFiles?
  /// The URL at which customers reach the exchange.
  var publicURL: PublicURL?
  /// The mail server settings; `nil` disables email.
  var mail: MailSettings?
  /// The trace export settings; `nil` disables tracing.
  var tracing: TraceSettings?
  /// External services. Without `screening`, every screened item is held for review. Without `openID`, customers log
  /// in only with passwords.
  var services: (screening: ScreeningSettings?, openID: OpenIDSettings?)

  init(_ sources: SettingSources) throws(SettingError) {
    self.sources = sources
    try sources.checkPaths()
    dataDirectory = try Self.required(.dataDirectory, sources, orElse: ".").text
    guard !dataDirectory.isEmpty else {
      throw SettingError("--data-dir is empty", in: .dataDirectory)
    }
    let state = try ClusterState(sources)
    mayBootstrap = state == .new
    id = try state == .reader ? Self.readReplicaID(dataDirectory, sources) : Self.nodeID(sources)
    clientListen = try Self.address(.clientListen, "127.0.0.1:8081", sources)
    peerListen = try Self.address(.peerListen, "127.0.0.1:9081", sources)
    adminListen = try Self.address(.adminListen, "127.0.0.1:7081", sources)
    peers = try Self.peers(sources, id: id, own: peerListen)
    adminToken = try Self.adminToken(sources)
    secrets = (
      try Self.secret(in: sources[.clusterSecretFile], what: "cluster secret file"),
      try Self.secret(in: sources[.nextSecretFile], what: "next secret file")
    )
    genesisFile = sources[.genesis]?.text
    logs = try LogSettings(sources)
    limits = try LimitSettings(sources)
    outcomesMax = try sources.number(.outcomes, 10_000...20_000_000)
    addedSyncMicroseconds = try sources.number(.addedSyncDelay, 0...10_000_000) ?? 0
    election = try ElectionSettings(sources)
    zone = try Self.zone(sources)
    space = try SpaceSettings(sources)
    snapshotMiBPerSecond = try sources.number(.snapshotSpeed, 1...16_384) ?? 64
    eventDays = try sources.number(.eventDays, 0...3_650) ?? 7
    history = try HistorySettings(sources)
    trustedProxies = try Self.trustedProxies(sources)
    optionalPorts = try OptionalPorts(sources)
    certificate = try Self.files(.tlsCertificate, .tlsKey, sources)
    if certificate == nil { try sources.reject([.tlsPorts], without: .tlsCertificate) }
    adminCertificate = try Self.files(.adminCertificate, .adminKey, sources)
    publicURL = try Self.publicURL(sources)
    web = try WebSettings(sources, publicURL)
    mail = try MailSettings(sources, publicURL)
    tracing = try TraceSettings(sources)
    services = (try ScreeningSettings(sources), try OpenIDSettings(sources, publicURL))
    try checkExposure()
  }

  /// The secrets that encrypt stored values. Without a cluster secret, they offer no protection.
  var encryptionSecrets: [[UInt8]] {
    clusterSecrets.isEmpty ? [Array("castle: no cluster secret".utf8)] : clusterSecrets
  }

  /// Why the cluster secret may not protect the peers and the stored credentials, or `nil` if it does.
  var secretFlaw: String? {
    guard clusterSecrets.isEmpty else { return secrets.current.flaw ?? secrets.next.flaw }
    let isBehindProxy = !trustedProxies.isEmpty || publicURL?.isLoopback == false
    return isOnLoopback && !isBehindProxy
      ? nil : "other machines can reach this node, but cluster-secret-file is not set"
  }

  /// The flaw of a cluster that already depends on its secret, with the remedy.
  var secretFault: String? {
    secretFlaw.map {
      "\($0); leave the secret in use as it is, and rotate it: set next-secret-file, run 'exctl key reseal', "
        + "and then name the new file in cluster-secret-file"
    }
  }

  /// The explicitly given settings, for display to operators. Secrets appear only as file names.
  var explicitSettings: [NodeSetting] {
    SettingName.allCases.compactMap { name in
      sources[name].map { NodeSetting(name: name.rawValue, value: $0.text, origin: $0.origin) }
    }
  }

  /// If set, the client and admin ports use TLS.
  var tls: TLSFiles? { optionalPorts.isTLSOnlyForFIX ? nil : certificate }

  /// The other voters.
  var others: [PeerAddress] { peers.filter { $0.id != id } }

  /// The address at which peers reach this node.
  var ownPeerAddress: NodeAddress { peers.first { $0.id == id }?.address ?? peerListen }

  /// Whether all listen and peer addresses are loopback addresses.
  var isOnLoopback: Bool {
    let optional = [sharedListen, optionalPorts.fix, optionalPorts.fixMarket].compactMap { $0 }
    let own = [clientListen, peerListen, adminListen] + optional
    return (own + peers.map(\.address)).allSatisfy(\.isLoopback)
  }

  /// Whether customers may log in at this node.
  var clientLogin: LoginAccess {
    LoginAccess(
      listen: [clientListen] + (sharedListen.map { [$0] } ?? []), hasCertificate: tls != nil,
      publicURL: publicURL)
  }

  /// Whether operators may log in at this node.
  var adminLogin: LoginAccess {
    LoginAccess(
      listen: [adminListen], hasCertificate: (adminCertificate ?? tls) != nil, publicURL: publicURL)
  }

  /// Whether other machines can reach the admin port, but not with TLS.
  var lacksAdminTLS: Bool { !adminListen.isLoopback && (adminCertificate ?? tls) == nil }

  private func checkExposure() throws(SettingError) {
    guard clusterSecrets.isEmpty else { return }
    if !peerListen.isLoopback {
      throw SettingError(
        "--peer-listen \(peerListen) is reachable from other machines: set --cluster-secret-file",
        in: .peerListen, related: [.clusterSecretFile])
    }
    if let remote = peers.first(where: { !$0.address.isLoopback }) {
      throw SettingError(
        "peer \(remote.id) at \(remote.address) is on another machine: set --cluster-secret-file",
        in: .peers, related: [.clusterSecretFile])
    }
  }

  private static func secret(in file: SettingValue?, what: String) throws(SettingError)
    -> SecretForms
  {
    try file?.reading { path throws(SettingError) in try SmallFile.readSecret(path, what: what) }
      ?? SecretForms()
  }

  private static func adminToken(_ sources: SettingSources) throws(SettingError) -> [UInt8] {
    if sources.isPartial, sources[.adminTokenFile] == nil { return [] }
    let file = try required(.adminTokenFile, sources)
    guard !file.text.isEmpty else {
      throw file.invalid("the path is empty; name the file that contains the admin token")
    }
    let token = try file.reading { path throws(SettingError) in
      try SmallFile.readToken(path, what: "admin token file")
    }
    guard AdminAPI(token: token) != nil else {
      throw SettingError(
        "the admin token must be at least 16 printable ASCII characters", in: .adminTokenFile)
    }
    return token
  }

  /// - Parameter placeholder: the value used when `config check` validates a partial file.
  private static func required(
    _ name: SettingName, _ sources: SettingSources, orElse placeholder: String? = nil
  ) throws(SettingError) -> SettingValue {
    guard let value = sources[name] else {
      if sources.isPartial, let placeholder {
        return SettingValue(name: name, text: placeholder, origin: "default")
      }
      throw SettingError("--\(name.rawValue) is missing (or \(name.variable))", related: [name])
    }
    return value
  }

  private static func nodeID(_ sources: SettingSources) throws(SettingError) -> NodeID {
    // If a partial file gives no id, check it as if this node were the first in its peer list.
    let first = sources[.peers].flatMap { UInt64($0.text.prefix { $0 != "=" }) } ?? 1
    let value = try required(.id, sources, orElse: "\(max(first, 1))")
    guard let number = UInt64(value.text), number > 0 else {
      throw value.invalid("'\(value.text)' is not a node id (a positive integer)")
    }
    return NodeID(number)
  }

  private static func address(
    _ name: SettingName, _ fallback: String, _ sources: SettingSources
  ) throws(SettingError) -> NodeAddress {
    let given = try sources.address(name)
    guard let address = given ?? NodeAddress(fallback) else {
      preconditionFailure("the default is host:port")
    }
    return address
  }

  /// Parses `1=127.0.0.1:9081,2=...`. The default is a single-node cluster.
  private static func peers(
    _ sources: SettingSources, id: NodeID, own: NodeAddress
  ) throws(SettingError) -> [PeerAddress] {
    guard let value = sources[.peers] else {
      if id.isReader {
        throw SettingError(
          "--peers is missing: a read replica needs the address of at least one member",
          related: [.peers])
      }
      return [PeerAddress(id: id, address: own)]
    }
    var found: [PeerAddress] = []
    for item in value.text.split(separator: ",", omittingEmptySubsequences: false) {
      let halves = item.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
      guard halves.count == 2, let number = UInt64(halves[0]), number > 0,
        let address = NodeAddress(String(halves[1])), address.port > 0
      else { throw value.invalid("'\(item)' is not id=host:port") }
      found.append(PeerAddress(id: NodeID(number), address: address))
    }
    if let id = firstDuplicate(found.map(\.id)) {
      throw value.invalid("node id \(id) is given twice")
    }
    if let address = firstDuplicate(found.map(\.address)) {
      throw value.invalid("address \(address) is given twice")
    }
    guard found.count <= Configuration.votersMax else {
      throw value.invalid("at most \(Configuration.votersMax) nodes are allowed")
    }
    if id.isReader { found.append(try readReplicaEntry(id, at: own)) }
    guard found.contains(where: { $0.id == id }) else {
      throw value.invalid("node \(id) (--id) is not among the peers", related: [.id])
    }
    return found.sorted { $0.id < $1.id }
  }

  private static func firstDuplicate<Item: Hashable>(_ items: [Item]) -> Item? {
    var seen: Set<Item> = []
    return items.first { !seen.insert($0).inserted }
  }

  private static func zone(_ sources: SettingSources) throws(SettingError) -> String {
    guard let value = sources[.zone] else { return "" }
    let name = PlainText.trimmed(value.text)
    guard name.utf8.count <= 63, name.utf8.allSatisfy({ $0 >= 0x20 && $0 != 0x7F }) else {
      throw value.invalid("a zone name must be a single line of at most 63 bytes")
    }
    return name
  }

  private static func trustedProxies(
    _ sources: SettingSources
  ) throws(SettingError) -> TrustedProxies {
    guard let value = sources[.trustedProxies] else {
      try sources.reject([.proxyProtocolPorts], without: .trustedProxies)
      return TrustedProxies()
    }
    guard var proxies = TrustedProxies(value.text) else {
      throw value.invalid(
        "'\(value.text)' is not a list of addresses or ranges such as 10.0.0.0/8")
    }
    guard let ports = sources[.proxyProtocolPorts] else { return proxies }
    let names = ports.text.lowercased().split { $0 == "," || $0 == ";" || $0.isWhitespace }
    let named = names.compactMap { TrustedProxies.Port(rawValue: String($0)) }
    guard named.count == names.count || names == ["none"] else {
      throw ports.invalid("'\(ports.text)' is not a list of client, admin and fix, or none")
    }
    proxies.protocolPorts = Set(named)
    return proxies
  }

  private static func files(
    _ certificate: SettingName, _ key: SettingName, _ sources: SettingSources
  )
    throws(SettingError) -> TLSFiles?
  {
    guard sources[certificate] != nil || sources[key] != nil else { return nil }
    return TLSFiles(
      certificate: try required(certificate, sources).text, key: try required(key, sources).text)
  }

  private static func publicURL(_ sources: SettingSources) throws(SettingError) -> PublicURL? {
    guard let value = sources[.publicURL] else { return nil }
    guard let url = PublicURL(value.text) else {
      throw value.invalid(
        "'\(value.text)' is not a URL such as https://castle.example, without a path"
      )
    }
    return url
  }
}
