# Scheduled backups. Configure the destination, then run kubectl apply -k deploy/kubernetes/backup:
#   kubectl create secret generic castle-backup --from-literal=BACKUP_TO=s3://BUCKET/castle \
#     --from-literal=AWS_REGION=REGION --from-literal=AWS_ACCESS_KEY_ID=... --from-literal=AWS_SECRET_ACCESS_KEY=...
# Add AWS_ENDPOINT_URL for a store other than Amazon S3. Omit the keys if the service account "default" has an
# IAM role. Set the same image here as in the base. In a new namespace, apply this before the base: only then do the
# nodes refuse to create an exchange while the destination holds one.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [backup.yaml]
images:
  - {name: castle, newName: castle, newTag: 0.7.0}
