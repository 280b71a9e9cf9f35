{{- $anyAddress := ternary "[::]" "0.0.0.0" .Values.ipv6 -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "charter.name" . }}
  {{- include "charter.metadata" . | nindent 2 }}
data:
  charter.toml: |
    {{- /* The volume itself belongs to root. The server creates a private folder in it. */}}
    data = "/var/lib/charter/data"
    listen = "{{ $anyAddress }}:7400"
    {{- if .Values.tls.secret }}
    tls_certificate = "/etc/charter/tls/tls.crt"
    tls_key = "/etc/charter/tls/tls.key"
    {{- end }}
    {{- if .Values.agents.enabled }}
    agent_listen = "{{ $anyAddress }}:7402"
    {{- end }}
    {{- if .Values.gateways.routes }}
    gateway_listen = "{{ $anyAddress }}:7403"
    gateway_routes = "/etc/charter/config/routes.yaml"
    {{- end }}
    {{- /* toToml would write 5 as 5.0. */}}
    {{- range $key, $value := .Values.settings }}
    {{ $key }} = {{ toRawJson $value }}
    {{- end }}
  {{- with .Values.gateways.routes }}
  routes.yaml: |
    {{- toYaml . | nindent 4 }}
  {{- end }}
