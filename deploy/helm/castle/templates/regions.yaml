{{/* (list $ POD) */}}
{{- define "castle.voterService" -}}
{{- $ := first . -}}
{{- $regions := $.Values.regions -}}
# The other regions reach one voter here, whether it is ready or not.
apiVersion: v1
kind: Service
metadata:
  name: {{ index . 1 }}
  labels: {{- include "castle.labels" (list $ (include "castle.name" $)) | nindent 4 }}
  {{- with $regions.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $regions.service.type }}
  {{- if eq $regions.service.type "LoadBalancer" }}
  loadBalancerSourceRanges: {{ toJson $regions.networks }}
  # Otherwise a stranger who connects to a node port would pass the NetworkPolicy with a worker's address.
  externalTrafficPolicy: Local
  {{- end }}
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: {{ index . 1 }}}
  ports:
    - {name: peers, port: 9081}
    - {name: admin, port: 7081}
{{- end -}}

{{- include "castle.prepare" . -}}
{{- range include "castle.regionVoters" . | fromJsonArray }}
{{- if .is_local }}
---
{{ include "castle.patched" (list (include "castle.voterService" (list $ .name)) $.Values.patches.services.voters) }}
{{- end }}
{{- end }}
