{{/* The pod of `helm test`, which runs files/check.py. */}}
{{- define "castle.testPod" -}}
{{- $v := .Values -}}
metadata:
  labels: {{- include "castle.labels" (list . (printf "%s-test" (include "castle.name" .))) | nindent 4 }}
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  {{- include "castle.pod" . | nindent 2 }}
  containers:
    - name: test
      {{- include "castle.container" . | nindent 6 }}
      command:
        - /etc/castle/check.py
        - --service={{ ternary "http" "https" (empty (include "castle.https" .)) }}://{{ include "castle.name" . }}:{{ include "castle.servicePort" . }}
        {{- if and $v.ingress.enabled $v.ingress.controllerNamespace (ne $v.ingress.controllerNamespace .Release.Namespace) }}
        - --fenced
        {{- end }}
        {{- if $v.backup.enabled }}
        - --backup
        {{- end }}
      env: {{- include "castle.adminEnv" . | nindent 8 }}
      resources: {{- toYaml $v.preflight.resources | nindent 8 }}
      volumeMounts: {{- include "castle.mounts" . | nindent 8 }}
  volumes:
    {{- include "castle.settingsVolume" . | nindent 4 }}
    {{- include "castle.secretVolumes" (list $ (include "castle.toolSecrets" (list . "" dict)) "client") | nindent 4 }}
{{- end -}}

{{- include "castle.prepare" . -}}
{{- $pod := include "castle.patchedPod" (list . "test" (include "castle.testPod" .)) | fromYaml -}}
{{- $name := include "castle.hookName" (list . (printf "%s-test" (include "castle.name" .))) -}}
{{- $annotations := dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation" -}}
apiVersion: v1
kind: Pod
{{ merge (dict "metadata" (dict "name" $name "annotations" $annotations)) $pod | toYaml }}
