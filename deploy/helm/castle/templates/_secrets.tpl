{{- define "castle.clusterSecret" -}}
{{- .Values.existingSecret | default (include "castle.name" .) | quote -}}
{{- end -}}

{{/*
The Secrets that the values refer to. Each entry has the value's key, the Secret's name, and the required keys with
their file names. `whole` mounts all other keys too.
*/}}

{{- define "castle.nodeSecrets" -}}
- value: existingSecret
  secret: {{ include "castle.clusterSecret" . }}
  files: {cluster.secret: cluster.secret, admin.token: admin.token}
  whole: true
{{- range .Values.extraSecrets }}
- {value: extraSecrets, secret: {{ quote . }}, files: {}, whole: true}
{{- end }}
{{- with .Values.tls.existingSecret }}
- {value: tls.existingSecret, secret: {{ quote . }}, files: {tls.crt: tls.crt, tls.key: tls.key}}
{{- end }}
{{ include "castle.adminCA" . }}
{{- with .Values.mail.existingSecret }}
- {value: mail.existingSecret, secret: {{ quote . }}, files: {password: mail.password}}
{{- end }}
{{- with .Values.mail.caSecret }}
- {value: mail.caSecret, secret: {{ quote . }}, files: {ca.crt: mail-ca.crt}}
{{- end }}
{{- with .Values.oidc.existingSecret }}
- {value: oidc.existingSecret, secret: {{ quote . }}, files: {client-secret: oidc.secret}}
{{- end }}
{{- with .Values.oidc.caSecret }}
- {value: oidc.caSecret, secret: {{ quote . }}, files: {ca.crt: oidc-ca.crt}}
{{- end }}
{{- with .Values.archive.caSecret }}
- {value: archive.caSecret, secret: {{ quote . }}, files: {ca.crt: store-ca.crt}}
{{- end }}
{{- end -}}

{{- define "castle.adminCA" -}}
{{- if include "castle.https" . -}}
- {value: tls.existingSecret, secret: {{ quote .Values.tls.existingSecret }}, files: {ca.crt: ca.crt}}
{{- end -}}
{{- end -}}

{{/* (list $ SECTION VALUES): the secrets of a pod that runs exctl. It gets no cluster secret. */}}
{{- define "castle.toolSecrets" -}}
{{- $ := first . -}}
{{- $values := index . 2 -}}
- value: existingSecret
  secret: {{ include "castle.clusterSecret" $ }}
  files: {admin.token: admin.token}
{{ include "castle.adminCA" $ }}
{{- if $values.caSecret }}
- {value: {{ index . 1 }}.caSecret, secret: {{ quote $values.caSecret }}, files: {ca.crt: store-ca.crt}}
{{- end }}
{{- end -}}

{{/* (list $ NAME): the secrets of a connector. */}}
{{- define "castle.connectorSecrets" -}}
{{- $name := index . 1 -}}
- value: connectors.{{ $name }}.existingSecret
  secret: {{ (get (first .).Values.connectors $name).existingSecret | quote }}
  files: {token: token{{ range include "castle.connectorKeys" . | splitList " " }}, {{ . }}: {{ . }}{{ end }}}
  connector: {{ quote $name }}
{{ include "castle.adminCA" (first .) }}
{{- end -}}

{{/* (list $ NAME): the keys of a connector's Secret besides the token. Each has a setting KEY-file. */}}
{{- define "castle.connectorKeys" -}}
{{- $connector := get (first .).Values.connectors (index . 1) -}}
{{- $isEthereum := eq (toString $connector.settings.chain | trim | lower) "ethereum" -}}
{{- prepend ($connector.secretKeys | default list) (ternary "mnemonic" "rpc-cookie" $isEthereum) | join " " -}}
{{- end -}}

{{/* (list $ NAME): the secrets of a webhook's exporter. Its service token takes the place of the admin token. */}}
{{- define "castle.webhookSecrets" -}}
{{- $name := index . 1 -}}
{{- $webhook := get (first .).Values.webhooks $name -}}
- value: webhooks.{{ $name }}.existingSecret
  secret: {{ quote $webhook.existingSecret }}
  files: {token: admin.token, secret: secret}
{{ include "castle.adminCA" (first .) }}
{{- with $webhook.caSecret }}
- {value: webhooks.{{ $name }}.caSecret, secret: {{ quote . }}, files: {ca.crt: receiver-ca.crt}}
{{- end }}
{{- end -}}

{{/* (list ENTRIES IS_OPTIONAL): the volume with the files of some of the entries above. */}}
{{- define "castle.secretsVolume" -}}
{{- $isOptional := index . 1 -}}
- name: secrets
  projected:
    defaultMode: 0440
    sources:
      {{- range fromYamlArray (first .) }}
      - secret:
          name: {{ quote .secret }}
          {{- if $isOptional }}
          optional: true
          {{- end }}
          {{- if not .whole }}
          items:
            {{- range $key, $path := .files }}
            - {key: {{ $key }}, path: {{ $path }}}
            {{- end }}
          {{- end }}
      {{- end }}
{{- end -}}

{{/* The environment from the Secret of a section such as .Values.backup. */}}
{{- define "castle.storeEnvFrom" -}}
{{- with .existingSecret -}}
envFrom:
  - secretRef: {name: {{ quote . }}}
{{- end -}}
{{- end -}}
