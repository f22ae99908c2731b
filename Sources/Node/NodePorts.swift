// Opens the client, admin, FIX and peer ports and creates their services.
//
// Not here: request handling, threads (NodeProcess).

import Admin
import CustomerAPI
import FIX
import Gateway
import Glibc
import NIOCore
import NIOPosix
import Raft
import Replica
import Schema
import Support
import Synchronization
import Wire

/// The open ports.
struct NodePorts {
  /// The node's own client port and, if configured, the shared one.
  let clientServers: [HTTPServer]
  let fixServers: [FIXServer]
  let adminServer: HTTPServer
  let admin: AdminService
  let peers: PeerNetwork
  private let client: ClientService
  private let addresses: AddressConnections
  /// Composes the emails; `nil` without a mail server.
  let composer: MailComposer?
  let secretCheck: SecretCheck

  /// Binds the client, admin, FIX and peer ports.
  ///
  /// - Parameter connections: the number of file descriptors available for client connections.
  /// - Throws: an error with a one-line message that names the port.
  static func open(
    _ settings: NodeSettings, genesis: ClusterGenesis, files: NodeFiles, group: any EventLoopGroup,
    loops: [LoopState], shared: NodeShared, queues: NodeQueues, connections: Int,
    certificates: NodeCertificates
  ) throws -> NodePorts {
    guard var api = AdminAPI(token: settings.adminToken) else {
      preconditionFailure("the settings were not validated")
    }
    let hasSecret = !settings.clusterSecrets.isEmpty
    let peers = PeerNetwork(
      context: PeerContext(
        id: settings.id,
        secrets: PeerSecret.all(hasSecret ? settings.clusterSecrets + settings.nextSecrets : []),
        tls: hasSecret ? try PeerCertificate() : nil,
        hooks: hooks(queues, shared, ClusterSearch(files, genesis, shared)),
        metrics: shared.metrics, log: shared.log),
      own: settings.ownPeerAddress, others: settings.others)
    let known = try clusterSecrets(settings, files.directory.genesisHash, shared)
    let secrets = SecretBox(known, for: "api secrets")
    // Logins are disabled without a cluster secret, because user data could not be encrypted.
    let flow = hasSecret ? LoginFlow(vault: Vault(known)) : nil
    let venue = genesis.contents.clusterID
    let composer = flow.flatMap { Self.mailComposer(settings, $0.vault) }
    let issuer = settings.web.branding.ownName ?? venue
    let client = clientService(settings, flow, issuer, composer, secrets, shared, queues)
    api.authenticator = flow.flatMap { operatorAuthenticator(settings, $0, issuer) }
    api.authenticator?.composer = composer
    api.vault = flow?.vault ?? (settings.nextSecrets.isEmpty ? nil : Vault(known))
    let addresses = AddressConnections(connectionLimits(settings), watch: shared.bans)
    let features = HTTPServer.ClientFeatures(
      connections: addresses, upgrade: WebSocketUpgrade(client: client, shared: shared))
    let proxyWatch = ProxyWatch(log: shared.log) {
      shared.catalog.withLock { $0.behaviour } <= Behaviour.minimum
    }
    let admin = AdminService(
      api: api, secrets: secrets, files: files, shared: shared, queues: queues,
      facts: NodeInfo(
        settings: settings, clusterID: venue, genesisHash: files.directory.genesisHash,
        clientAddress: settings.clientListen.description), loops: loops, peers: peers,
      certificates: certificates, proxyWatch: proxyWatch)
    let options = HTTPServer.Options(
      service: client, site: WebSite(settings.web, for: .customers, settings.clientLogin),
      certificate: settings.tls == nil ? nil : certificates.general, proxies: { addresses.proxies },
      proxyWatch: proxyWatch)
    // Bind the admin port first, so that readiness can be checked once the client port is open.
    let adminServer = try bind("admin", settings.adminListen) {
      try HTTPServer.bind(
        $0, group: group, loops: loops, connectionsMax: connections,
        options: adminOptions(admin, like: options))
    }
    let fix = FIXServer.Options(
      client: client, shared: shared, addresses: addresses, proxyWatch: proxyWatch,
      certificate: certificates.general,
      connectionsMax: connections)
    let fixServers = try openFIX(settings, fix, group: group, loops: loops)
    let listeners = [settings.clientListen, settings.sharedListen].compactMap { $0 }
    let clientServers = try listeners.enumerated().map { index, address in
      try bind("client", address) {
        try HTTPServer.bind(
          $0, group: group, loops: loops, connectionsMax: connections, options: options,
          features: features, isShared: index > 0)
      }
    }
    try bind("peer", settings.peerListen) { try peers.listen($0) }
    return NodePorts(
      clientServers: clientServers, fixServers: fixServers, adminServer: adminServer, admin: admin,
      peers: peers, client: client, addresses: addresses, composer: composer,
      secretCheck: SecretCheck(Vault(known), secrets))
  }

