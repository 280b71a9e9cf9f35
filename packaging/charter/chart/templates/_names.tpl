{{- define "charter.name" -}}
{{- ternary .Release.Name (print .Release.Name "-charter") (contains "charter" .Release.Name) -}}
{{- end }}

{{- define "charter.release" -}}
app.kubernetes.io/name: charter
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "charter.servers" -}}
{{ include "charter.release" . }}
app.kubernetes.io/component: server
{{- end }}

{{- define "charter.labels" -}}
{{ include "charter.release" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "charter.metadata" -}}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "charter.labels" . | nindent 2 }}
{{- end }}

{{- define "charter.scheme" -}}
{{- if .Values.tls.secret }}https{{ else }}http{{ end -}}
{{- end }}

{{/* The ports for clients, by name. */}}
{{- define "charter.ports" -}}
api: 7400
{{- if .Values.agents.enabled }}
agents: 7402
{{- end }}
{{- if .Values.gateways.routes }}
gateways: 7403
{{- end }}
{{- end }}
