// The command-line flags of exnode, grouped as in its help.
//
// Not here: environment variables and the configuration file (SettingSources), validation
// (NodeSettings).

import ArgumentParser

/// The flags, all optional here because each may come from the environment or a file.
struct NodeFlags: ParsableArguments {
  @Option(help: "This node's number, above 0 and unique in the cluster.") var id: String?
  @Option(help: "The directory of this node's data; made if it is missing.") var dataDir: String?
  @Option(help: "host:port for clients (default 127.0.0.1:8081).") var clientListen: String?
  @Option(help: "host:port for other nodes (default 127.0.0.1:9081).") var peerListen: String?
  @Option(help: "host:port for administration (default 127.0.0.1:7081).") var adminListen: String?
  @Option(help: "All nodes: 1=host:port,2=host:port,...") var peers: String?
  @Option(help: "A file (mode 0600) with the token for the admin port.") var adminTokenFile: String?
  @Option(help: "A file (mode 0600) with the secret that nodes share.")
  var clusterSecretFile: String?
  @Option(help: "A file (mode 0600) with the secret that is to take its place (exctl key reseal).")
  var nextSecretFile: String?
  @Option(
    help: """
      The genesis (JSON) that a new cluster begins with, the same on all its nodes; not needed afterwards (default on
      loopback: a demonstration venue).
      """)
  var genesis: String?
  @Option(help: "A file of 'key = value' lines; keys are these flags without dashes in front.")
  var config: String?
  @Option(
    help: "Outcomes of writes kept for repetitions; beyond it writes are shed (default 400000).")
  var outcomesMax: String?
  @Option(help: "Wait after each log sync, in microseconds; imitates a slower disk.")
  var addedSyncDelayUs: String?
  @Option(help: "0 to 255; the running node with the highest leads (default 100).")
  var priority: String?
  @Option(
    help: """
      Where this node stands, such as eu-central-1a: what can fail as a whole. Operators are told if too many nodes \
      stand together (default: not said).
      """)
  var zone: String?
  @Option(help: "Free disk space in MiB below which writes are refused (default 256; 0: never).")
  var lowSpaceMib: String?
  @Option(help: "MiB a second, at most, that this node sends of snapshots (default 64).")
  var snapshotMibPerSecond: String?
  @Option(
    help: """
      new: nodes with empty directories, all of --peers, found the cluster together. existing: this node only joins \
      one; to be set once the cluster lives. reader: it joins by itself, without --id, never votes, and is forgotten \
      an hour after it fell silent (default new).
      """)
  var clusterState: String?
  @Option(
    help:
      "Whole days for which events are kept, for streams that go on and for exports (default 7).")
  var eventsDays: String?
  @Option(
    help: """
      host:port for clients beside the first, the same for all nodes of a machine: each connection goes to one that \
      runs.
      """)
  var sharedListen: String?
  @Option(
    help: """
      The certificate (PEM, with its chain) of the client and admin port, which speak TLS then. It is read again when \
      it changes.
      """)
  var tlsCertificate: String?
  @Option(help: "The key of --tls-certificate (PEM, mode 0600).") var tlsKey: String?
  @Option(
    name: .customLong("public-url"),
    help: """
      Where customers reach the exchange, such as https://castle.example; https also says that whatever stands in \
      front of the client port speaks TLS with them.
      """)
  var publicURL: String?
  @Flag(help: "Print the version.") var version = false
  @OptionGroup(title: "Limits of clients") var limits: LimitFlags
  @OptionGroup(title: "Old orders and trades") var history: HistoryFlags
  @OptionGroup(title: "Web pages") var pages: WebFlags
  @OptionGroup(title: "Mail") var mail: MailFlags
  @OptionGroup(title: "Logs") var logs: LogFlags

  var values: [SettingName: String] {
    let own: [(SettingName, String?)] = [
      (.id, id), (.dataDirectory, dataDir), (.clientListen, clientListen),
      (.peerListen, peerListen), (.adminListen, adminListen), (.peers, peers),
      (.adminTokenFile, adminTokenFile), (.clusterSecretFile, clusterSecretFile),
      (.nextSecretFile, nextSecretFile), (.genesis, genesis), (.config, config),
      (.outcomes, outcomesMax), (.addedSyncDelay, addedSyncDelayUs), (.priority, priority),
      (.zone, zone), (.lowSpace, lowSpaceMib), (.snapshotSpeed, snapshotMibPerSecond),
      (.clusterState, clusterState), (.eventDays, eventsDays),
      (.sharedListen, sharedListen), (.tlsCertificate, tlsCertificate), (.tlsKey, tlsKey),
      (.publicURL, publicURL),
    ]
    let all = [own, limits.given, history.given, pages.given, mail.given, logs.given].joined()
    return Dictionary(uniqueKeysWithValues: all.compactMap { pair in pair.1.map { (pair.0, $0) } })
  }
}

