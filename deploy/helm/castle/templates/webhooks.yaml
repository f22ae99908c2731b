{{/* (list $ NAME) */}}
{{- define "castle.webhookPod" -}}
{{- $ := first . -}}
{{- $webhook := get $.Values.webhooks (index . 1) -}}
metadata:
  labels: {{- include "castle.labels" (list $ (printf "%s-webhook-%s" (include "castle.name" $) (index . 1))) | nindent 4 }}
spec:
  automountServiceAccountToken: false
  # The exporter needs no cleanup, and as a container's first process it would ignore SIGTERM.
  terminationGracePeriodSeconds: 1
  {{- include "castle.pod" $ | nindent 2 }}
  containers:
    - name: export
      {{- include "castle.container" $ | nindent 6 }}
      command:
        - exctl
        - events
        - export
        - --follow
        - {{ print "--to=" $webhook.url | quote }}
        - --secret-file=/etc/castle-secrets/secret
        - --position-file=/var/lib/castle/position
        {{- range $webhook.types }}
        - {{ print "--type=" . | quote }}
        {{- end }}
        {{- if $webhook.caSecret }}
        - --receiver-ca=/etc/castle-secrets/receiver-ca.crt
        {{- end }}
      env: {{- include "castle.adminEnv" $ | nindent 8 }}
      resources:
        {{- $default := dict "requests" (dict "cpu" "10m" "memory" "64Mi") "limits" (dict "memory" "256Mi") }}
        {{- $webhook.resources | default $default | toYaml | nindent 8 }}
      volumeMounts:
        - {name: position, mountPath: /var/lib/castle}
        {{- include "castle.secretMounts" $ | nindent 8 }}
  volumes:
    {{- include "castle.secretVolumes" (list $ (include "castle.webhookSecrets" .) "client") | nindent 4 }}
{{- end -}}

{{- include "castle.prepare" . -}}
{{- range $key, $webhook := .Values.webhooks }}
{{- $name := printf "%s-webhook-%s" (include "castle.name" $) $key }}
---
# A StatefulSet never runs two pods at once, which would deliver events out of order.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "castle.labels" (list $ $name) | nindent 4 }}
spec:
  replicas: 1
  serviceName: {{ $name }}
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: {{ $name }}}
  template: {{- include "castle.patchedPod" (list $ "webhooks" (include "castle.webhookPod" (list $ $key))) | nindent 4 }}
  volumeClaimTemplates:
    - metadata:
        name: position
      spec:
        accessModes: [ReadWriteOnce]
        {{- include "castle.claim" (merge (deepCopy ($webhook.volume | default dict)) (dict "size" "1Gi")) | nindent 8 }}
{{- end }}