  private static func adminOptions(_ admin: AdminService, like client: HTTPServer.Options)
    -> HTTPServer.Options
  {
    let settings = admin.facts.settings
    var options = client
    (options.service, options.site) = (
      admin, WebSite(settings.web, for: .operators, settings.adminLogin)
    )
    if let own = admin.certificates.admin {
      (options.certificate, options.allowsPlaintext) = (own, true)
    }
    options.refusal = admin.refusal(ofExposed:)
    return options
  }

  private static func clientService(
    _ settings: NodeSettings, _ flow: LoginFlow?, _ venue: String, _ composer: MailComposer?,
    _ secrets: SecretBox, _ shared: NodeShared, _ queues: NodeQueues
  ) -> ClientService {
    let gateway = gatewaySettings(settings)
    let provider = settings.services.openID.map { ProviderTransport.client($0, log: shared.log) }
    let customers = flow.flatMap {
      CustomerService(
        $0, settings: gateway, venue: venue, composer: composer, openID: provider)
    }
    return ClientService(
      settings: gateway, secrets: secrets, customers: customers, shared: shared, queues: queues,
      proofs: settings.web.reservesFile.map { PublishedProof(path: $0, shared: shared) })
  }

  private static func openFIX(
    _ settings: NodeSettings, _ options: FIXServer.Options, group: any EventLoopGroup,
    loops: [LoopState]
  ) throws -> [FIXServer] {
    options.client.fix.limits = settings.limits.fix
    let ports: [(NodeAddress?, FIXSession.Port)] = [
      (settings.optionalPorts.fix, .orders), (settings.optionalPorts.fixMarket, .marketData),
    ]
    return try ports.compactMap { address, port in
      guard let address else { return nil }
      return try bind("FIX", address) {
        try FIXServer.bind($0, port, group: group, loops: loops, options: options)
      }
    }
  }

  /// Applies reloaded settings without resetting the rate limit counters.
  func apply(_ settings: NodeSettings) {
    client.apply(Self.gatewaySettings(settings))
    client.fix.limits = settings.limits.fix
    addresses.apply(Self.connectionLimits(settings))
    admin.apply(settings)
  }

  private static func connectionLimits(_ settings: NodeSettings) -> AddressConnections.Limits {
    AddressConnections.Limits(
      http: settings.limits.connectionsPerAddress,
      streams: settings.limits.streamConnectionsPerAddress,
      proxies: settings.trustedProxies)
  }

  private static func bind<Bound>(
    _ name: String, _ address: NodeAddress, _ body: (NodeAddress) throws -> Bound
  ) throws -> Bound {
    do {
      return try body(address)
    } catch let error as IOError {
      let reason = String(cString: strerror(error.errnoCode))
      throw SettingError("cannot open the \(name) port \(address): \(reason)")
    } catch {
      throw SettingError("cannot open the \(name) port \(address): \(error)")
    }
  }

