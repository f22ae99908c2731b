{{/* The layout of the voters. Without regions.voters, the release runs all three. */}}

{{/* The positions in regions.voters of this release's voters, counted from 1. These are their first node ids. */}}
{{- define "castle.localPositions" -}}
{{- $positions := list -}}
{{- range $index, $voter := .Values.regions.voters -}}
  {{- if eq $voter.region $.Values.regions.local }}{{ $positions = append $positions (add1 $index) }}{{ end -}}
{{- end -}}
{{- join "," $positions -}}
{{- end -}}

{{- define "castle.localVoterCount" -}}
{{- if .Values.regions.voters }}{{ include "castle.localPositions" . | splitList "," | len }}{{ else }}3{{ end -}}
{{- end -}}

{{/* The part of the layout that cannot change. Empty in one region. */}}
{{- define "castle.layout" -}}
{{- with .Values.regions.voters }}voters {{ include "castle.localPositions" $ }} of {{ len . }}{{ end -}}
{{- end -}}

{{/* The voters of all regions, as JSON for files/pod.py. */}}
{{- define "castle.regionVoters" -}}
{{- $voters := list -}}
{{- $regions := list -}}
{{- range .Values.regions.voters -}}
  {{- $pod := printf "%s-%d" (include "castle.name" $) (sub (len $regions) (len (without $regions .region))) -}}
  {{- $regions = append $regions .region -}}
  {{- $voter := dict "name" $pod "region" .region "host" .host "is_local" (eq .region $.Values.regions.local) -}}
  {{- if $voter.is_local -}}
    {{- $_ := set $voter "url" (include "castle.adminURL" (list $ $pod)) -}}
    {{- $_ = set $voter "priority" .priority -}}
  {{- else -}}
    {{- $_ := set $voter "url" (printf "https://%s:7081" .host) -}}
  {{- end -}}
  {{- $voters = append $voters $voter -}}
{{- end -}}
{{- toJson $voters -}}
{{- end -}}

{{- define "castle.validateRegions" -}}
{{- $v := .Values -}}
{{- $voters := $v.regions.voters -}}
{{- $counts := dict -}}
{{- $hosts := list -}}
{{- range $voters -}}
  {{- $_ := set $counts .region (get $counts .region | default 0 | add1) -}}
  {{- if has .host $hosts -}}
    {{- fail (printf "regions.voters lists the host '%s' twice; give each voter its own" .host) -}}
  {{- end -}}
  {{- $hosts = append $hosts .host -}}
{{- end -}}
{{- if not (has (len $voters) (list 3 5)) -}}
  {{- fail (printf "regions.voters has %d entries; list the three or five voters of all regions" (len $voters)) -}}
{{- end -}}
{{- range $region, $count := $counts -}}
  {{- if gt (mul 2 $count) (len $voters) -}}
    {{- fail (printf "regions.voters has %d of %d voters in the region '%s', whose loss would stop trading; use the layout 1+1+1 or 2+2+1" $count (len $voters) $region) -}}
  {{- end -}}
{{- end -}}
{{- range $key := list "local" "primary" -}}
  {{- if not (hasKey $counts (get $v.regions $key)) -}}
    {{- fail (printf "regions.%s is '%s', which is no region of regions.voters; set it to one of %s" $key (get $v.regions $key) (keys $counts | sortAlpha | join ", ")) -}}
  {{- end -}}
{{- end -}}
{{- if not $v.regions.networks -}}
  {{- fail "regions.networks is empty, so no other region could connect; list the CIDR ranges from which the regions connect" -}}
{{- end -}}
{{- if not $v.existingSecret -}}
  {{- fail "existingSecret is empty, so each region would generate other secrets; create the same Secret in every region, and name it there" -}}
{{- end -}}
{{- if and $v.restore.enabled (not $v.restore.dryRun) (ne $v.regions.local $v.regions.primary) -}}
  {{- fail (printf "restore.enabled is set in the region '%s', but only one region may restore; set it only in regions.primary, which is '%s'" $v.regions.local $v.regions.primary) -}}
{{- end -}}
{{- if $v.readers.enabled -}}
  {{- fail "readers.enabled is true, but a leader in another region has no address for a read replica's pod; with regions.voters, set it to false" -}}
{{- end -}}
{{- if $v.reserves.enabled -}}
  {{- fail "reserves.enabled is true, but the regions share no volume and would publish different proofs; with regions.voters, set it to false" -}}
{{- end -}}
{{- if $v.monitoring.rules.enabled -}}
  {{- fail "monitoring.rules.enabled is true, but the alerts need the metrics of all regions; with regions.voters, set it to false, and load deploy/monitoring/castle.rules.yaml into a Prometheus that has them" -}}
{{- end -}}
{{- end -}}
