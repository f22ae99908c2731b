{{- $name := include "castle.name" . -}}
{{- $port := include "castle.servicePort" . -}}
# The client service. It routes only to ready nodes.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "castle.labels" (list . $name) | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- include "castle.customerService" (list . .Values.service) | nindent 2 }}
  ports:
    - {name: {{ ternary "https" "http" (eq $port "443") }}, port: {{ $port }}, targetPort: http}
