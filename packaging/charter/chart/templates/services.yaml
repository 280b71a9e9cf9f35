{{- $name := include "charter.name" . -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  {{- include "charter.metadata" . | nindent 2 }}
  annotations: {{ toJson .Values.service.annotations }}
spec:
  type: {{ .Values.service.type }}
  {{- if ne .Values.service.type "ClusterIP" }}
  {{- /* Otherwise clients have the address of a node, and share its limits. */}}
  externalTrafficPolicy: Local
  {{- end }}
  publishNotReadyAddresses: {{ .Values.service.publishNotReadyAddresses }}
  selector:
    {{- include "charter.servers" . | nindent 4 }}
  ports:
    - {name: api, port: {{ .Values.service.port }}, targetPort: api, appProtocol: {{ include "charter.scheme" . }}}
    {{- range $port, $number := omit (include "charter.ports" . | fromYaml) "api" }}
    - {name: {{ $port }}, port: {{ $number }}, targetPort: {{ $port }}}
    {{- end }}
---
{{- /* Each server by itself, ready or not. */}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-servers
  {{- include "charter.metadata" . | nindent 2 }}
    app.kubernetes.io/component: server
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "charter.servers" . | nindent 4 }}
  ports:
    - {name: api, port: 7400, targetPort: api}
