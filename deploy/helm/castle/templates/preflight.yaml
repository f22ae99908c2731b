{{- /* The hook of files/preflight.py. It runs before the release's objects exist, so it has its own. */ -}}
{{- include "castle.prepare" . -}}
{{- $release := include "castle.name" . -}}
{{- $name := printf "%s-preflight" $release -}}
{{- $generates := empty .Values.existingSecret -}}
{{- $generated := include "castle.generatedSecrets" . -}}

{{- $entries := include "castle.nodeSecrets" . | fromYamlArray -}}
{{- $stores := dict "archive" .Values.archive -}}
{{- range $section, $values := dict "backup" .Values.backup "restore" (include "castle.restore" . | fromYaml) "reserves" .Values.reserves -}}
  {{- if $values.enabled -}}
    {{- $entries = concat $entries (include "castle.toolSecrets" (list $ $section $values) | fromYamlArray) -}}
    {{- if ne $section "reserves" }}{{ $_ := set $stores $section $values }}{{ end -}}
  {{- end -}}
{{- end -}}
{{- range $section, $values := $stores -}}
  {{- if $values.existingSecret -}}
    {{- $files := ternary (dict "BACKUP_TO" "") (dict) (and (ne $section "archive") (empty $values.url)) -}}
    {{- $entries = append $entries (dict "value" (print $section ".existingSecret") "secret" $values.existingSecret "files" $files) -}}
  {{- end -}}
{{- end -}}
{{- range $key, $_ := .Values.connectors -}}
  {{- $entries = concat $entries (include "castle.connectorSecrets" (list $ $key) | fromYamlArray) -}}
{{- end -}}
{{- range $key, $_ := .Values.webhooks -}}
  {{- $entries = concat $entries (include "castle.webhookSecrets" (list $ $key) | fromYamlArray) -}}
{{- end -}}
{{- $references := list -}}
{{- range $entries -}}
  {{- if not (and $generates (eq .value "existingSecret")) -}}
    {{- $references = append $references (dict "value" .value "secret" .secret "keys" (keys .files | sortAlpha) "connector" .connector) -}}
  {{- end -}}
{{- end -}}

{{/* The names of the Secrets that the hook creates if they are missing, separated by commas. */}}
{{- define "castle.generatedSecrets" -}}
{{- $names := list -}}
{{- if not .Values.existingSecret }}{{ $names = append $names (include "castle.name" .) }}{{ end -}}
{{- if not (or (include "castle.https" .) .Values.regions.voters) -}}
  {{- $names = append $names (printf "%s-admin-tls" (include "castle.name" .)) -}}
{{- end -}}
{{- join ", " $names -}}
{{- end -}}

{{/* (list $ APP WEIGHT NAME) */}}
{{- define "castle.hook" -}}
name: {{ index . 3 }}
labels: {{- include "castle.labels" . | nindent 2 }}
annotations:
  helm.sh/hook: pre-install,pre-upgrade,pre-rollback
  helm.sh/hook-weight: {{ index . 2 | quote }}
  helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
  helm.sh/hook-output-log-policy: hook-failed
{{- end -}}

{{/* (list $ REFERENCES) */}}
{{- define "castle.preflightPod" -}}
{{- $references := index . 1 -}}
{{- with first . -}}
{{- $name := printf "%s-preflight" (include "castle.name" .) -}}
{{- $generates := ne (include "castle.generatedSecrets" .) "" -}}
metadata:
  labels: {{- include "castle.labels" (list . $name) | nindent 4 }}
spec:
  restartPolicy: Never
  {{- if $generates }}
  serviceAccountName: {{ $name }}
  {{- end }}
  automountServiceAccountToken: {{ $generates }}
  {{- include "castle.pod" . | nindent 2 }}
  containers:
    - name: preflight
      {{- include "castle.container" . | nindent 6 }}
      command: [/etc/castle/preflight.py]
      {{- with .Values.archive.existingSecret }}
      envFrom:
        - secretRef: {name: {{ quote . }}, optional: true}
      {{- end }}
      env:
        - name: NAMESPACE
          valueFrom:
            fieldRef: {fieldPath: metadata.namespace}
        {{- include "castle.nodeEnv" . | nindent 8 }}
      resources: {{- toYaml .Values.preflight.resources | nindent 8 }}
      volumeMounts:
        {{- include "castle.mounts" . | nindent 8 }}
        - {name: live, mountPath: /etc/castle-live}
        {{- if .Values.branding.existingConfigMap }}
        - {name: branding, mountPath: /etc/castle-branding}
        {{- end }}
        {{- range $number, $_ := $references }}
        - {name: reference-{{ $number }}, mountPath: /etc/castle-references/{{ $number }}}
        {{- end }}
  # The volumes are optional, so that the hook can name a missing source instead of waiting for it.
  volumes:
    - name: settings
      configMap: {name: {{ $name }}, defaultMode: 0555}
    {{- include "castle.secretVolumes" (list . (include "castle.nodeSecrets" .) "preflight") | nindent 4 }}
    # The ConfigMap of the running release.
    - name: live
      configMap: {name: {{ include "castle.name" . }}, optional: true}
    {{- with .Values.branding.existingConfigMap }}
    - name: branding
      configMap: {name: {{ quote . }}, optional: true}
    {{- end }}
    {{- range $number, $reference := $references }}
    - name: reference-{{ $number }}
      secret: {secretName: {{ quote $reference.secret }}, optional: true}
    {{- end }}
{{- end -}}
{{- end -}}

apiVersion: v1
kind: ConfigMap
metadata: {{- include "castle.hook" (list . $name 0 $name) | nindent 2 }}
data:
  {{- include "castle.files" . | nindent 2 }}
  preflight.json: {{ dict "references" $references "generatesSecret" $generates "isRolling" (eq .Values.nodes.updateStrategy "RollingUpdate") "branding" .Values.branding.existingConfigMap | toJson | toJson }}
{{- if $generated }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "castle.hook" (list . $name 0 $name) | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "castle.hook" (list . $name 0 $name) | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [secrets], resourceNames: [{{ $generated }}], verbs: [get, create, patch]}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [{{ $release }}-bootstrap], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "castle.hook" (list . $name 0 $name) | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}}
{{- end }}
---
apiVersion: batch/v1
kind: Job
metadata: {{- include "castle.hook" (list . $name 1 (include "castle.hookName" (list . $name))) | nindent 2 }}
spec:
  backoffLimit: 0
  {{- if include "castle.isOffline" . }}
  ttlSecondsAfterFinished: 86400
  {{- end }}
  template: {{- include "castle.patchedPod" (list . "preflight" (include "castle.preflightPod" (list . $references))) | nindent 4 }}
