{{/* The parts that voters and read replicas share. */}}

{{- define "castle.publicURL" -}}
{{- $hasHost := and .Values.ingress.enabled .Values.ingress.tlsSecret -}}
{{- .Values.publicUrl | default (ternary "" (printf "https://%s" .Values.ingress.host) (empty $hasHost)) -}}
{{- end -}}

{{/* The settings are variables rather than a file, so that a change replaces the pods and never reaches old ones. */}}
{{- define "castle.nodeEnv" -}}
{{- $files := "/dev/shm/castle" -}}
{{- $settings := deepCopy .Values.settings -}}
{{- $_ := set $settings "public-url" (include "castle.publicURL" .) -}}
{{- $_ = set $settings "trusted-proxies" (join "," .Values.trustedProxies) -}}
{{- with .Values.tls -}}
  {{- if .existingSecret -}}
    {{- $_ = merge $settings (dict "tls-certificate" (print $files "/tls.crt") "tls-key" (print $files "/tls.key") "tls-ports" .ports) -}}
  {{- end -}}
{{- end -}}
{{- if not (include "castle.https" .) -}}
  {{- $_ = merge $settings (dict "admin-tls-certificate" "/etc/castle-admin-tls/ca.crt" "admin-tls-key" "/etc/castle-admin-tls/tls.key") -}}
{{- end -}}
{{- if .Values.fix.enabled -}}
  {{- $_ = merge $settings (dict "fix-listen" "0.0.0.0:9000" "fix-market-listen" "0.0.0.0:9001") -}}
{{- end -}}
{{- with .Values.mail -}}
  {{- $_ = merge $settings (dict "mail-url" .url "mail-from" .from "mail-user" .user) -}}
  {{- if .existingSecret }}{{ $_ = set $settings "mail-password-file" (print $files "/mail.password") }}{{ end -}}
  {{- if .caSecret }}{{ $_ = set $settings "mail-ca-file" (print $files "/mail-ca.crt") }}{{ end -}}
{{- end -}}
{{- with .Values.oidc -}}
  {{- $_ = merge $settings (dict "oidc-issuer" .issuer "oidc-client-id" .clientId "oidc-label" .label) -}}
  {{- if .existingSecret }}{{ $_ = set $settings "oidc-client-secret-file" (print $files "/oidc.secret") }}{{ end -}}
  {{- if .caSecret }}{{ $_ = set $settings "oidc-ca-file" (print $files "/oidc-ca.crt") }}{{ end -}}
{{- end -}}
{{- if .Values.archive.url -}}
  {{- $_ = merge $settings (dict "history-archive" .Values.archive.url "history-days" .Values.archive.days) -}}
  {{- /* Each move leaves an index that queries read. A volume needs space for about ten moves. */ -}}
  {{- if kindIs "invalid" (index $settings "history-archive-mib") -}}
    {{- $_ = set $settings "history-archive-mib" (div (include "castle.bytes" .Values.nodes.volume.size) 16777216 | min 65536) -}}
  {{- end -}}
{{- end -}}
{{- if .Values.reserves.enabled -}}
  {{- $_ = set $settings "reserves-file" "/var/lib/castle-reserves/reserves.proof" -}}
{{- end -}}
{{- if .Values.branding.existingConfigMap -}}
  {{- $_ = set $settings "branding-dir" "/etc/castle-branding" -}}
{{- end -}}
{{- $variables := dict -}}
{{- range $name, $value := $settings -}}
  {{- $_ = set $variables (print "EXNODE_" ($name | upper | replace "-" "_")) $value -}}
{{- end -}}
{{- include "castle.adminEnv" . -}}
{{- include "castle.env" $variables -}}
{{- include "castle.storeEnv" .Values.archive -}}
{{- end -}}

{{/* (list $ APP) */}}
{{- define "castle.nodeMetadata" -}}
{{- $ := first . -}}
labels:
  {{- include "castle.labels" . | nindent 2 }}
  customers: {{ include "castle.name" $ }}