  private static func hooks(
    _ queues: NodeQueues, _ shared: NodeShared, _ search: ClusterSearch
  ) -> PeerHooks {
    let messageFilter = Drills.messageFilter()
    return PeerHooks(
      handshake: { shared.handshake.withLock { $0 } },
      authenticated: { peer, bytes, connection, verdict in
        guard let handshake = try? HandshakeMessage(decoding: bytes) else {
          return verdict("its handshake is malformed")
        }
        let arrival = Arrival(
          handshake: handshake, peer: peer, connection: connection, verdict: verdict)
        queues.core.post(.greet(arrival))
      },
      rejected: { node, bytes in
        guard let handshake = try? HandshakeMessage(decoding: bytes) else { return }
        search.rejected(by: node, handshake)
        queues.core.post(.refused(handshake))
      },
      receive: { node, connection, payload in
        if let messageFilter, messageFilter.drops(node) { return }
        var reader = ByteReader(payload)
        guard let message = try? PeerCodec.decode(&reader) else {
          shared.metrics.peerMessages.refused.add()
          return
        }
        shared.metrics.peerMessages.received.add()
        if case .statusReport(let statusReport) = message.body {
          return shared.watch.record(statusReport, from: node)
        }
        if !queues.core.offer(.message(message, from: node, connection: connection)) {
          shared.metrics.peerMessages.refused.add()
        }
      },
      lost: { node, connection in queues.core.post(.lost(node, connection: connection)) })
  }

  /// Returns the secrets that encrypt stored values. They are equal on all nodes and never part of
  /// a snapshot.
  private static func clusterSecrets(
    _ settings: NodeSettings, _ genesisHash: [UInt8], _ shared: NodeShared
  ) throws -> ClusterSecrets {
    let secrets = ClusterSecrets(
      settings.encryptionSecrets, next: settings.nextSecrets, genesisHash: genesisHash
    ) {
      shared.catalog.withLock { $0.directory.secret }
    }
    let name = shared.catalog.withLock { $0.directory.secret }
    if let problem = secrets.problem(withCurrent: name) { throw SettingError(problem) }
    return secrets
  }

  /// Returns the operator authenticator; `nil` if the connection could be eavesdropped on.
  private static func operatorAuthenticator(
    _ settings: NodeSettings, _ flow: LoginFlow, _ venue: String
  ) -> OperatorAuthenticator? {
    guard settings.adminLogin.isAllowed else { return nil }
    let scheme = settings.tls == nil ? "http" : "https"
    // Browsers offer passkeys on localhost, but not on its address.
    let own = "\(scheme)://\(settings.sharedListen ?? settings.clientListen)"
      .replacing("http://127.0.0.1:", with: "http://localhost:")
    var authenticator = OperatorAuthenticator(
      flow, venue: venue, site: settings.publicURL?.origin ?? own)
    authenticator.relyingParty = settings.web.passkeys.operators
    return authenticator
  }

  /// Creates the email composer. Returns `nil` without a mail server.
  private static func mailComposer(_ settings: NodeSettings, _ vault: Vault) -> MailComposer? {
    guard let mail = settings.mail, let site = settings.publicURL else { return nil }
    let branding = settings.web.branding
    var composer = MailComposer(
      venue: branding.name, site: site, vault: vault, translations: branding.translations,
      networkNames: branding.networkNames)
    composer.style = branding.mailStyle
    composer.quota = MailQuota(perDay: mail.quota)
    return composer
  }

  private static func gatewaySettings(_ settings: NodeSettings) -> GatewaySettings {
    var gateway = GatewaySettings()
    if let weight = settings.limits.requestWeightPerMinute { gateway.weightPerMinute = weight }
    if let raw = settings.limits.rawRequestsPer5Minutes { gateway.rawRequestsPer5Minutes = raw }
    gateway.socketsPer5Minutes = settings.limits.connectionAttemptsPer5Minutes
    gateway.messagesPerSecond = settings.limits.streamMessagesPerSecond
    gateway.login = settings.clientLogin
    gateway.publicURL = settings.publicURL
    gateway.networkNames = settings.web.branding.networkNames
    gateway.translations = settings.web.branding.translations
    gateway.relyingParty = settings.web.passkeys.customers
    return gateway
  }
}
