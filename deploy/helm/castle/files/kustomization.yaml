# The pods' scripts, for a copy of release 0.4's deploy/kubernetes/base/kustomization.yaml, which names this directory.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
generatorOptions: {disableNameSuffixHash: true}
configMapGenerator:
  - name: castle
    files: [backup_guard.py, backup_ready.py, bootstrap.py, check.py, identity.py, join.py, journal.py, kube.py, pod.py,
            restore.py, secret_files.py, start.py, start.sh]