annotations:
  kubectl.kubernetes.io/default-container: exnode
  prometheus.io/scrape: "true"
  prometheus.io/port: "7081"
  {{- if include "castle.https" $ }}
  prometheus.io/scheme: https
  {{- end }}
  {{- with $.Values.nodes.podAnnotations }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end -}}

{{- define "castle.nodePod" -}}
# Longer than the preStop delay plus the shutdown time.
terminationGracePeriodSeconds: 45
serviceAccountName: {{ include "castle.accountName" (list . .Values.nodes.serviceAccount (include "castle.name" .)) }}
automountServiceAccountToken: false
{{ include "castle.pod" . }}
{{- end -}}

{{- define "castle.nodeContainer" -}}
{{- $scheme := ternary "HTTP" "HTTPS" (empty (include "castle.https" .)) -}}
{{ include "castle.container" . }}
command: [/etc/castle/start.py]
{{- with include "castle.storeEnvFrom" .Values.archive }}
{{ . }}
{{- end }}
ports:
  - {name: http, containerPort: 8081}
  - {name: peers, containerPort: 9081}
  - {name: admin, containerPort: 7081}
  {{- if .Values.fix.enabled }}
  - {name: fix, containerPort: 9000}
  - {name: fix-market, containerPort: 9001}
  {{- end }}
# A pod that is paused, or that waits for a restore, fails this probe and restarts once an hour.
startupProbe:
  httpGet: {path: /health/live, port: admin, scheme: {{ $scheme }}}
  periodSeconds: 2
  failureThreshold: 1800
livenessProbe:
  httpGet: {path: /health/live, port: admin, scheme: {{ $scheme }}}
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 6
readinessProbe:
  httpGet: {path: /health/ready, port: admin, scheme: {{ $scheme }}}
  periodSeconds: 2
  failureThreshold: 2
volumeMounts:
  - {name: data, mountPath: /var/lib/castle}
  {{- include "castle.mounts" . | nindent 2 }}
  {{- if .Values.reserves.enabled }}
  - {name: reserves, mountPath: /var/lib/castle-reserves, readOnly: true}
  {{- end }}
  {{- if .Values.branding.existingConfigMap }}
  - {name: branding, mountPath: /etc/castle-branding}
  {{- end }}
{{- end -}}

{{- define "castle.reservesVolume" -}}
- name: reserves
  persistentVolumeClaim:
    claimName: {{ .Values.reserves.existingClaim | default (printf "%s-reserves" (include "castle.name" .)) | quote }}
{{- end -}}

{{- define "castle.nodeVolumes" -}}
{{ include "castle.settingsVolume" . }}
{{ include "castle.secretVolumes" (list . (include "castle.nodeSecrets" .) "node") }}
{{- if .Values.reserves.enabled }}
{{ include "castle.reservesVolume" . }}
{{- end }}
{{- with .Values.branding.existingConfigMap }}
# A node must start without its branding.
- name: branding
  configMap: {name: {{ quote . }}, optional: true}
{{- end }}
{{- end -}}

{{/* Changes with each restore, so that read replicas discard the state of the former exchange. */}}
{{- define "castle.restoreMark" -}}
{{- printf "%d %s %s" .Release.Revision (toJson .Values.image) (include "castle.restore" .) | sha256sum | trunc 8 -}}
{{- end -}}

{{/* (list $ VALUES): the specification of a Service for customers, without its ports. */}}
{{- define "castle.customerService" -}}
type: {{ (index . 1).type }}
{{- with (index . 1).externalTrafficPolicy }}
externalTrafficPolicy: {{ . }}
{{- end }}
selector: {customers: {{ include "castle.name" (first .) }}{{ if (first .).Values.service.suspended }}-suspended{{ end }}}
{{- end -}}

{{- define "castle.servicePort" -}}
{{- .Values.service.port | default (ternary 80 443 (empty (include "castle.https" .))) | int -}}
{{- end -}}
