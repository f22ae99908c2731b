// The command-line flags of exnode, grouped as in its help.
//
// Not here: environment variables and the configuration file (SettingSources), validation
// (NodeSettings).

import ArgumentParser

/// The flags, all optional here because each may come from the environment or a file.
struct NodeFlags: ParsableArguments {
  @Option(
    help: """
      This node's id: a positive integer, unique in the cluster. Required, except for a read \
      replica.
      """)
  var id: String?
  @Option(
    help: "The directory for this node's data, created if it does not exist. Required.")
  var dataDir: String?
  @Option(
    help: """
      The host:port for the REST API, WebSockets and the trading page (default: 127.0.0.1:8081).
      """)
  var clientListen: String?
  @Option(
    help: "The host:port for connections from other nodes (default: 127.0.0.1:9081).")
  var peerListen: String?
  @Option(
    help: """
      The host:port for the admin API, operator console, metrics and health checks (default: \
      127.0.0.1:7081).
      """)
  var adminListen: String?
  @Option(
    help: """
      The peer addresses of the cluster's nodes, as 1=host:port,2=host:port,... Must include this \
      node, unless it is a read replica (default: this node only).
      """)
  var peers: String?
  @Option(
    help: """
      A file (mode 0600) containing only the admin API token: 16 to 1024 printable ASCII characters. \
      Required.
      """)
  var adminTokenFile: String?
  @Option(
    help: """
      A file (mode 0600) containing only the cluster secret: 16 to 1024 bytes, the same on all nodes. \
      It authenticates peers and encrypts API secrets and login data. Required for user logins, and \
      if other machines can reach the node (default: none).
      """)
  var clusterSecretFile: String?
  @Option(
    help: """
      A file (mode 0600) containing the new cluster secret during a rotation with 'exctl key \
      reseal' (default: none).
      """)
  var nextSecretFile: String?
  @Option(
    help: """
      A JSON file with the assets and symbols of a new cluster, the same on all initial members. \
      Not needed after bootstrapping (default: a demo exchange if all addresses are on loopback).
      """)
  var genesis: String?
  @Option(
    help: """
      A configuration file of 'key = value' lines, where each key is a flag name without the \
      leading dashes (default: none).
      """)
  var config: String?
  @Option(
    help: """
      The maximum number of write outcomes kept for duplicate detection. Writes are paced once \
      half are in use. Use the same value on all nodes (default: 8000000).
      """)
  var outcomesMax: String?
  @Option(
    help: """
      A delay in microseconds added to each log sync, to simulate a slower disk in benchmarks \
      (default: 0).
      """)
  var addedSyncDelayUs: String?
  @Option(
    help: """
      This node's failure domain, such as eu-central-1a. Operators are warned if too many nodes \
      share a zone (default: none).
      """)
  var zone: String?
  @Option(
    help: "The rate limit for sending snapshots to other nodes, in MiB per second (default: 64).")
  var snapshotMibPerSecond: String?
  @Option(
    help: """
      How a node with an empty data directory enters the cluster. 'new' bootstraps a cluster with \
      the other --peers. 'existing' only joins one; set it once the cluster is running. 'reader' \
      joins automatically as a non-voting read replica, takes no --id, and is removed after an \
      hour without contact (default: new).
      """)
  var clusterState: String?
  @Option(
    help: """
      Event retention in full days, for resuming streams and for exports; 0 stores no events \
      (default: 7).
      """)
  var eventsDays: String?
  @Option(
    help: """
      An additional client host:port that all nodes on one machine can share. Each connection goes \
      to a running node (default: none).
      """)
  var sharedListen: String?
  @Option(
    name: .customLong("public-url"),
    help: """
      The URL at which customers reach the exchange, such as https://castle.example. Used in \
      links. An https URL also declares that customers connect over TLS, for example to a load \
      balancer (default: none).
      """)
  var publicURL: String?
  @Flag(help: "Print the version.") var version = false
  @OptionGroup(title: "TLS") var tls: TLSFlags
  @OptionGroup(title: "Leader election") var election: ElectionFlags
  @OptionGroup(title: "Client limits") var limits: LimitFlags
  @OptionGroup(title: "Disk space") var space: SpaceFlags
  @OptionGroup(title: "Order and trade history") var history: HistoryFlags
  @OptionGroup(title: "Web interface") var pages: WebFlags
  @OptionGroup(title: "Email") var mail: MailFlags
  @OptionGroup(title: "Logging") var logs: LogFlags
  @OptionGroup var endpoints: EndpointFlags

