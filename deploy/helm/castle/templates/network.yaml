{{- define "castle.nodesService" -}}
{{- $name := include "castle.name" . -}}
# Peer discovery. It includes pods that are not ready, because nodes must reach each other to become ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-nodes
  labels: {{- include "castle.labels" (list . $name) | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: {{ $name }}}
  ports:
    - {name: peers, port: 9081}
    - {name: admin, port: 7081}
{{- end -}}

{{- define "castle.fixService" -}}
{{- $name := include "castle.name" . -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-fix
  labels: {{- include "castle.labels" (list . $name) | nindent 4 }}
  {{- with .Values.fix.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- include "castle.customerService" (list . .Values.fix.service) | nindent 2 }}
  ports:
    - {name: fix, port: 9000, targetPort: fix}
    - {name: fix-market, port: 9001, targetPort: fix-market}
{{- end -}}

{{- include "castle.prepare" . -}}
{{- $name := include "castle.name" . -}}
{{ include "castle.patched" (list (include "castle.nodesService" .) .Values.patches.services.nodes) }}
{{- if .Values.networkPolicy.enabled }}
---
# Clients can reach only their own ports. The admin port is open to this namespace and to those with the label below.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "castle.labels" (list . $name) | nindent 4 }}
spec:
  podSelector:
    matchLabels: {customers: {{ $name }}}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 8081}]
      {{- if and .Values.ingress.enabled .Values.ingress.controllerNamespace }}
      from:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: {{ quote .Values.ingress.controllerNamespace }}}
      {{- end }}
    - ports: [{port: 9081}]
      from:
        - podSelector:
            matchLabels: {customers: {{ $name }}}
    - ports: [{port: 7081}]
      from:
        - podSelector: {}
        - namespaceSelector:
            matchLabels: {castle-metrics: "yes"}
    {{- with .Values.regions.networks }}
    - ports: [{port: 9081}, {port: 7081}]
      from:
        {{- range . }}
        - ipBlock: {cidr: {{ . }}}
        {{- end }}
    {{- end }}
    {{- if .Values.fix.enabled }}
    - ports: [{port: 9000}, {port: 9001}]
    {{- end }}
{{- end }}
{{- if .Values.fix.enabled }}
---
{{ include "castle.patched" (list (include "castle.fixService" .) .Values.patches.services.fix) }}
{{- end }}
{{- with .Values.ingress }}
{{- if .enabled }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $name }}
  labels: {{- include "castle.labels" (list $ $name) | nindent 4 }}
  {{- with .annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with .className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- if .tlsSecret }}
  tls:
    - {hosts: [{{ quote .host }}], secretName: {{ quote .tlsSecret }}}
  {{- end }}
  rules:
    - host: {{ quote .host }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: {name: {{ $name }}, port: {number: {{ include "castle.servicePort" $ }}}}
{{- end }}
{{- end }}
