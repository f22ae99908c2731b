{{/* The voters' pod template. */}}

{{- define "castle.voterPod" -}}
{{- $name := include "castle.name" . -}}
metadata: {{- include "castle.nodeMetadata" (list . $name) | nindent 2 }}
spec:
  {{- include "castle.nodePod" . | nindent 2 }}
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
      {{- include "castle.container" . | nindent 6 }}
      command: [/etc/castle/bootstrap.py]
      env:
        - name: POD
          valueFrom:
            fieldRef: {fieldPath: metadata.name}
        {{- include "castle.adminEnv" . | nindent 8 }}
      resources: {{- toYaml .Values.nodes.resources | nindent 8 }}
      volumeMounts:
        - {name: data, mountPath: /var/lib/castle}
        {{- include "castle.mounts" . | nindent 8 }}
        - {name: api, mountPath: /var/run/secrets/kubernetes.io/serviceaccount}
  containers:
    - name: exnode
      {{- include "castle.nodeContainer" . | nindent 6 }}
        - {name: backup, mountPath: /etc/castle-backup}
      env:
        - name: POD
          valueFrom:
            fieldRef: {fieldPath: metadata.name}
        # Kubernetes 1.35 and later copy this label from the worker node. With earlier versions, the zone is unset.
        - name: EXNODE_ZONE
          valueFrom:
            fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}
        {{- include "castle.nodeEnv" . | nindent 8 }}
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
      resources: {{- toYaml .Values.nodes.resources | nindent 8 }}
  volumes:
    {{- include "castle.nodeVolumes" . | nindent 4 }}
    - name: api
      projected:
        sources:
          - serviceAccountToken: {path: token, expirationSeconds: 600}
          - configMap: {name: kube-root-ca.crt}
          - downwardAPI:
              items:
                - {path: namespace, fieldRef: {fieldPath: metadata.namespace}}
    # Exists if the exchange is backed up (files/backup_guard.py).
    - name: backup
      configMap: {name: {{ $name }}-backup, optional: true}
{{- end -}}

{{- define "castle.voterTemplate" -}}
{{- include "castle.patchedPod" (list . "nodes" (include "castle.voterPod" .)) -}}
{{- end -}}
