{{- include "castle.prepare" . -}}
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
        {{- with $.Values.regions.local }}
        # The pods of all regions have the same names.
        - {action: replace, targetLabel: instance, sourceLabels: [instance], replacement: "{{ . }}/$1"}
        {{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- if .Values.monitoring.rules.enabled }}
{{- $spec := .Files.Get "files/castle.rules.yaml" | fromYaml }}
{{- range $group := $spec.groups }}
  {{- range $rule := $group.rules }}
    {{- /* A pod that is pending or deleted is no target, so it has no series `up` at all. */}}
    {{- if and (eq $rule.alert "CastleConnectorDown") $monitor.enabled }}
      {{- range $key, $_ := $.Values.connectors }}
        {{- $_ = set $rule "expr" (printf "%s or absent(up{job=\"castle-custody\", instance=\"%s-connector-%s-0\"})" $rule.expr $name $key) }}
      {{- end }}
    {{- end }}
    {{- with $.Values.monitoring.rules.runbookUrl }}
      {{- $_ := set $rule.annotations "runbook_url" (printf "%s#%s" . (lower $rule.alert)) }}
    {{- end }}
  {{- end }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels:
    {{- merge (deepCopy .Values.monitoring.rules.labels) (include "castle.labels" (list . $name) | fromYaml) | toYaml | nindent 4 }}
spec: {{- toYaml $spec | nindent 2 }}
{{- end }}
