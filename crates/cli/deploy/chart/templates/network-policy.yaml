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
    {{- range $application, $_ := .Values.sync }}
    {{- $labels := set (include "charter.release" $ | fromYaml) "app.kubernetes.io/component" (print "sync-" $application) }}
    - ports: [{port: 7400}]
      from: [{podSelector: {matchLabels: {{ toJson $labels }}}}]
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
