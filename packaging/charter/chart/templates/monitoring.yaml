{{- $name := include "charter.name" . }}
{{- $labels := merge (include "charter.labels" . | fromYaml) .Values.monitoring.labels }}
{{- $monitor := .Values.monitoring.serviceMonitor }}
{{- $job := printf "%s-servers" $name }}
{{- if $monitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{ toJson $labels }}
spec:
  selector:
    matchLabels:
      {{- include "charter.servers" . | nindent 6 }}
  endpoints:
    - port: api
      path: /metrics
      scheme: {{ include "charter.scheme" . }}
      interval: {{ $monitor.interval }}
      authorization:
        credentials: {name: {{ $monitor.tokenSecret | quote }}, key: token}
      relabelings:
        {{- /* The alerts compare an instance with its past, and a pod's address changes at each start. */}}
        - {action: replace, sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}
        {{- /* The rules below select by this label. The job has the name that the operator gives it by default. */}}
        - {action: replace, replacement: {{ quote $job }}, targetLabel: job}
      {{- if .Values.tls.secret }}
      {{- $defaults := dict "serverName" (printf "%s.%s.svc" $name .Release.Namespace) }}
      tlsConfig: {{ merge dict $monitor.tlsConfig $defaults | toJson }}
      {{- end }}
{{- end }}
{{- if .Values.monitoring.rules.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{ toJson $labels }}
spec:
  groups:
    {{- range $path, $_ := .Files.Glob "monitoring/*-alerts.yaml" }}
    {{- $groups := ($.Files.Get $path | fromYaml).groups }}
    {{- /* With its own monitor, a release knows the labels of its servers, and limits its rules to these servers. */}}
    {{- if $monitor.enabled }}
    {{- $selector := printf "{namespace=%q,job=%q}" $.Release.Namespace $job }}
    {{- range $groups }}
    {{- range .rules }}
    {{- /* Followers and sync run in other pods, which have other labels. */}}
    {{- if not (regexMatch "charter_(follower|sync)_" .expr) }}
    {{- $limited := regexReplaceAll `\b(charter_[a-z_]+|up|ALERTS)\b` .expr (print "${1}" $selector) }}
    {{- $_ := set . "expr" (replace "}{" "," $limited) }}
    {{- end }}
    {{- end }}
    {{- end }}
    {{- end }}
    {{- toYaml $groups | nindent 4 }}
    {{- end }}
{{- end }}
