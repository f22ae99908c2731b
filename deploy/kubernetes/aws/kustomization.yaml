# EKS overlay: one node and volume per zone, and a Network Load Balancer that terminates TLS and preserves client
# addresses. Requires the AWS Load Balancer Controller, the EBS CSI driver, and worker nodes in three zones.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../base, disks.yaml]
patches:
  - target: {kind: Service, name: castle}
    patch: |
      - {op: remove, path: /spec/ports/0}
  - path: balancer.yaml
  - target: {kind: StatefulSet, name: castle}
    patch: |
      - {op: replace, path: /spec/template/spec/topologySpreadConstraints/0/whenUnsatisfiable, value: DoNotSchedule}
      - {op: add, path: /spec/template/spec/topologySpreadConstraints/0/minDomains, value: 3}
      - {op: add, path: /spec/volumeClaimTemplates/0/spec/storageClassName, value: castle}
