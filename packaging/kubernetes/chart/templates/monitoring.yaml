{{- $metadata := include "connector.metadata" (dict "namespace" "kube-escalate" "labels" .Values.monitoring.labels) }}
{{- if .Values.monitoring.podMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
{{ $metadata }}
spec:
  selector: {{ include "connector.selector" . }}
  podMetricsEndpoints:
    - port: metrics
      path: /metrics
      interval: {{ .Values.monitoring.podMonitor.interval }}
      {{- /* The label `namespace` of an escalation would otherwise become that of the pod. */}}
      honorLabels: true
{{- end }}
{{- if .Values.monitoring.rules.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
{{ $metadata }}
spec:
  {{- .Files.Get "alerts.yaml" | nindent 2 }}
{{- end }}
