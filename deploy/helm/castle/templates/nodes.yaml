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
spec:
  replicas: 3
  serviceName: {{ $name }}-nodes
  selector:
    matchLabels: {app: {{ $name }}}
  # Start all pods together, because a single node has no majority and would never become ready.
  podManagementPolicy: Parallel
  updateStrategy: {type: {{ .Values.nodes.updateStrategy }}}
  # The time for DNS caches and load balancers to learn a new pod's address before the next pod stops.
  minReadySeconds: 15
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
  template:
    metadata: {{- include "castle.nodeMetadata" (list . $name) | nindent 6 }}
    spec:
      {{- include "castle.nodePod" . | nindent 6 }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: {{ $name }}}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          {{- if .Values.nodes.requireZones }}
          whenUnsatisfiable: DoNotSchedule
          minDomains: 3
          {{- else }}
          whenUnsatisfiable: ScheduleAnyway
          {{- end }}
          labelSelector:
            matchLabels: {app: {{ $name }}}
      initContainers:
        - name: bootstrap
          {{- include "castle.container" . | nindent 10 }}
          command: [/etc/castle/bootstrap.py]
          env:
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            {{- include "castle.adminEnv" . | nindent 12 }}
          resources: {{- toYaml .Values.nodes.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/castle}
            {{- include "castle.mounts" . | nindent 12 }}
            - {name: api, mountPath: /var/run/secrets/kubernetes.io/serviceaccount}
      containers:
        - name: exnode
          {{- include "castle.nodeContainer" . | nindent 10 }}
          env:
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            # Kubernetes 1.35 and later copy this label from the worker node. With earlier versions, the zone is unset.
            - name: EXNODE_ZONE
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}
            {{- include "castle.nodeEnv" . | nindent 12 }}
          lifecycle:
            # Wait for the services to remove the pod, because its port closes within two seconds of SIGTERM.
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  {{- if include "castle.https" . }}
                  - exctl node drain --yes --admin-urls {{ include "castle.adminURL" (list . "$POD") }}; sleep 15
                  {{- else }}
                  - exctl node drain --yes --admin-urls http://127.0.0.1:7081; sleep 15
                  {{- end }}
          resources: {{- toYaml .Values.nodes.resources | nindent 12 }}
      volumes:
        {{- include "castle.nodeVolumes" . | nindent 8 }}
        - name: api
          projected:
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 600}
              - configMap: {name: kube-root-ca.crt}
              - downwardAPI:
                  items:
                    - {path: namespace, fieldRef: {fieldPath: metadata.namespace}}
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
  maxUnavailable: 1
  selector:
    matchLabels: {app: {{ $name }}}
