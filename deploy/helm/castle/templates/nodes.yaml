{{- include "castle.prepare" . -}}
{{- $name := include "castle.name" . -}}
{{- with include "castle.account" (list . .Values.nodes.serviceAccount $name) -}}
{{ . }}
{{ end -}}
# The init container records here that the exchange was created, so that empty volumes never found a second one.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  labels: {{- include "castle.labels" (list . $name) | nindent 4 }}
rules:
  - {apiGroups: [""], resources: [configmaps], resourceNames: [{{ $name }}-bootstrap], verbs: [get, create, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  labels: {{- include "castle.labels" (list . $name) | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ include "castle.accountName" (list . .Values.nodes.serviceAccount $name) }}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "castle.labels" (list . $name) | nindent 4 }}
  {{- with include "castle.layout" . }}
  annotations: {castle/layout: {{ quote . }}}
  {{- end }}
spec:
  replicas: {{ include "castle.localVoterCount" . }}
  serviceName: {{ $name }}-nodes
  selector:
    matchLabels: {app: {{ $name }}}
  # Start all pods together, because a single node has no majority and would never become ready.
  podManagementPolicy: Parallel
  updateStrategy: {type: {{ .Values.nodes.updateStrategy }}}
  # The time for DNS caches and load balancers to learn a new pod's address before the next pod stops.
  minReadySeconds: 15
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
  template: {{- include "castle.voterTemplate" . | nindent 4 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- include "castle.claim" .Values.nodes.volume | nindent 8 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{- include "castle.labels" (list . $name) | nindent 4 }}
spec:
  {{- if .Values.regions.voters }}
  # A budget cannot count the voters of other regions, so any eviction could stop trading.
  maxUnavailable: 0
  {{- else }}
  maxUnavailable: 1
  {{- end }}
  selector:
    matchLabels: {app: {{ $name }}}
