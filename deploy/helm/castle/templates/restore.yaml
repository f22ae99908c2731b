{{- define "castle.restorePod" -}}
{{- $first := printf "%s-0" (include "castle.name" .) -}}
{{- $name := printf "%s-restore" (include "castle.name" .) -}}
{{- $restore := include "castle.restore" . | fromYaml -}}
metadata:
  labels: {{- include "castle.labels" (list . $name) | nindent 4 }}
spec:
  restartPolicy: Never
  serviceAccountName: {{ include "castle.accountName" (list . $restore.serviceAccount $name) }}
  automountServiceAccountToken: false
  {{- include "castle.pod" . | nindent 2 }}
  {{- if not $restore.dryRun }}
  # Only pods on one worker can share the first voter's volume.
  affinity:
    podAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels: {statefulset.kubernetes.io/pod-name: {{ $first }}}
  {{- end }}
  containers:
    - name: exctl
      {{- include "castle.container" . | nindent 6 }}
      {{- if $restore.dryRun }}
      command: [exctl, snapshot, restore, --data-dir, /var/lib/castle/trial, --id, "1"]
      {{- else }}
      command: [/etc/castle/restore.py]
      {{- end }}
      # The arguments of `exctl snapshot restore`, such as --to-time.
      args:
        - $(BACKUP_TO)
        {{- with $restore.toTime }}
        - {{ printf "--to-time=%s" . | quote }}
        {{- end }}
        {{- with $restore.toIndex }}
        - --to-index={{ int64 . }}
        {{- end }}
        {{- with $restore.exchange }}
        - --exchange={{ . }}
        {{- end }}
        {{- if $restore.closed }}
        - --closed
        {{- end }}
        {{- if and $restore.successor (not $restore.dryRun) }}
        - --successor
        {{- end }}
        {{- if $restore.erasedUsers }}
        - --erased=/etc/castle/erased-users
        {{- end }}
      {{- with include "castle.storeEnvFrom" $restore }}
      {{- . | nindent 6 }}
      {{- end }}
      env:
        {{- include "castle.adminEnv" . | nindent 8 }}
        - {name: TMPDIR, value: /var/lib/castle}
        {{- include "castle.env" (dict "BACKUP_TO" $restore.url) | replace "\n" "\n        " }}
        {{- include "castle.storeEnv" $restore | replace "\n" "\n        " }}
      resources: {{- toYaml $restore.resources | nindent 8 }}
      volumeMounts:
        - {name: data, mountPath: /var/lib/castle}
        {{- include "castle.mounts" . | nindent 8 }}
  volumes:
    - name: data
      {{- if $restore.dryRun }}
      ephemeral:
        volumeClaimTemplate:
          spec:
            accessModes: [ReadWriteOnce]
            {{- include "castle.claim" .Values.readers.volume | nindent 12 }}
      {{- else }}
      persistentVolumeClaim: {claimName: data-{{ $first }}}
      {{- end }}
    {{- include "castle.settingsVolume" . | nindent 4 }}
    {{- include "castle.secretVolumes" (list $ (include "castle.toolSecrets" (list . "restore" $restore)) "client") | nindent 4 }}
{{- end -}}

{{- include "castle.prepare" . -}}
{{- if .Values.restore.enabled -}}
{{- $name := printf "%s-restore" (include "castle.name" .) -}}
{{- $restore := include "castle.restore" . | fromYaml -}}
{{- with include "castle.account" (list . $restore.serviceAccount $name) -}}
{{ . }}
{{ end -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-{{ include "castle.restoreMark" . }}
  labels: {{- include "castle.labels" (list . $name) | nindent 4 }}
spec:
  backoffLimit: 0
  template: {{- include "castle.patchedPod" (list . "restore" (include "castle.restorePod" .)) | nindent 4 }}
{{- end }}
