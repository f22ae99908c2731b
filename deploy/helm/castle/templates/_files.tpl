{{/* The files in /etc/castle. */}}

{{/* (list $ NAME) */}}
{{- define "castle.connectorConfig" -}}
{{- $ := first . -}}
admin-urls = {{ include "castle.adminURLs" $ }}
admin-token-file = /dev/shm/castle/token
admin-ca-file = /etc/castle-admin-tls/ca.crt
{{- range include "castle.connectorKeys" . | splitList " " }}
{{ . }}-file = /dev/shm/castle/{{ . }}
{{- end }}
journal = /var/lib/castle/journal
metrics-listen = 0.0.0.0:7089
{{- range $key, $value := (get $.Values.connectors (index . 1)).settings }}
{{- with include "castle.text" $value }}
{{ $key }} = {{ . }}
{{- end }}
{{- end }}
{{ end -}}

{{/* The key `voters` changes exactly when an upgrade replaces the voters' pods. */}}
{{- define "castle.files" -}}
{{ (.Files.Glob "files/*.{py,conf}").AsConfig }}
voters: {{ print (include "castle.voterTemplate" .) .Values.nodes.updateStrategy | sha256sum | quote }}
{{- with .Values.genesis }}
genesis.json: {{ ternary . (toJson .) (kindIs "string" .) | toJson }}
{{- end }}
{{- if .Values.restore.enabled }}
restoring: "No pod founds a new exchange while this key exists."
{{- end }}
{{- if .Values.restore.erasedUsers }}
erased-users: "{{ range .Values.restore.erasedUsers }}{{ int64 . }}\n{{ end }}"
{{- end }}
{{- range $name, $_ := .Values.connectors }}
connector-{{ $name }}.conf: {{ include "castle.connectorConfig" (list $ $name) | toJson }}
{{- end }}
{{- end -}}
