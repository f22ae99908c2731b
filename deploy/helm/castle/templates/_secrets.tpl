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
{{- if include "castle.https" . }}
- {value: tls.existingSecret, secret: {{ quote .Values.tls.existingSecret }}, files: {ca.crt: ca.crt}}
{{- end }}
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

{{/* (list $ SECTION VALUES): the secrets of a pod that runs exctl. It gets no cluster secret. */}}
{{- define "castle.toolSecrets" -}}
{{- $ := first . -}}
{{- $values := index . 2 -}}
- value: existingSecret
  secret: {{ include "castle.clusterSecret" $ }}
  files: {admin.token: admin.token}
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
{{- with $webhook.caSecret }}
- {value: webhooks.{{ $name }}.caSecret, secret: {{ quote . }}, files: {ca.crt: receiver-ca.crt}}
{{- end }}
{{- end -}}

{{/*
(list $ ENTRIES KIND): the volume with the files of some of the entries above, and that with the certificate by which
pods verify the admin ports. KIND is "node", "client" or "preflight". A client gets no private key.
*/}}
{{- define "castle.secretVolumes" -}}
{{- $ := first . -}}
{{- $isOptional := eq (index . 2) "preflight" -}}
- name: admin-tls
  secret:
    {{- if include "castle.https" $ }}
    secretName: {{ quote $.Values.tls.existingSecret }}
    items:
      - {key: ca.crt, path: ca.crt}
    {{- else }}
    secretName: {{ include "castle.name" $ }}-admin-tls
    items:
      - {key: tls.crt, path: ca.crt}
      {{- if ne (index . 2) "client" }}
      - {key: tls.key, path: tls.key, mode: 0440}
      {{- end }}
    {{- end }}
    {{- if $isOptional }}
    optional: true
    {{- end }}
- name: secrets
  projected:
    defaultMode: 0440
    sources:
      {{- range fromYamlArray (index . 1) }}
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
