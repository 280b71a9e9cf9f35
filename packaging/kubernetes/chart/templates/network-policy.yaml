{{- define "connector.egressRule" }}
    - ports:
        {{- range .ports | toStrings | uniq }}
        - port: {{ . }}
        {{- end }}
      {{- with .to }}
      to: {{ toJson . }}
      {{- end }}
{{- end }}

{{- $policy := .Values.networkPolicy }}
{{- if $policy.enabled -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "connector.metadata" (dict "namespace" "kube-escalate") }}
spec:
  podSelector: {{ include "connector.selector" . }}
  policyTypes: [Ingress, Egress]
  {{- with $policy.from }}
  ingress:
    - ports: [{port: 8080}]
      from: {{ toJson . }}
  {{- end }}
  egress:
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    {{- if not $policy.cilium }}
    {{- include "connector.egressRule" $policy.apiServer }}
    {{- end }}
    {{- with .Values.charter.server }}
    {{- $url := urlParse . }}
    {{- $port := regexFind ":[0-9]+$" $url.host | trimPrefix ":" | default (ternary 443 80 (eq $url.scheme "https")) }}
    {{- include "connector.egressRule" (dict "ports" (append $policy.charter.ports $port) "to" $policy.charter.to) }}
    {{- end }}
    {{- range $policy.egress }}
    - {{ toJson . }}
    {{- end }}
{{- if $policy.cilium }}
---
{{- /* Cilium allows what either of the two policies allows. */}}
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
{{ include "connector.metadata" (dict "namespace" "kube-escalate") }}
spec:
  endpointSelector: {{ include "connector.selector" . }}
  egress:
    - toEntities: [kube-apiserver]
{{- end }}
{{- end }}
