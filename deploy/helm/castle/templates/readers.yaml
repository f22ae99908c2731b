{{- define "castle.readerPod" -}}
{{- $name := printf "%s-readers" (include "castle.name" .) -}}
{{- $readers := .Values.readers -}}
metadata:
  {{- include "castle.nodeMetadata" (list . $name) | nindent 2 }}
    {{- if and .Values.restore.enabled (not .Values.restore.dryRun) }}
    castle/restore: {{ include "castle.restoreMark" . | quote }}
    {{- end }}
spec:
  {{- include "castle.nodePod" . | nindent 2 }}
  topologySpreadConstraints:
    - maxSkew: 1
      topologyKey: topology.kubernetes.io/zone
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels: {app: {{ $name }}}
  containers:
    - name: exnode
      {{- include "castle.nodeContainer" . | nindent 6 }}
      env:
        - {name: POD, value: reader}
        - name: ADDRESS
          valueFrom:
            fieldRef: {fieldPath: status.podIP}
        {{- include "castle.nodeEnv" . | nindent 8 }}
      lifecycle:
        preStop:
          exec: {command: [sleep, "15"]}
      resources: {{- toYaml $readers.resources | nindent 8 }}
  volumes:
    # A read replica holds only a copy of the state, so its volume is deleted with the pod.
    - name: data
      {{- if $readers.volume.emptyDir }}
      emptyDir: {sizeLimit: {{ $readers.volume.size }}}
      {{- else }}
      ephemeral:
        volumeClaimTemplate:
          spec:
            accessModes: [ReadWriteOnce]
            {{- include "castle.claim" $readers.volume | nindent 12 }}
      {{- end }}
    {{- include "castle.nodeVolumes" . | nindent 4 }}
{{- end -}}

{{- include "castle.prepare" . -}}
{{- if .Values.readers.enabled -}}
{{- $name := printf "%s-readers" (include "castle.name" .) -}}
{{- $readers := .Values.readers -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: {{- include "castle.labels" (list . $name) | nindent 4 }}
spec:
  {{- if not $readers.autoscaling.enabled }}
  replicas: {{ $readers.replicas }}
  {{- end }}
  selector:
    matchLabels: {app: {{ $name }}}
  # The old pod keeps serving until the new one has copied the state, which can take hours.
  strategy:
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  progressDeadlineSeconds: 86400
  template: {{- include "castle.patchedPod" (list . "readers" (include "castle.readerPod" .)) | nindent 4 }}
{{- if $readers.autoscaling.enabled }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: {{ $name }}
  labels: {{- include "castle.labels" (list . $name) | nindent 4 }}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: {{ $name }}}
  minReplicas: {{ $readers.autoscaling.minReplicas }}
  maxReplicas: {{ $readers.autoscaling.maxReplicas }}
  metrics:
    - type: Resource
      resource:
        name: cpu
        target: {type: Utilization, averageUtilization: {{ $readers.autoscaling.cpuPercent }}}
  behavior:
    # Scale down slowly, because the clients of a removed pod have to reconnect.
    scaleDown: {stabilizationWindowSeconds: 900}
{{- end }}
{{- end }}
