{{/* Applies .Values.patches. */}}

{{/* (list TARGET PATCH): changes TARGET as values.yaml describes. */}}
{{- define "castle.merge" -}}
{{- $target := first . -}}
{{- range $key, $new := index . 1 -}}
  {{- $old := index $target $key -}}
  {{- if kindIs "invalid" $new -}}
    {{- $_ := unset $target $key -}}
  {{- else if and (kindIs "map" $old) (kindIs "map" $new) -}}
    {{- include "castle.merge" (list $old $new) -}}
  {{- else if and (kindIs "slice" $new) $new (kindIs "map" (first $new)) (hasKey (first $new) "name") -}}
    {{- $items := $old | default list -}}
    {{- range $patch := $new -}}
      {{- $isNew := ne $patch.name "*" -}}
      {{- range $item := $items -}}
        {{- if has $patch.name (list "*" $item.name) -}}
          {{- $isNew = false -}}
          {{- include "castle.merge" (list $item (omit $patch "name")) -}}
        {{- end -}}
      {{- end -}}
      {{- if $isNew }}{{ $items = append $items (deepCopy $patch) }}{{ end -}}
    {{- end -}}
    {{- if $items }}{{ $_ := set $target $key $items }}{{ end -}}
  {{- else -}}
    {{- $_ := set $target $key (deepCopy $new) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* (list TEXT PATCH ...): an object after its patches. Without any, the text keeps its order and comments. */}}
{{- define "castle.patched" -}}
{{- if compact (rest .) -}}
  {{- $object := fromYaml (first .) -}}
  {{- range rest . }}{{ include "castle.merge" (list $object .) }}{{ end -}}
  {{- toYaml $object -}}
{{- else -}}
  {{- first . -}}
{{- end -}}
{{- end -}}

{{/* (list $ KEY TEXT): a pod template after the patches for all pods and for KEY. */}}
{{- define "castle.patchedPod" -}}
{{- $patches := (first .).Values.patches.pods -}}
{{- include "castle.patched" (list (index . 2) $patches.all (get $patches (index . 1))) -}}
{{- end -}}
