# Three nodes on a Kubernetes cluster: kubectl apply -k deploy/kubernetes/base (docs/DEPLOY.md has the steps around it).
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [services.yaml, nodes.yaml]
images:
  - {name: castle, newName: castle, newTag: 0.3.0}
# Without hashes in their names: a changed setting restarts nobody; it holds when a pod is deleted next.
generatorOptions: {disableNameSuffixHash: true}
configMapGenerator:
  - name: castle
    literals: [ids=1 2 3]
    files: [castle.conf, start.sh]
