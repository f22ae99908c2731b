apiVersion: v1
kind: Service
metadata:
  name: castle
  annotations:
    service.beta.kubernetes.io/aws-load-balancer-type: external
    service.beta.kubernetes.io/aws-load-balancer-scheme: internet-facing
    service.beta.kubernetes.io/aws-load-balancer-nlb-target-type: ip
    # The certificate for your domain. Also set public-url = https://NAME in castle.conf.
    service.beta.kubernetes.io/aws-load-balancer-ssl-cert: arn:aws:acm:REGION:ACCOUNT:certificate/ID
    service.beta.kubernetes.io/aws-load-balancer-ssl-ports: https
    # The controller's default policy accepts TLS 1.0.
    service.beta.kubernetes.io/aws-load-balancer-ssl-negotiation-policy: ELBSecurityPolicy-TLS13-1-2-2021-06
    # Each zone has one pod. Without this, the balancer's address in a zone would fail while that pod restarts.
    service.beta.kubernetes.io/aws-load-balancer-attributes: load_balancing.cross_zone.enabled=true
    # Rate limits apply per client address. Without this, all clients would share the load balancer's address.
    service.beta.kubernetes.io/aws-load-balancer-target-group-attributes: preserve_client_ip.enabled=true,deregistration_delay.timeout_seconds=30
    # Only ready pods are registered as targets. This check detects pods that disappear.
    service.beta.kubernetes.io/aws-load-balancer-healthcheck-protocol: http
    service.beta.kubernetes.io/aws-load-balancer-healthcheck-path: /api/v3/ping
    service.beta.kubernetes.io/aws-load-balancer-healthcheck-interval: "5"
spec:
  type: LoadBalancer
  ports:
    - {name: http, port: 80, $patch: delete}
    - {name: https, port: 443, targetPort: http}
