{{/* Brings the values into the form that the other templates expect. Each template file starts with castle.prepare. */}}

{{/*
(list VALUES DEFAULTS): adds the missing keys. Helm removes a key whose value is empty, such as a section with all its
lines commented out. In `resources`, that is the way to remove a default.
*/}}
{{- define "castle.addDefaults" -}}
{{- $values := first . -}}
{{- range $key, $default := omit (index . 1) "resources" -}}
  {{- if kindIs "invalid" (index $values $key) -}}
    {{- $_ := set $values $key $default -}}
  {{- else if kindIs "map" $default -}}
    {{- include "castle.addDefaults" (list (get $values $key) $default) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* (list SECTION KEY): splits a text or the items of a list at commas and spaces. */}}
{{- define "castle.toWords" -}}
{{- $value := get (first .) (index . 1) -}}
{{- $text := ternary (join "," $value) (toString $value) (kindIs "slice" $value) -}}
{{- $_ := set (first .) (index . 1) (regexFindAll "[^,\\s]+" (lower $text) -1) -}}
{{- end -}}

{{/* Not empty under `helm template`, which cannot look objects up. */}}
{{- define "castle.isOffline" -}}
{{- if not (lookup "apps/v1" "StatefulSet" .Release.Namespace "") }}true{{ end -}}
{{- end -}}

{{/*
The default of tls.ports. An ingress controller does not trust the nodes' certificate unless it is told to, so a
certificate for FIX is not used for HTTP behind an Ingress. A release that already uses it there keeps doing so.
*/}}
{{- define "castle.defaultPorts" -}}
{{- $v := .Values -}}
{{- $hints := concat (keys $v.ingress.annotations $v.service.annotations) (list "") | join " " -}}
{{- $hasBackendTLS := regexMatch "(?i)backend-protocol|secure-backends|serversscheme|serverstransport|server-ssl|ssl-services|upstream-protocol|app-protocols|konghq.com/protocol" $hints -}}
{{- if and $v.ingress.enabled $v.fix.enabled (not $hasBackendTLS) -}}
  {{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "castle.name" .) -}}
  {{- ternary "all" "fix" (eq (dig "spec" "template" "metadata" "annotations" "prometheus.io/scheme" "" $live) "https") -}}
{{- else -}}
all
{{- end -}}
{{- end -}}

{{- define "castle.prepare" -}}
{{- $v := .Values -}}
{{- if not $v.isPrepared -}}
  {{- $_ := set $v "isPrepared" true -}}
  {{- include "castle.addDefaults" (list $v (.Files.Get "files/defaults.yaml" | fromYaml)) -}}

  {{- /* Kubernetes accepts only text in these, whereas YAML reads `true` and `30` as other types. */ -}}
  {{- range $texts := list $v.nodeSelector $v.nodes.podAnnotations $v.service.annotations $v.ingress.annotations
      $v.fix.service.annotations $v.nodes.serviceAccount.annotations $v.backup.serviceAccount.annotations
      $v.restore.serviceAccount.annotations $v.monitoring.podMonitor.labels $v.monitoring.rules.labels
      $v.regions.service.annotations -}}
    {{- range $key, $value := $texts -}}
      {{- $_ = set $texts $key (include "castle.text" $value) -}}
      {{- if kindIs "invalid" $value }}{{ $_ = unset $texts $key }}{{ end -}}
    {{- end -}}
  {{- end -}}
  {{- $_ = set $v.image "tag" (include "castle.text" $v.image.tag) -}}
  {{- include "castle.toWords" (list $v "trustedProxies") -}}
  {{- include "castle.toWords" (list $v.backup "existingExchanges") -}}

  {{- /* A second connector could take over with an outdated wallet, and a second exporter would repeat every event. */ -}}
  {{- if ne $v.regions.local $v.regions.primary -}}
    {{- $_ = set $v "connectors" dict -}}
    {{- $_ = set $v "webhooks" dict -}}
  {{- end -}}
  {{- if kindIs "invalid" $v.backup.enabled }}{{ $_ = set $v.backup "enabled" (ne $v.backup.url "") }}{{ end -}}
  {{- if not $v.tls.ports }}{{ $_ = set $v.tls "ports" (include "castle.defaultPorts" .) }}{{ end -}}
  {{- if and $v.ingress.enabled $v.ingress.controllerNamespace (not $v.trustedProxies) -}}
    {{- $_ = set $v "trustedProxies" (list "10.0.0.0/8" "172.16.0.0/12" "192.168.0.0/16" "100.64.0.0/10") -}}
    {{- /* Only the client port is fenced, so nobody may claim an address on the FIX ports. */ -}}
    {{- $_ = merge $v.settings (dict "proxy-protocol-ports" "none") -}}
    {{- /* With "Cluster", all FIX clients would arrive from a worker's address, which counts as a proxy's. */ -}}
    {{- if and $v.fix.enabled (ne $v.fix.service.type "ClusterIP") -}}
      {{- if eq $v.fix.service.externalTrafficPolicy "Cluster" -}}
        {{- fail "fix.service.externalTrafficPolicy is Cluster, so FIX clients would count as trusted proxies; use Local, or set trustedProxies" -}}
      {{- end -}}
      {{- $_ = set $v.fix.service "externalTrafficPolicy" "Local" -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}
