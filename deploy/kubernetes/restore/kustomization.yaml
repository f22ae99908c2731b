# Restores a backup when all three volumes are empty; see docs/operating/kubernetes.md. It reads the Secret castle-backup,
# whose credentials must then permit reading snapshots. Set the same image here as in the base.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [restore.yaml]
images:
  - {name: castle, newName: castle, newTag: 0.7.0}
