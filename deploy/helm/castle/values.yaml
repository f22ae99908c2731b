# The values of the Castle chart. docs/operating/kubernetes.md is the guide.

image:
  # A released chart names its image here. Otherwise, build one from deploy/docker/Dockerfile.
  repository: castle
  # Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  # The names of Secrets with registry credentials.
  pullSecrets: []

# The name of the StatefulSet, and the prefix of all other objects. Default: the release's name, followed by "-castle"
# unless it contains that word.
fullnameOverride: ""

# The assets and markets of a new exchange, as JSON: --set-file genesis=genesis.json. Default: the key genesis.json of
# the cluster's Secret, or else the output of `exctl genesis` under the name of the StatefulSet.
genesis: ""

# A Secret with the keys cluster.secret and admin.token. Default: a generated Secret with the name of the StatefulSet.
existingSecret: ""
# Further Secrets for the nodes. Each key appears as the file /dev/shm/castle/KEY, for settings such as
# trace-headers-file.
extraSecrets: []

# The URL at which customers reach the exchange. Default with an Ingress that has a certificate: https://HOST.
publicUrl: ""
# The addresses or CIDR ranges from which an ingress controller or proxy connects. They may claim any client address.
# Default with ingress.controllerNamespace: all private ranges.
trustedProxies: []
# Other settings of exnode, without the leading dashes, such as `log-format: json`. See docs/reference/configuration.md.
settings: {}

branding:
  # A ConfigMap with the files of the branding directory. See docs/operating/branding.md.
  existingConfigMap: ""

# The voters of this release: three, unless regions.voters is set.
nodes:
  # Neither value can change after installation. docs/operating/deploy.md explains how to choose the size.
  volume: {size: 100Gi, storageClass: ""}
  resources:
    requests: {cpu: "1", memory: 2Gi}
    limits: {memory: 4Gi}
  # The pods always run on different workers, and prefer different zones. If true, each requires its own zone.
  requireZones: false
  # With OnDelete, a pod changes only when you delete it.
  updateStrategy: RollingUpdate
  # The read replicas use this service account too. Give it access to the history archive.
  serviceAccount: {create: true, name: "", annotations: {}}
  podAnnotations: {}

# One exchange in several regions, with one release of the same name in each. Only `local` differs between them.
regions:
  # The region of this release.
  local: ""
  # The only region whose release runs the connectors, the webhooks and a restore.
  primary: ""
  # The three or five voters of all regions. A region's entries are its pods NAME-0 and NAME-1, in that order. `host` is
  # a DNS name or IPv4 address that leads to the Service of that pod from every region. `priority` is optional, and
  # overrides settings.priority. For example:
  #
  #   - {region: a, host: castle-0.a.castle.internal, priority: 200}
  voters: []
  # The CIDR ranges from which the regions connect to the peer and admin ports.
  networks: []
  # The Service of each voter, which has the name of its pod. patches.services.voters applies to it.
  service: {type: ClusterIP, annotations: {}}

# These apply to all pods.
nodeSelector: {}
tolerations: []
priorityClassName: ""

# The Service for the REST API, WebSockets and the trading page.
service:
  type: ClusterIP
  # Default: 443 if the nodes use TLS on this port, otherwise 80.
  port: null
  # Rate limits apply per client address, which most load balancers preserve only with "Local".
  externalTrafficPolicy: ""
  annotations: {}
  # If true, this Service and that of FIX lead to no pod. Use it to keep customers out after a restore.
  suspended: false

ingress:
  enabled: false
  className: ""
  # The namespace of the ingress controller. The NetworkPolicy then admits only its pods to the client port.
  controllerNamespace: ""
  host: ""
  # A Secret of type kubernetes.io/tls for the host.
  tlsSecret: ""
  annotations: {}

# Limits the peer port to the nodes, and the admin port to this namespace and those labelled castle-metrics=yes.
networkPolicy:
  enabled: true

tls:
  # A Secret of type kubernetes.io/tls, for the FIX and client ports. Renewals need no restart. The admin port always has
  # TLS: unless `ports` is "all", it uses the Secret NAME-admin-tls, which the chart generates in a single region.
  existingSecret: ""
  # "fix" uses the certificate only for FIX. "all" uses it on the client and admin ports too. The Secret then needs the
  # key ca.crt, and the certificate must also name *.NAME-nodes.NAMESPACE.svc. Default: "all", or "fix" if both FIX and
  # an Ingress without an annotation for backend TLS are enabled.
  ports: ""

# Order entry on port 9000 and market data on port 9001 of the Service NAME-fix. Requires tls.existingSecret.
fix:
  enabled: false
  service: {type: ClusterIP, externalTrafficPolicy: "", annotations: {}}

# Below, each caSecret names a Secret whose key ca.crt replaces the system's certificate authorities.

mail:
  # smtp://HOST:PORT or smtps://HOST:PORT, which enables email. Requires `from` and a public URL.
  url: ""
  from: ""
  user: ""
  # A Secret with the key password. Required with `user`.
  existingSecret: ""
  caSecret: ""

oidc:
  # The issuer URL, which enables OpenID Connect. Requires clientId, existingSecret and a public URL.
  issuer: ""
  clientId: ""
  label: ""
  # A Secret with the key client-secret.
  existingSecret: ""
  caSecret: ""

# In the next three sections, existingSecret names a Secret whose keys become environment variables, usually
# AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Leave it empty if the service account has a role. Set `region` for
# Amazon S3, or `endpoint` for another store.

