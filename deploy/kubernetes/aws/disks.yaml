apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: castle
provisioner: ebs.csi.aws.com
parameters: {type: gp3, encrypted: "true"}
# Creates the volume in the zone where its pod is scheduled.
volumeBindingMode: WaitForFirstConsumer
allowVolumeExpansion: true
reclaimPolicy: Retain