struct HistoryFlags: ParsableArguments {
  @Option(
    help: """
      Whole days after which closed orders, trades and candles leave the state store for smaller files, which queries \
      go on to read (default 0: never).
      """)
  var historyDays: String?
  @Option(
    help: """
      s3://BUCKET/FOLDER, the same for all nodes, to which those files go on. Region, endpoint and credentials \
      come from the standard AWS settings: AWS_REGION, AWS_ENDPOINT_URL, access keys, a profile or a role.
      """)
  var historyArchive: String?
  @Option(help: "The size in MiB from which a file goes to --history-archive (default 1024).")
  var historyArchiveMib: String?

  var given: [(SettingName, String?)] {
    [
      (.historyDays, historyDays), (.historyArchive, historyArchive),
      (.historyArchiveSize, historyArchiveMib),
    ]
  }
}

struct LimitFlags: ParsableArguments {
  @Option(help: "Request weight of an address in a minute (default 6000).")
  var requestWeightPerMinute: String?
  @Option(
    name: .customLong("raw-requests-per-5-minutes"),
    help: "Requests of an address (default 300000).")
  var rawRequests: String?
  @Option(
    name: .customLong("websocket-attempts-per-5-minutes"),
    help: "WebSocket connections of an address (default 300).")
  var connectionAttempts: String?
  @Option(help: "HTTP connections that an address may have open (default 1024).")
  var connectionsPerAddress: String?
  @Option(
    name: .customLong("websocket-connections-per-address"),
    help: "WebSocket connections that an address may have open (default 300).")
  var streamConnections: String?
  @Option(help: "Messages that a WebSocket client may send in a second (default 5).")
  var streamMessagesPerSecond: String?
  @Option(
    help: """
      Load balancers that may pass on a client's address, such as 10.0.0.0/8,192.168.1.7: by the PROXY protocol on the \
      client and admin ports, or by X-Forwarded-For on the client port (default: none).
      """)
  var trustedProxies: String?

  var given: [(SettingName, String?)] {
    [
      (.requestWeight, requestWeightPerMinute), (.rawRequests, rawRequests),
      (.connectionAttempts, connectionAttempts), (.connections, connectionsPerAddress),
      (.streamConnections, streamConnections), (.streamMessages, streamMessagesPerSecond),
      (.trustedProxies, trustedProxies),
    ]
  }
}

struct WebFlags: ParsableArguments {
  @Option(help: "on or off: whether there are web pages (default on).") var web: String?
  @Option(help: "A folder whose files take the place of the web pages in the program.")
  var webDir: String?
  @Option(help: "The folder of the chart library, as scripts/web-assets.sh makes it.")
  var webVendorDir: String?
  @Option(help: "The venue's name on the web pages (default Castle).") var webName: String?
  @Option(help: "An SVG picture that stands beside the name in place of Castle's tower.")
  var webLogo: String?
  @Option(
    help: "Where browsers reach each node by itself, comma separated; shown when nobody answers.")
  var nodeUrls: String?

  var given: [(SettingName, String?)] {
    [
      (.web, web), (.webFolder, webDir), (.webVendorFolder, webVendorDir), (.webName, webName),
      (.webLogo, webLogo), (.nodeURLs, nodeUrls),
    ]
  }
}

struct MailFlags: ParsableArguments {
  @Option(
    name: .customLong("mail-url"),
    help: "The server that takes mails, such as smtp://mail.example:587 (default: no mails).")
  var mailURL: String?
  @Option(help: "The address that mails come from.") var mailFrom: String?
  @Option(help: "The name to log in with at the mail server.") var mailUser: String?
  @Option(help: "A file (mode 0600) with the password for it.") var mailPasswordFile: String?
  @Option(
    name: .customLong("mail-ca-file"),
    help: "CA certificates (PEM) that verify the mail server (default: the system's).")
  var mailCAFile: String?
  @Option(help: "The host name sent with EHLO (default: the host of --public-url).")
  var mailHeloName: String?

  var given: [(SettingName, String?)] {
    [
      (.mailURL, mailURL), (.mailFrom, mailFrom), (.mailUser, mailUser),
      (.mailPasswordFile, mailPasswordFile), (.mailCAFile, mailCAFile),
      (.mailHeloName, mailHeloName),
    ]
  }
}

struct LogFlags: ParsableArguments {
  @Option(help: "trace, debug, info, notice, warning or error (default info).")
  var logLevel: String?
  @Option(help: "text or json (default text): the form of all lines.") var logFormat: String?
  @Option(
    help: "A file for a line about each request of customers; - is standard output (default: none)."
  )
  var accessLog: String?
  @Option(
    help: "An order that takes longer leaves a line with the time of each stage (default 0: none).")
  var slowMs: String?

  var given: [(SettingName, String?)] {
    [
      (.logLevel, logLevel), (.logFormat, logFormat), (.accessLog, accessLog), (.slow, slowMs),
    ]
  }
}
