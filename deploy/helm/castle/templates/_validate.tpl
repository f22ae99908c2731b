{{/* The rules that involve several values. values.schema.json checks single values, and the preflight hook the rest. */}}

{{- define "castle.seconds" -}}
{{- $text := . | lower | nospace -}}
{{- mul (regexFind "^[0-9]+" $text | atoi) (get (dict "s" 1 "m" 60 "h" 3600 "d" 86400) (trunc -1 $text)) -}}
{{- end -}}

{{/* Kubernetes stores a size in its own form, such as 1Ti for 1024Gi. */}}
{{- define "castle.bytes" -}}
{{- $units := dict "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 -}}
{{- mulf (regexFind "^[0-9.]+" .) (get $units (regexFind "[a-zA-Z]*$" .)) | int64 -}}
{{- end -}}

{{/* Not empty if the Service, given as text, has a list of client addresses. */}}
{{- define "castle.hasClientList" -}}
{{- $service := fromYaml . -}}
{{- $annotation := dig "metadata" "annotations" "service.beta.kubernetes.io/load-balancer-source-ranges" "" $service -}}
{{- if or $service.spec.loadBalancerSourceRanges $annotation }}true{{ end -}}
{{- end -}}

{{- define "castle.validate" -}}
{{- $v := .Values -}}
{{- $name := include "castle.name" . -}}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,28}[a-z0-9])?$" $name) -}}
  {{- fail (printf "fullnameOverride: the name '%s' is unusable; set one of up to 30 lower-case letters, digits and dashes that starts with a letter" $name) -}}
{{- end -}}
{{- if or $v.regions.voters $v.regions.local $v.regions.primary $v.regions.networks -}}
  {{- include "castle.validateRegions" . -}}
{{- end -}}
{{- /* Under another name, the pods would find neither their volumes nor the record of the bootstrap. */ -}}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items -}}
  {{- $isOwn := eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" .) $.Release.Name -}}
  {{- $isVoters := hasKey (dig "spec" "template" "metadata" "labels" dict .) "customers" -}}
  {{- if and $isOwn $isVoters (ne .metadata.name $name) -}}
    {{- fail (printf "fullnameOverride: the name '%s' would replace the exchange '%s' with an empty one; set it to '%s'" $name .metadata.name .metadata.name) -}}
  {{- end -}}
  {{- if eq .metadata.name $name -}}
    {{- $installed := dig "metadata" "annotations" "castle/layout" "" . -}}
    {{- $layout := include "castle.layout" $ -}}
    {{- if ne $installed $layout -}}
      {{- fail (printf "regions.voters and regions.local cannot change this release from %s to %s; pass its original values, or restore a backup into new releases as in 'Several regions' in docs/operating/kubernetes.md" ($installed | default "all three voters") ($layout | default "all three voters")) -}}
    {{- end -}}
    {{- $claim := (first .spec.volumeClaimTemplates).spec -}}
    {{- if ne ($claim.storageClassName | default "") $v.nodes.volume.storageClass -}}
      {{- fail (printf "nodes.volume.storageClass cannot change from '%s' to '%s'; if the exchange has never run, see 'Start again' in docs/operating/kubernetes.md" ($claim.storageClassName | default "") $v.nodes.volume.storageClass) -}}
    {{- end -}}
    {{- if ne (include "castle.bytes" $claim.resources.requests.storage) (include "castle.bytes" $v.nodes.volume.size) -}}
      {{- fail (printf "nodes.volume.size cannot change from %s to %s; see 'Enlarge the volumes' in docs/operating/kubernetes.md" $claim.resources.requests.storage $v.nodes.volume.size) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}

{{/* Each rule is: the value that is set, its key, the value that it requires, and that value's key. */}}
{{- $url := include "castle.publicURL" . -}}
{{- $restore := include "castle.restore" . | fromYaml -}}
{{- $isFenced := and $v.ingress.enabled $v.ingress.controllerNamespace -}}
{{- $isPrivate := include "castle.patched" (list (include "castle.service" .) $v.patches.services.customers) | include "castle.hasClientList" -}}
{{- $fix := include "castle.patched" (list (include "castle.fixService" .) $v.patches.services.fix) -}}
{{- $isFixOpen := and $v.fix.enabled (ne (fromYaml $fix).spec.type "ClusterIP") (not (include "castle.hasClientList" $fix)) -}}
{{- range list
  (list $v.fix.enabled "fix.enabled" $v.tls.existingSecret "tls.existingSecret")
  (list $v.ingress.enabled "ingress.enabled" $v.ingress.host "ingress.host")
  (list $v.ingress.enabled "ingress.enabled" $v.trustedProxies "trustedProxies or ingress.controllerNamespace, or all customers would share the rate limits of the ingress controller's address")
  (list $isFenced "ingress.controllerNamespace" $v.networkPolicy.enabled "networkPolicy.enabled, which keeps other pods from claiming client addresses")
  (list $isFenced "ingress.controllerNamespace" (eq $v.service.type "ClusterIP") "service.type ClusterIP, because only the controller may reach the client port")
  (list $isPrivate "loadBalancerSourceRanges of the client Service" (not $isFixOpen) "a list in patches.services.fix too, or anyone could reach FIX")
  (list $isPrivate "loadBalancerSourceRanges of the client Service" (not $v.ingress.enabled) "ingress.enabled false, because an Ingress bypasses the list; or use service.type ClusterIP, and give the list to the ingress controller")
  (list $v.mail.url "mail.url" $v.mail.from "mail.from")
  (list $v.mail.url "mail.url" $url "publicUrl")
  (list $v.mail.from "mail.from" $v.mail.url "mail.url")
  (list $v.mail.user "mail.user" $v.mail.existingSecret "mail.existingSecret")
  (list $v.mail.existingSecret "mail.existingSecret" $v.mail.user "mail.user")
  (list $v.oidc.issuer "oidc.issuer" $v.oidc.clientId "oidc.clientId")
  (list $v.oidc.issuer "oidc.issuer" $v.oidc.existingSecret "oidc.existingSecret")
  (list $v.oidc.issuer "oidc.issuer" $url "publicUrl")
  (list $v.oidc.clientId "oidc.clientId" $v.oidc.issuer "oidc.issuer")
  (list $v.backup.enabled "backup.enabled" (or $v.backup.url $v.backup.existingSecret) "backup.url")
  (list $v.backup.enabled "backup.enabled" (or $v.backup.region $v.backup.endpoint $v.backup.existingSecret) "backup.region or backup.endpoint")
  (list $restore.enabled "restore.enabled" (or $restore.url $restore.existingSecret) "restore.url or backup.url")
  (list (or $restore.toTime $restore.toIndex $restore.exchange) "restore.toTime, restore.toIndex or restore.exchange" $restore.enabled "restore.enabled; remove the value after a restore, or the next one would use it too")
  (list $v.archive.url "archive.url" (or $v.archive.region $v.archive.endpoint $v.archive.existingSecret) "archive.region or archive.endpoint")
-}}
  {{- if and (index . 0) (not (index . 2)) }}{{ fail (printf "%s requires %s" (index . 1) (index . 3)) }}{{ end -}}
{{- end -}}

{{- if lt (include "castle.seconds" $v.backup.keep | int64) (include "castle.seconds" $v.backup.every | mul 2) -}}
  {{- fail (printf "backup.keep is %s; it must be at least twice backup.every, which is %s" $v.backup.keep $v.backup.every) -}}
{{- end -}}
{{- range $v.backup.existingExchanges -}}
  {{- if not (regexMatch "^[0-9a-f]{16}$" .) -}}
    {{- fail (printf "backup.existingExchanges has '%s'; an exchange id has 16 hexadecimal digits, and needs quotes in YAML" .) -}}
  {{- end -}}
{{- end -}}
{{- if and $restore.toTime $restore.toIndex -}}
  {{- fail "restore.toTime and restore.toIndex are both set; set only one" -}}
{{- end -}}
{{- with $v.readers.autoscaling -}}
  {{- if gt (int .minReplicas) (int .maxReplicas) -}}
    {{- fail (printf "readers.autoscaling.minReplicas is %v, which is above maxReplicas (%v)" .minReplicas .maxReplicas) -}}
  {{- end -}}
{{- end -}}
{{- end -}}
