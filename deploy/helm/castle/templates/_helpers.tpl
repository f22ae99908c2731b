{{/* Names, labels and the parts that all pods share. Templates with further arguments take a list that starts with $. */}}

{{- define "castle.name" -}}
{{- $default := ternary .Release.Name (printf "%s-castle" .Release.Name) (contains "castle" .Release.Name) -}}
{{- .Values.fullnameOverride | default $default -}}
{{- end -}}

{{/* (list $ APP): `app` is the label by which objects select pods. */}}
{{- define "castle.labels" -}}
app: {{ index . 1 }}
app.kubernetes.io/name: castle
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
{{- end -}}

{{/* A value as text. Helm reads every number as a float, and would print a large one with an exponent. */}}
{{- define "castle.text" -}}
{{- if kindIs "float64" . -}}
{{- regexReplaceAll "\\.?0+$" (printf "%.8f" .) "" | default "0" -}}
{{- else if not (kindIs "invalid" .) -}}
{{- toString . -}}
{{- end -}}
{{- end -}}

{{/* A dictionary as environment variables, without the empty ones. Kubernetes would expand an unescaped $(NAME). */}}
{{- define "castle.env" -}}
{{- range $name, $value := . }}
{{- with include "castle.text" $value }}
- {name: {{ $name }}, value: {{ replace "$" "$$" . | quote }}}
{{- end }}
{{- end }}
{{- end -}}

{{/* Not empty if the client and admin ports use tls.existingSecret. Otherwise the admin port has its own certificate. */}}
{{- define "castle.https" -}}
{{- if and .Values.tls.existingSecret (eq .Values.tls.ports "all") }}true{{ end -}}
{{- end -}}

{{/* (list $ POD): a wildcard in tls.existingSecret needs the longer name. */}}
{{- define "castle.adminURL" -}}
{{- $ := first . -}}
{{- if include "castle.https" $ -}}
https://{{ index . 1 }}.{{ include "castle.name" $ }}-nodes.{{ $.Release.Namespace }}.svc:7081
{{- else -}}
https://{{ index . 1 }}.{{ include "castle.name" $ }}-nodes:7081
{{- end -}}
{{- end -}}

{{/* This release's voters come first, so that clients prefer them. */}}
{{- define "castle.adminURLs" -}}
{{- range $n := include "castle.localVoterCount" . | int | until -}}
{{ if $n }},{{ end }}{{ include "castle.adminURL" (list $ (printf "%s-%d" (include "castle.name" $) $n)) }}
{{- end -}}
{{- range .Values.regions.voters -}}
{{ if ne .region $.Values.regions.local }},https://{{ .host }}:7081{{ end }}
{{- end -}}
{{- end -}}

{{/* The environment of exctl and of the scripts. */}}
{{- define "castle.adminEnv" -}}
- {name: CASTLE_ADMIN_URLS, value: {{ include "castle.adminURLs" . | quote }}}
- {name: CASTLE_ADMIN_TOKEN_FILE, value: /etc/castle-secrets/admin.token}
- {name: CASTLE_CA, value: /etc/castle-admin-tls/ca.crt}
{{- if .Values.regions.voters }}
- {name: REGION_VOTERS, value: {{ include "castle.regionVoters" . | squote }}}
{{- end }}
{{- end -}}

{{/* The variables for the object store of a section such as .Values.backup. */}}
{{- define "castle.storeEnv" -}}
{{- $ca := ternary "/etc/castle-secrets/store-ca.crt" "" (not (empty .caSecret)) -}}
{{- include "castle.env" (dict "AWS_REGION" .region "AWS_ENDPOINT_URL" .endpoint "AWS_CA_BUNDLE" $ca) -}}
{{- end -}}

{{/* The environment of a container that uses the backup destination. */}}
{{- define "castle.backupEnv" -}}
{{- include "castle.env" (dict "BACKUP_TO" .Values.backup.url) -}}
{{- include "castle.storeEnv" .Values.backup -}}
{{- end -}}

{{/*
(list $ NAME): the name of a hook's job or pod. `kubectl apply` cannot change these objects, so under `helm template`
each set of values gets its own.
*/}}
{{- define "castle.hookName" -}}
{{- $ := first . -}}
{{- index . 1 }}{{ if include "castle.isOffline" $ }}-{{ print (toJson $.Values) $.Chart.Version | sha256sum | trunc 8 }}{{ end -}}
{{- end -}}

{{/* (list $ VALUES DEFAULT): the name of a service account. */}}
{{- define "castle.accountName" -}}
{{- $values := index . 1 -}}
{{- $values.name | default (ternary (index . 2) "default" $values.create) -}}
{{- end -}}

{{/* (list $ VALUES DEFAULT): a service account, unless it exists already. */}}
{{- define "castle.account" -}}
{{- $values := index . 1 -}}
{{- if $values.create -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "castle.accountName" . }}
  labels: {{- include "castle.labels" (list (first .) (index . 2)) | nindent 4 }}
  {{- with $values.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
---
{{- end -}}
{{- end -}}

{{- define "castle.pod" -}}
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ if kindIs "map" . }}{{ quote .name }}{{ else }}{{ quote . }}{{ end }}
  {{- end }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- end -}}

{{- define "castle.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end -}}

{{/* The mounts of the volumes of castle.secretVolumes. */}}
{{- define "castle.secretMounts" -}}
- {name: secrets, mountPath: /etc/castle-secrets}
- {name: admin-tls, mountPath: /etc/castle-admin-tls}
{{- end -}}

{{- define "castle.mounts" -}}
- {name: settings, mountPath: /etc/castle}
{{ include "castle.secretMounts" . }}
{{- end -}}

{{- define "castle.settingsVolume" -}}
- name: settings
  configMap: {name: {{ include "castle.name" . }}, defaultMode: 0555}
{{- end -}}

{{/* The specification of a claim for a section such as .Values.nodes.volume. */}}
{{- define "castle.claim" -}}
{{- with .storageClass -}}
storageClassName: {{ quote . }}
{{ end -}}
resources:
  requests: {storage: {{ .size }}}
{{- end -}}

{{/* The restore section, completed from the backup section. */}}
{{- define "castle.restore" -}}
{{- merge (deepCopy .Values.restore) (pick .Values.backup "url" "region" "endpoint" "existingSecret" "caSecret") | toYaml -}}
{{- end -}}
