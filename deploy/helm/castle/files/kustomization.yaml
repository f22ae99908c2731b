# Shares the pods' scripts with deploy/kubernetes.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
generatorOptions: {disableNameSuffixHash: true}
configMapGenerator:
  - name: castle
    files: [backup_ready.py, bootstrap.py, identity.py, join.py, kube.py, pod.py, restore.py, secret_files.py, start.py,
            start.sh]