  var values: [SettingName: String] {
    let own: [(SettingName, String?)] = [
      (.id, id), (.dataDirectory, dataDir), (.clientListen, clientListen),
      (.peerListen, peerListen), (.adminListen, adminListen), (.peers, peers),
      (.adminTokenFile, adminTokenFile), (.clusterSecretFile, clusterSecretFile),
      (.nextSecretFile, nextSecretFile), (.genesis, genesis), (.config, config),
      (.outcomes, outcomesMax), (.addedSyncDelay, addedSyncDelayUs),
      (.zone, zone), (.snapshotSpeed, snapshotMibPerSecond),
      (.clusterState, clusterState), (.eventDays, eventsDays),
      (.sharedListen, sharedListen),
      (.publicURL, publicURL),
    ]
    let all = [
      own, tls.values, election.values, limits.values, space.values, history.values, pages.values,
      mail.values,
      logs.values, endpoints.values,
    ].joined()
    return Dictionary(uniqueKeysWithValues: all.compactMap { pair in pair.1.map { (pair.0, $0) } })
  }
}

struct TLSFlags: ParsableArguments {
  @Option(
    help: """
      A PEM certificate chain that enables TLS on the client, admin and FIX ports. Reloaded when \
      the file changes (default: none).
      """)
  var tlsCertificate: String?
  @Option(
    help: "The PEM private key (mode 0600) for --tls-certificate (default: none).")
  var tlsKey: String?
  @Option(
    help: """
      A PEM certificate chain for the admin port alone. Other machines can use the admin API only with TLS \
      (default: --tls-certificate).
      """)
  var adminTlsCertificate: String?
  @Option(help: "The PEM private key (mode 0600) for --admin-tls-certificate (default: none).")
  var adminTlsKey: String?

  var values: [(SettingName, String?)] {
    [
      (.tlsCertificate, tlsCertificate), (.tlsKey, tlsKey),
      (.adminCertificate, adminTlsCertificate), (.adminKey, adminTlsKey),
    ]
  }
}

struct ElectionFlags: ParsableArguments {
  @Option(
    help: """
      Leader election priority, from 0 to 255. The healthy node with the highest priority becomes \
      leader (default: 100).
      """)
  var priority: String?
  @Option(
    help: """
      The milliseconds without a message from the leader after which this node calls for an \
      election, from 50 to 10000. Use the same value on all nodes, well above the network's round \
      trip time (default: 200).
      """)
  var leaderTimeoutMs: String?

  var values: [(SettingName, String?)] {
    [(.priority, priority), (.leaderTimeout, leaderTimeoutMs)]
  }
}

struct SpaceFlags: ParsableArguments {
  @Option(
    help: """
      Reject orders while free disk space is below this many MiB; 0 disables the check (default: \
      256).
      """)
  var lowSpaceMib: String?
  @Option(
    help: """
      Keep up to this many MiB of log until a backup has archived it. Applies once a backup has \
      run (default: 4096).
      """)
  var unarchivedLogMib: String?

  var values: [(SettingName, String?)] {
    [(.lowSpace, lowSpaceMib), (.unarchivedLog, unarchivedLogMib)]
  }
}

struct HistoryFlags: ParsableArguments {
  @Option(
    help: """
      Move closed orders and trades to --history-archive after this many full days. They can \
      still be queried. 0 never moves them (default: 0).
      """)
  var historyDays: String?
  @Option(
    help: """
      Archive old history at s3://BUCKET/FOLDER, the same on all nodes. Region, endpoint and \
      credentials come from the standard AWS settings: AWS_REGION, AWS_ENDPOINT_URL, access keys, \
      a profile or a role (default: none).
      """)
  var historyArchive: String?
  @Option(
    help: """
      The least old history in MiB that moves to --history-archive at a time, up to 65536. Each move \
      leaves one index file, which every history query reads (default: 1024).
      """)
  var historyArchiveMib: String?

  var values: [(SettingName, String?)] {
    [
      (.historyDays, historyDays), (.historyArchive, historyArchive),
      (.historyArchiveSize, historyArchiveMib),
    ]
  }
}

