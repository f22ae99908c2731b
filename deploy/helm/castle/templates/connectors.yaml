{{/* (list $ NAME) */}}
{{- define "castle.connectorPod" -}}
{{- $ := first . -}}
{{- $key := index . 1 -}}
{{- $connector := get $.Values.connectors $key -}}
{{- $name := printf "%s-connector-%s" (include "castle.name" $) $key -}}
{{- $backup := $.Values.backup -}}
metadata:
  labels:
    {{- include "castle.labels" (list $ $name) | nindent 4 }}
    connector: {{ include "castle.name" $ }}
  annotations:
    kubectl.kubernetes.io/default-container: excustody
    checksum/settings: {{ include "castle.connectorConfig" (list $ $key) | sha256sum | quote }}
    prometheus.io/scrape: "true"
    prometheus.io/port: "7089"
spec:
  {{- if and $backup.enabled (not $backup.existingSecret) }}
  serviceAccountName: {{ include "castle.accountName" (list $ $backup.serviceAccount (printf "%s-backup" (include "castle.name" $))) }}
  {{- end }}
  automountServiceAccountToken: false
  {{- include "castle.pod" $ | nindent 2 }}
  containers:
    - name: excustody
      {{- include "castle.container" $ | nindent 6 }}
      command: [/etc/castle/start.py, connector, {{ quote $key }}]
      ports:
        - {name: metrics, containerPort: 7089}
      readinessProbe:
        httpGet: {path: /health, port: metrics}
        periodSeconds: 5
      resources:
        {{- $default := dict "requests" (dict "cpu" "50m" "memory" "128Mi") "limits" (dict "memory" "1Gi") }}
        {{- $connector.resources | default $default | toYaml | nindent 8 }}
      volumeMounts:
        - {name: journal, mountPath: /var/lib/castle}
        {{- include "castle.mounts" $ | nindent 8 }}
    {{- if $backup.enabled }}
    - name: backup
      {{- include "castle.container" $ | nindent 6 }}
      command: [/etc/castle/journal.py, save, --keep, {{ quote $backup.keep }}]
      {{- with include "castle.storeEnvFrom" $backup }}
      {{- . | nindent 6 }}
      {{- end }}
      env:
        - name: NAMESPACE
          valueFrom:
            fieldRef: {fieldPath: metadata.namespace}
        - {name: JOURNAL_NAME, value: $(NAMESPACE).{{ $name }}}
        {{- include "castle.backupEnv" $ | replace "\n" "\n        " }}
      readinessProbe:
        exec: {command: [test, -e, /dev/shm/journal-is-saved]}
        periodSeconds: 5
      resources: {{- toYaml $backup.resources | nindent 8 }}
      volumeMounts:
        - {name: journal, mountPath: /var/lib/castle}
        - {name: settings, mountPath: /etc/castle}
        {{- if $backup.caSecret }}
        - {name: store-ca, mountPath: /etc/castle-secrets}
        {{- end }}
    {{- end }}
  volumes:
    {{- include "castle.settingsVolume" $ | nindent 4 }}
    {{- include "castle.secretVolumes" (list $ (include "castle.connectorSecrets" (list $ $key)) "client") | nindent 4 }}
    {{- if and $backup.enabled $backup.caSecret }}
    - name: store-ca
      secret: {secretName: {{ quote $backup.caSecret }}, items: [{key: ca.crt, path: store-ca.crt}]}
    {{- end }}
{{- end -}}

{{- include "castle.prepare" . -}}
{{- range $key, $connector := .Values.connectors }}
{{- $name := printf "%s-connector-%s" (include "castle.name" $) $key }}
---
# A StatefulSet never runs two pods at once, which could pay a withdrawal twice. Its claim outlives the release.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "castle.labels" (list $ $name) | nindent 4 }}
spec:
  replicas: 1
  serviceName: {{ $name }}
  # With the other policy, an update would never replace a pod that is not ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: {{ $name }}}
  template: {{- include "castle.patchedPod" (list $ "connectors" (include "castle.connectorPod" (list $ $key))) | nindent 4 }}
  volumeClaimTemplates:
    - metadata:
        name: journal
      spec:
        accessModes: [ReadWriteOnce]
        {{- include "castle.claim" (merge (deepCopy ($connector.volume | default dict)) (dict "size" "10Gi")) | nindent 8 }}
{{- end }}
