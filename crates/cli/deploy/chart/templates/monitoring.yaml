{{- $name := include "charter.name" . }}
{{- $labels := merge (include "charter.labels" . | fromYaml) .Values.monitoring.labels }}
{{- $monitor := .Values.monitoring.serviceMonitor }}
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
      {{- /* The label `namespace` of an escalation would otherwise become that of the pod. */}}
      honorLabels: true
      authorization:
        credentials: {name: {{ $monitor.tokenSecret | quote }}, key: token}
      {{- /* The alerts compare an instance with its past, and a pod's address changes at each start. */}}
      relabelings: [{action: replace, sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}]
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
    {{- ($.Files.Get $path | fromYaml).groups | toYaml | nindent 4 }}
    {{- end }}
{{- end }}