struct LimitFlags: ParsableArguments {
  @Option(
    help: "The maximum request weight per IP address per minute (default: 6000).")
  var requestWeightPerMinute: String?
  @Option(
    name: .customLong("raw-requests-per-5-minutes"),
    help: "The maximum number of requests per IP address in 5 minutes (default: 300000).")
  var rawRequests: String?
  @Option(
    name: .customLong("websocket-attempts-per-5-minutes"),
    help: """
      The maximum number of WebSocket connection attempts per IP address in 5 minutes (default: \
      300).
      """)
  var connectionAttempts: String?
  @Option(
    help: "The maximum number of open HTTP connections per IP address (default: 1024).")
  var connectionsPerAddress: String?
  @Option(
    name: .customLong("websocket-connections-per-address"),
    help: "The maximum number of open WebSocket connections per IP address (default: 300).")
  var streamConnections: String?
  @Option(
    help: """
      The maximum number of messages per second that a client may send on a stream connection \
      (default: 5).
      """)
  var streamMessagesPerSecond: String?
  @Option(
    help: """
      Addresses or CIDR ranges of load balancers, such as 10.0.0.0/8,192.168.1.7. They must report \
      each client's address (default: none).
      """)
  var trustedProxies: String?
  @Option(
    help: """
      The ports to which the trusted proxies send the PROXY protocol: a list of client, admin and fix, or none. \
      Otherwise they send X-Forwarded-For to the client port (default: fix).
      """)
  var proxyProtocolPorts: String?

  var values: [(SettingName, String?)] {
    [
      (.requestWeight, requestWeightPerMinute), (.rawRequests, rawRequests),
      (.connectionAttempts, connectionAttempts), (.connections, connectionsPerAddress),
      (.streamConnections, streamConnections), (.streamMessages, streamMessagesPerSecond),
      (.trustedProxies, trustedProxies), (.proxyProtocolPorts, proxyProtocolPorts),
    ]
  }
}

struct WebFlags: ParsableArguments {
  @Option(
    help: "Whether to serve the trading page and the operator console: on or off (default: on).")
  var web: String?
  @Option(
    help: "Serve the web interface from this directory (default: the embedded files).")
  var webDir: String?
  @Option(
    help: """
      The directory containing the chart library, as created by scripts/web-assets.sh (default: \
      none).
      """)
  var webVendorDir: String?
  @Option(
    help: """
      A directory with the exchange's name, logo, accent colour, asset names and icons, links and \
      translations (default: none).
      """)
  var brandingDir: String?
  @Option(
    help: """
      The exchange's name in the web interface and in emails, 1 to 40 characters (default: \
      Castle).
      """)
  var webName: String?
  @Option(
    help: "An SVG file to show as the exchange's logo (default: the Castle logo).")
  var webLogo: String?
  @Option(help: "The page's link to customer support: an http(s) or mailto URL (default: none).")
  var webSupportUrl: String?
  @Option(
    help: "The page's link to the terms of service: an http(s) or mailto URL (default: none).")
  var webTermsUrl: String?
  @Option(help: "The page's link to the privacy policy: an http(s) or mailto URL (default: none).")
  var webPrivacyUrl: String?
  @Option(
    help: """
      The names under which customers see networks, such as 'BTC=Bitcoin,TRX=Tron (TRC20)' \
      (default: the networks' codes).
      """)
  var networkNames: String?
  @Option(
    help: """
      A comma-separated list of the nodes' direct URLs, which the page shows when it cannot reach \
      the exchange (default: none).
      """)
  var nodeUrls: String?
  @Option(
    help: """
      The domain to which customers' passkeys belong. Changing it makes existing passkeys unusable \
      (default: the host of --public-url, or localhost).
      """)
  var passkeyRpId: String?
  @Option(
    help: """
      The domain to which operators' passkeys belong. The console must be opened at it or below it \
      (default: localhost).
      """)
  var adminPasskeyRpId: String?
  @Option(
    help: """
      The proof of liabilities to serve, as written by 'exctl reserves build'. It can be replaced \
      while the node runs (default: none).
      """)
  var reservesFile: String?

  var values: [(SettingName, String?)] {
    [
      (.web, web), (.webFolder, webDir), (.webVendorFolder, webVendorDir), (.webName, webName),
      (.webLogo, webLogo), (.nodeURLs, nodeUrls), (.reservesFile, reservesFile),
      (.webSupportURL, webSupportUrl), (.webTermsURL, webTermsUrl), (.webPrivacyURL, webPrivacyUrl),
      (.networkNames, networkNames), (.brandingFolder, brandingDir), (.passkeyDomain, passkeyRpId),
      (.adminPasskeyDomain, adminPasskeyRpId),
    ]
  }
}

