{{- define "castle.service" -}}
{{- $name := include "castle.name" . -}}
{{- $port := include "castle.servicePort" . -}}
{{- /* Ingress controllers and the annotation for AWS select the protocol by the port's name. */ -}}
{{- $sslPorts := get .Values.service.annotations "service.beta.kubernetes.io/aws-load-balancer-ssl-ports" -}}
{{- $isSecure := or (eq $port "443") (ne (include "castle.https" .) "") (contains "https" $sslPorts) -}}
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
    - {name: {{ ternary "https" "http" $isSecure }}, port: {{ $port }}, targetPort: http}
{{- end -}}

{{- include "castle.prepare" . -}}
{{ include "castle.patched" (list (include "castle.service" .) .Values.patches.services.customers) }}
