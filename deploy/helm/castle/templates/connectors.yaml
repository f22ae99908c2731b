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
  template:
    metadata:
      labels:
        {{- include "castle.labels" (list $ $name) | nindent 8 }}
        connector: {{ include "castle.name" $ }}
      annotations:
        checksum/settings: {{ include "castle.connectorConfig" (list $ $key) | sha256sum | quote }}
        prometheus.io/scrape: "true"
        prometheus.io/port: "7089"
    spec:
      automountServiceAccountToken: false
      {{- include "castle.pod" $ | nindent 6 }}
      containers:
        - name: excustody
          {{- include "castle.container" $ | nindent 10 }}
          command: [/etc/castle/start.py, connector, {{ quote $key }}]
          ports:
            - {name: metrics, containerPort: 7089}
          readinessProbe:
            httpGet: {path: /health, port: metrics}
            periodSeconds: 5
          resources:
            {{- $default := dict "requests" (dict "cpu" "50m" "memory" "128Mi") "limits" (dict "memory" "1Gi") }}
            {{- $connector.resources | default $default | toYaml | nindent 12 }}
          volumeMounts:
            - {name: journal, mountPath: /var/lib/castle}
            {{- include "castle.mounts" $ | nindent 12 }}
      volumes:
        {{- include "castle.settingsVolume" $ | nindent 8 }}
        {{- include "castle.secretsVolume" (list (include "castle.connectorSecrets" (list $ $key)) false) | nindent 8 }}
  volumeClaimTemplates:
    - metadata:
        name: journal
      spec:
        accessModes: [ReadWriteOnce]
        {{- include "castle.claim" (merge (deepCopy ($connector.volume | default dict)) (dict "size" "10Gi")) | nindent 8 }}
{{- end }}
