{{/* Identifies the destination, so that the voters accept no listing of another one. */}}
{{- define "castle.backupMark" -}}
{{- print .Release.Namespace (include "castle.name" .) (pick .Values.backup "url" "endpoint" "existingSecret" | toJson) | sha256sum | trunc 16 -}}
{{- end -}}

{{- define "castle.backupPod" -}}
{{- $name := printf "%s-backup" (include "castle.name" .) -}}
{{- $backup := .Values.backup -}}
metadata:
  labels: {{- include "castle.labels" (list . $name) | nindent 4 }}
  annotations:
    kubectl.kubernetes.io/default-container: exctl
spec:
  serviceAccountName: {{ include "castle.accountName" (list . $backup.serviceAccount $name) }}
  automountServiceAccountToken: false
  {{- include "castle.pod" . | nindent 2 }}
  # Until the exchange exists, this container tells the voters which exchanges the destination holds.
  initContainers:
    - name: guard
      {{- include "castle.container" . | nindent 6 }}
      command: [/etc/castle/backup_guard.py, {{ include "castle.backupMark" . | quote }}]
      {{- with $backup.existingSecret }}
      envFrom:
        - secretRef: {name: {{ quote . }}, optional: true}
      {{- end }}
      env:
        {{- include "castle.adminEnv" . | nindent 8 }}
        {{- include "castle.backupEnv" . | replace "\n" "\n        " }}
      resources: {{- toYaml $backup.resources | nindent 8 }}
      volumeMounts: {{- include "castle.mounts" . | nindent 8 }}
  containers:
    - name: exctl
      {{- include "castle.container" . | nindent 6 }}
      command: [exctl, backup, run, --to, $(BACKUP_TO), --every, {{ $backup.every }}, --keep, {{ $backup.keep }}]
      {{- with include "castle.storeEnvFrom" $backup }}
      {{- . | nindent 6 }}
      {{- end }}
      env:
        {{- include "castle.adminEnv" . | nindent 8 }}
        {{- include "castle.backupEnv" . | replace "\n" "\n        " }}
      readinessProbe:
        exec: {command: [/etc/castle/backup_ready.py]}
        periodSeconds: 15
        timeoutSeconds: 10
      resources: {{- toYaml $backup.resources | nindent 8 }}
      volumeMounts: {{- include "castle.mounts" . | nindent 8 }}
  volumes:
    {{- include "castle.settingsVolume" . | nindent 4 }}
    {{- include "castle.secretVolumes" (list $ (include "castle.toolSecrets" (list . "backup" $backup)) "client") | nindent 4 }}
{{- end -}}

{{- define "castle.backupService" -}}
{{- $name := printf "%s-backup" (include "castle.name" .) -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "castle.labels" (list . $name) | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: {{ $name }}}
  ports:
    - {name: guard, port: 7082}
{{- end -}}

{{- include "castle.prepare" . -}}
{{- if .Values.backup.enabled -}}
{{- $name := printf "%s-backup" (include "castle.name" .) -}}
{{- with include "castle.account" (list . .Values.backup.serviceAccount $name) -}}
{{ . }}
{{ end -}}
# While this exists, the voters found an exchange only if the destination holds none but those in `exchanges`.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "castle.labels" (list . $name) | nindent 4 }}
data:
  destination: {{ include "castle.backupMark" . | quote }}
  exchanges: {{ join " " .Values.backup.existingExchanges | quote }}
---
{{ include "castle.patched" (list (include "castle.backupService" .) .Values.patches.services.backup) }}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "castle.labels" (list . $name) | nindent 4 }}
spec:
  podSelector:
    matchLabels: {app: {{ $name }}}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 7082}]
      from:
        - podSelector:
            matchLabels: {app: {{ include "castle.name" . }}}
{{- end }}
---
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
  template: {{- include "castle.patchedPod" (list . "backup" (include "castle.backupPod" .)) | nindent 4 }}
{{- end }}
