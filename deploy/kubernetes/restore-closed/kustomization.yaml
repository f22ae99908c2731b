# The job of ../restore, which also keeps customers out and stops any returning node of the old cluster; see
# docs/operating/after-restore.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../restore]
patches:
  - target: {kind: Job, name: castle-restore}
    patch: |
      - {op: add, path: /spec/template/spec/containers/0/args/-, value: --closed}
      - {op: add, path: /spec/template/spec/containers/0/args/-, value: --successor}
