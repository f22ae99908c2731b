# Values for Amazon EKS: one voter and volume per zone, and Network Load Balancers that preserve client addresses.
# They require the AWS Load Balancer Controller, the EBS CSI driver, and worker nodes in three zones.
#
# Add your own file with publicUrl and the certificate's annotation.
nodes:
  requireZones: true
  volume: {storageClass: castle}
readers:
  volume: {storageClass: castle-readers}

service:
  type: LoadBalancer
  port: 443
  annotations:
    <<: &balancer
      service.beta.kubernetes.io/aws-load-balancer-type: external
      service.beta.kubernetes.io/aws-load-balancer-scheme: internet-facing
      service.beta.kubernetes.io/aws-load-balancer-nlb-target-type: ip
      # Each zone has one voter. Without this, the balancer's address in a zone would fail while that pod restarts.
      service.beta.kubernetes.io/aws-load-balancer-attributes: load_balancing.cross_zone.enabled=true
      # Rate limits apply per client address. Without this, all clients would share the load balancer's address.
      service.beta.kubernetes.io/aws-load-balancer-target-group-attributes: preserve_client_ip.enabled=true,deregistration_delay.timeout_seconds=30
      # Only ready pods are registered as targets. This check detects pods that disappear.
      service.beta.kubernetes.io/aws-load-balancer-healthcheck-protocol: http
      service.beta.kubernetes.io/aws-load-balancer-healthcheck-port: "8081"
      service.beta.kubernetes.io/aws-load-balancer-healthcheck-path: /api/v3/ping
      service.beta.kubernetes.io/aws-load-balancer-healthcheck-interval: "5"
    # The certificate for your domain.
    service.beta.kubernetes.io/aws-load-balancer-ssl-cert: arn:aws:acm:REGION:ACCOUNT:certificate/ID
    service.beta.kubernetes.io/aws-load-balancer-ssl-ports: https
    # The controller's default policy accepts TLS 1.0.
    service.beta.kubernetes.io/aws-load-balancer-ssl-negotiation-policy: ELBSecurityPolicy-TLS13-1-2-2021-06

# The balancer terminates TLS for HTTP, and passes FIX through.
tls:
  ports: fix
fix:
  service:
    type: LoadBalancer
    annotations: *balancer

extraObjects:
  - apiVersion: storage.k8s.io/v1
    kind: StorageClass
    metadata: {name: castle}
    provisioner: ebs.csi.aws.com
    parameters: {type: gp3, encrypted: "true"}
    # Creates the volume in the zone where its pod is scheduled.
    volumeBindingMode: WaitForFirstConsumer
    allowVolumeExpansion: true
    reclaimPolicy: Retain
  - apiVersion: storage.k8s.io/v1
    kind: StorageClass
    metadata: {name: castle-readers}
    provisioner: ebs.csi.aws.com
    parameters: {type: gp3, encrypted: "true"}
    volumeBindingMode: WaitForFirstConsumer
    reclaimPolicy: Delete