struct MailFlags: ParsableArguments {
  @Option(
    name: .customLong("mail-url"),
    help: """
      The SMTP server, as smtp://HOST:PORT or smtps://HOST:PORT. Requires --mail-from and \
      --public-url (default: none, which disables email).
      """)
  var mailURL: String?
  @Option(
    help: """
      The sender of emails, as ADDRESS or NAME <ADDRESS>. Without a name, emails show the exchange's. \
      Required with --mail-url.
      """)
  var mailFrom: String?
  @Option(
    help: "The user name for SMTP authentication (default: no authentication).")
  var mailUser: String?
  @Option(
    help: "A file (mode 0600) containing the SMTP password. Required with --mail-user.")
  var mailPasswordFile: String?
  @Option(
    name: .customLong("mail-ca-file"),
    help: """
      A PEM file of CA certificates for verifying the mail server (default: the system's trust \
      store).
      """)
  var mailCAFile: String?
  @Option(
    help: """
      The host name sent with EHLO (default: the host of --public-url if it is a domain name, \
      otherwise the domain of --mail-from).
      """)
  var mailHeloName: String?
  @Option(
    help: """
      The number of emails that the mail provider accepts in 24 hours, from all nodes together. \
      Sign-ups, password resets and emails about orders get only shares of it (default: 50000).
      """)
  var mailQuota: String?

  var values: [(SettingName, String?)] {
    [
      (.mailURL, mailURL), (.mailFrom, mailFrom), (.mailUser, mailUser),
      (.mailPasswordFile, mailPasswordFile), (.mailCAFile, mailCAFile),
      (.mailHeloName, mailHeloName), (.mailQuota, mailQuota),
    ]
  }
}

struct LogFlags: ParsableArguments {
  @Option(
    help: """
      The minimum severity to log: trace, debug, info, notice, warning or error (default: info).
      """)
  var logLevel: String?
  @Option(
    help: "The format of the server log and the access log: text or json (default: text).")
  var logFormat: String?
  @Option(
    help: """
      Log each client request to this file, or to standard output if it is '-' (default: none).
      """)
  var accessLog: String?
  @Option(
    help: """
      Log orders that take longer than this many milliseconds, with the time spent in each stage; \
      0 disables this (default: 0).
      """)
  var slowMs: String?

  var values: [(SettingName, String?)] {
    [
      (.logLevel, logLevel), (.logFormat, logFormat), (.accessLog, accessLog), (.slow, slowMs),
    ]
  }
}

/// The optional endpoints that the node serves or calls.
struct EndpointFlags: ParsableArguments {
  @OptionGroup(title: "FIX") var fix: FIXFlags
  @OptionGroup(title: "Tracing") var tracing: TraceFlags
  @OptionGroup(title: "Screening") var screening: ScreeningFlags
  @OptionGroup(title: "OpenID Connect") var openID: OpenIDFlags

  var values: [(SettingName, String?)] {
    fix.values + tracing.values + screening.values + openID.values
  }
}

struct TraceFlags: ParsableArguments {
  @Option(
    name: .customLong("trace-url"),
    help: """
      The OTLP/HTTP URL of an OpenTelemetry collector, such as http://127.0.0.1:4318. A URL \
      without a path uses /v1/traces (default: none, which disables tracing).
      """)
  var traceURL: String?
  @Option(
    help: """
      The fraction of writes to trace, from 0 to 1, among those without a traceparent header \
      (default: 0.01).
      """)
  var traceSampleRatio: String?
  @Option(
    help: """
      A file (mode 0600) of 'Name: value' lines, sent to the collector as HTTP headers (default: \
      none).
      """)
  var traceHeadersFile: String?
  @Option(
    name: .customLong("trace-ca-file"),
    help: """
      A PEM file of CA certificates for verifying the collector (default: the system's trust \
      store).
      """)
  var traceCAFile: String?

  var values: [(SettingName, String?)] {
    [
      (.traceURL, traceURL), (.traceRatio, traceSampleRatio),
      (.traceHeadersFile, traceHeadersFile), (.traceCAFile, traceCAFile),
    ]
  }
}