# Continuous backups, and hourly copies of the connectors' journals.
backup:
  # Default: true if `url` is set.
  enabled: null
  # s3://BUCKET/FOLDER. Default: the key BACKUP_TO of existingSecret.
  url: ""
  region: ""
  endpoint: ""
  existingSecret: ""
  caSecret: ""
  every: 24h
  keep: 30d
  # A new exchange is created only if the destination holds no backup, or only those of the exchanges with these ids.
  existingExchanges: []
  serviceAccount: {create: true, name: "", annotations: {}}
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 512Mi}

# Restores a backup when all three volumes are empty. Disable it again afterwards.
restore:
  enabled: false
  # If true, the job restores to a temporary volume like a read replica's, and leaves the exchange alone.
  dryRun: false
  # Keeps customers out until an operator runs `exctl restore open`.
  closed: false
  # Stops any node of the old cluster that meets the restored one. A dry run ignores it.
  successor: false
  # Each of these five defaults to the value in `backup`. The credentials need the permission to read snapshots.
  url: ""
  region: ""
  endpoint: ""
  existingSecret: ""
  caSecret: ""
  # The point in time, such as 2030-12-31T18:00:00Z, or the log index. Default: the end of the backup.
  toTime: ""
  toIndex: null
  # The exchange id, if the destination holds several.
  exchange: ""
  # The numbers of erased users, if the log after the restored point is missing.
  erasedUsers: []
  serviceAccount: {create: true, name: "", annotations: {}}
  resources:
    requests: {cpu: 100m, memory: 1Gi}
    limits: {memory: 4Gi}

# The history archive.
archive:
  # s3://BUCKET/FOLDER, which enables the archive.
  url: ""
  region: ""
  endpoint: ""
  existingSecret: ""
  caSecret: ""
  # The age in days at which history moves.
  days: 7

# Read replicas, which serve customers but never vote.
readers:
  enabled: false
  # The number of replicas without autoscaling.
  replicas: 1
  # Requires the metrics server.
  autoscaling: {enabled: true, minReplicas: 1, maxReplicas: 8, cpuPercent: 60}
  # Each volume is deleted with its pod. With emptyDir, `kubectl drain` needs --delete-emptydir-data.
  volume: {size: 100Gi, storageClass: "", emptyDir: false}
  resources:
    requests: {cpu: "1", memory: 2Gi}
    limits: {memory: 4Gi}

# The proof of liabilities, on a ReadWriteMany volume that all nodes mount.
reserves:
  enabled: false
  # The volume must have space for a snapshot while a proof is built.
  existingClaim: ""
  volume: {size: 100Gi, storageClass: ""}
  # A cron schedule in UTC. Without one, proofs are built only on request.
  schedule: ""
  # Further arguments of `exctl reserves build`, such as ["--wallet-address", "BTC=bc1q..."].
  args: []
  resources:
    requests: {cpu: 100m, memory: 512Mi}
    limits: {memory: 4Gi}

# Chain connectors by name. The chart does not run the chain nodes. For example:
#
#   ltc:
#     # A Secret with the keys token (the service's token) and rpc-cookie (USER:PASSWORD), or for Ethereum mnemonic.
#     existingSecret: ltc
#     # For Ethereum, the further keys of that Secret: rpc-url, second-rpc-url or rpc-ca.
#     secretKeys: []
#     # The settings of excustody, except those for files, the admin URLs and metrics.
#     settings: {asset: LTC, network: LTC, chain: main, rpc-url: "http://litecoind:9332"}
#     # Optional. The volume holds the journal.
#     volume: {size: 10Gi, storageClass: ""}
#     resources: {}
connectors: {}

# Exporters that deliver events as webhooks, by name. For example:
#
#   books:
#     url: https://books.example/castle
#     # A Secret with the keys token (of a service with the reporting role) and secret (whsec_...).
#     existingSecret: books
#     # Optional: the event types, a Secret with the receiver's ca.crt, and the volume for the position.
#     types: ["customer*", fundsMoved]
#     caSecret: ""
#     volume: {size: 1Gi, storageClass: ""}
#     resources: {}
webhooks: {}

# These require the Prometheus Operator. Give them the labels that your Prometheus selects.
monitoring:
  podMonitor: {enabled: false, interval: 15s, labels: {}}
  # runbookUrl is the address of docs/operating/alerts.md, to which each alert then links.
  rules: {enabled: false, labels: {}, runbookUrl: ""}

# The job that checks the values before each change, and the pod of `helm test`.
preflight:
  resources:
    requests: {cpu: 10m, memory: 64Mi}
    limits: {cpu: 500m, memory: 256Mi}

# Changes to the pod templates and Services. Maps are merged, and null removes a key. A list whose items have a name is
# merged by that name, in which "*" stands for every item. Other lists are replaced. For example:
#
#   pods:
#     all:
#       metadata: {labels: {team: exchange}}
#       spec: {containers: [{name: "*", env: [{name: https_proxy, value: "http://proxy:3128"}]}]}
#   services:
#     customers: {spec: {type: LoadBalancer, loadBalancerSourceRanges: [192.0.2.0/24]}}
patches:
  pods: {all: {}, nodes: {}, readers: {}, backup: {}, restore: {}, reserves: {}, connectors: {}, webhooks: {}, preflight: {}, test: {}}
  services: {customers: {}, fix: {}, nodes: {}, backup: {}}

# Further objects to install with the release.
extraObjects: []
