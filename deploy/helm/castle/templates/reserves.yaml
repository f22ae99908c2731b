{{- define "castle.reservesPod" -}}
{{- $name := printf "%s-reserves" (include "castle.name" .) -}}
{{- $reserves := .Values.reserves -}}
metadata:
  labels: {{- include "castle.labels" (list . $name) | nindent 4 }}
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  {{- include "castle.pod" . | nindent 2 }}
  containers:
    - name: exctl
      {{- include "castle.container" . | nindent 6 }}
      command: [exctl, reserves, build, --file, /var/lib/castle-reserves/reserves.proof, --scratch, /var/lib/castle-reserves]
      args: {{ toJson $reserves.args }}
      env: {{- include "castle.adminEnv" . | nindent 8 }}
      resources: {{- toYaml $reserves.resources | nindent 8 }}
      volumeMounts:
        - {name: reserves, mountPath: /var/lib/castle-reserves}
        {{- include "castle.secretMounts" $ | nindent 8 }}
  volumes:
    {{- include "castle.reservesVolume" . | nindent 4 }}
    {{- include "castle.secretVolumes" (list $ (include "castle.toolSecrets" (list . "reserves" $reserves)) "client") | nindent 4 }}
{{- end -}}

{{- include "castle.prepare" . -}}
{{- if .Values.reserves.enabled -}}
{{- $name := printf "%s-reserves" (include "castle.name" .) -}}
{{- $reserves := .Values.reserves -}}
{{- if not $reserves.existingClaim -}}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}
  labels: {{- include "castle.labels" (list . $name) | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
spec:
  accessModes: [ReadWriteMany]
  {{- include "castle.claim" $reserves.volume | nindent 2 }}
---
{{ end -}}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}
  labels: {{- include "castle.labels" (list . $name) | nindent 4 }}
spec:
  # Without a schedule, this is only the template for `kubectl create job --from`.
  schedule: {{ $reserves.schedule | default "@yearly" | quote }}
  suspend: {{ empty $reserves.schedule }}
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 0
      template: {{- include "castle.patchedPod" (list . "reserves" (include "castle.reservesPod" .)) | nindent 8 }}
{{- end }}
