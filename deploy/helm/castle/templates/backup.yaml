{{- if .Values.backup.enabled -}}
{{- $name := printf "%s-backup" (include "castle.name" .) -}}
{{- $backup := .Values.backup -}}
{{- with include "castle.account" (list . $backup.serviceAccount $name) -}}
{{ . }}
{{ end -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: {{- include "castle.labels" (list . $name) | nindent 4 }}
spec:
  replicas: 1
  selector:
    matchLabels: {app: {{ $name }}}
  # The readiness probe could not distinguish the old pod's progress from the new one's. The nodes keep the log meanwhile.
  strategy:
    rollingUpdate: {maxUnavailable: 1, maxSurge: 0}
  # The first snapshot can take hours.
  progressDeadlineSeconds: 86400
  template:
    metadata:
      labels: {{- include "castle.labels" (list . $name) | nindent 8 }}
    spec:
      serviceAccountName: {{ include "castle.accountName" (list . $backup.serviceAccount $name) }}
      automountServiceAccountToken: false
      {{- include "castle.pod" . | nindent 6 }}
      containers:
        - name: exctl
          {{- include "castle.container" . | nindent 10 }}
          command: [exctl, backup, run, --to, $(BACKUP_TO), --every, {{ $backup.every }}, --keep, {{ $backup.keep }}]
          {{- with include "castle.storeEnvFrom" $backup }}
          {{- . | nindent 10 }}
          {{- end }}
          env:
            {{- include "castle.adminEnv" . | nindent 12 }}
            {{- include "castle.env" (dict "BACKUP_TO" $backup.url) | replace "\n" "\n            " }}
            {{- include "castle.storeEnv" $backup | replace "\n" "\n            " }}
          readinessProbe:
            exec: {command: [/etc/castle/backup_ready.py]}
            periodSeconds: 15
            timeoutSeconds: 10
          resources: {{- toYaml $backup.resources | nindent 12 }}
          volumeMounts: {{- include "castle.mounts" . | nindent 12 }}
      volumes:
        {{- include "castle.settingsVolume" . | nindent 8 }}
        {{- include "castle.secretsVolume" (list (include "castle.toolSecrets" (list . "backup" $backup)) false) | nindent 8 }}
{{- end }}
