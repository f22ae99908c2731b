{{- $name := include "castle.name" . -}}
{{- $monitor := .Values.monitoring.podMonitor -}}
{{- if $monitor.enabled }}
{{- /* The alert rules expect these job names. */}}
{{- range $job, $label := dict "castle" "customers" "castle-custody" "connector" }}
{{- if or (eq $job "castle") $.Values.connectors }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}{{ trimPrefix "castle" $job }}
  labels:
    {{- merge (deepCopy $monitor.labels) (include "castle.labels" (list $ $name) | fromYaml) | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels: { {{- $label }}: {{ $name }}}
  podMetricsEndpoints:
    - port: {{ ternary "admin" "metrics" (eq $job "castle") }}
      interval: {{ $monitor.interval }}
      {{- if and (eq $job "castle") (include "castle.https" $) }}
      scheme: https
      tlsConfig:
        serverName: {{ $name }}-0.{{ $name }}-nodes.{{ $.Release.Namespace }}.svc
        ca:
          secret: {name: {{ quote $.Values.tls.existingSecret }}, key: ca.crt}
      {{- end }}
      relabelings:
        - {action: replace, targetLabel: job, replacement: {{ $job }}}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- end }}
{{- end }}
{{- end }}
{{- if .Values.monitoring.rules.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels:
    {{- merge (deepCopy .Values.monitoring.rules.labels) (include "castle.labels" (list . $name) | fromYaml) | toYaml | nindent 4 }}
spec: {{- .Files.Get "files/castle.rules.yaml" | nindent 2 }}
{{- end }}
