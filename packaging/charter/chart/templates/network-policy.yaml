{{- if .Values.networkPolicy.enabled }}
{{- $servers := dict "matchLabels" (include "charter.servers" . | fromYaml) | toJson -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "charter.name" . }}
  {{- include "charter.metadata" . | nindent 2 }}
spec:
  podSelector: {{ $servers }}
  policyTypes: [Ingress{{ if .Values.networkPolicy.egress }}, Egress{{ end }}]
  ingress:
    - ports:
        {{- range include "charter.ports" . | fromYaml }}
        - port: {{ . }}
        {{- end }}
      {{- with .Values.networkPolicy.from }}
      from: {{ toJson . }}
      {{- end }}
    {{- range $kind, $clients := dict "sync" .Values.sync "feed" .Values.feeds }}
    {{- range $key, $_ := $clients }}
    {{- $labels := set (include "charter.release" $ | fromYaml) "app.kubernetes.io/component" (print $kind "-" $key) }}
    - ports: [{port: 7400}]
      from: [{podSelector: {matchLabels: {{ toJson $labels }}}}]
    {{- end }}
    {{- end }}
    - ports: [{port: 7401}]
      from: [{podSelector: {{ $servers }}}]
  {{- if .Values.networkPolicy.egress }}
  egress:
    - ports: [{port: 7401}]
      to: [{podSelector: {{ $servers }}}]
    {{- include "charter.egress" . | nindent 4 }}
  {{- end }}
{{- end }}
