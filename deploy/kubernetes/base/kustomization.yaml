# A three-node cluster: kubectl apply -k deploy/kubernetes/base (see docs/operating/kubernetes.md).
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [services.yaml, nodes.yaml, scripts.yaml]
images:
  - {name: castle, newName: castle, newTag: 0.7.0}
# Without a hash suffix, editing a setting restarts no pod. The change applies when a pod is next recreated.
generatorOptions: {disableNameSuffixHash: true}
configMapGenerator:
  - name: castle
    behavior: merge
    files: [castle.conf]
