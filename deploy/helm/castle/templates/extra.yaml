{{- include "castle.prepare" . -}}
{{- range .Values.extraObjects }}
---
{{ toYaml . }}
{{- end }}
