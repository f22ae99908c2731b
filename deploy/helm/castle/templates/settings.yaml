{{- include "castle.prepare" . -}}
{{- include "castle.validate" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "castle.name" . }}
  labels: {{- include "castle.labels" (list . (include "castle.name" .)) | nindent 4 }}
data: {{- include "castle.files" . | nindent 2 }}
