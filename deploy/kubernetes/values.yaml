# The chart's values from which `make manifests` generates the manifests in this directory.
# Clusters that were installed from them depend on the volume size, the update strategy and the service account.
existingSecret: castle
nodes:
  volume: {size: 50Gi}
  updateStrategy: OnDelete
  serviceAccount: {create: false}
readers:
  enabled: true
  volume: {size: 50Gi, emptyDir: true}
backup:
  enabled: true
  existingSecret: castle-backup
  serviceAccount: {create: false}
restore:
  serviceAccount: {create: false}
