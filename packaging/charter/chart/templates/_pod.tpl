{{/* What the pods of the servers and of the migration share. */}}

{{- define "charter.pod" -}}
automountServiceAccountToken: false
{{- /* A Service named charter would become variables that begin with CHARTER_, as the server's options do. */}}
enableServiceLinks: false
securityContext:
  {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- with .Values.initContainers }}
initContainers: {{ toJson . }}
{{- end }}
{{- range $key, $value := pick .Values "serviceAccountName" "priorityClassName" "nodeSelector" "tolerations" }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{- define "charter.container" -}}
{{- with .Values.image -}}
image: "{{ .repository }}{{ if .digest }}@{{ .digest }}{{ else }}:{{ .tag | default $.Chart.AppVersion }}{{ end }}"
imagePullPolicy: {{ .pullPolicy }}
{{- end }}
terminationMessagePolicy: FallbackToLogsOnError
resources: {{ toJson .Values.resources }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* Not empty if the store is PostgreSQL. */}}
{{- define "charter.hasDatabase" -}}
{{- .Values.postgresql.secret }}
{{- range .Values.env }}
  {{- if and (eq .name "CHARTER_DATABASE_URL") (or .valueFrom (contains "://" (.value | default ""))) }}true{{ end }}
{{- end }}
{{- end }}

{{- define "charter.fromSecret" -}}
{secretKeyRef: {name: {{ .secret | quote }}, key: {{ .key | quote }}}}
{{- end }}

{{/* The server refuses a secret that all users may read, as they may by default. 288 is the mode 0440. */}}
{{- define "charter.privateSecret" -}}
{secretName: {{ quote . }}, defaultMode: 288}
{{- end }}

{{- define "charter.volumes" -}}
- {name: tmp, emptyDir: {}}
{{- with .Values.authoritiesConfigMap }}
- {name: authorities, configMap: {name: {{ quote . }}}}
{{- end }}
{{- with .Values.filesSecret }}
- {name: secrets, secret: {{ include "charter.privateSecret" . }}}
{{- end }}
{{- end }}

{{- define "charter.mounts" -}}
- {name: tmp, mountPath: /tmp}
{{- if .Values.authoritiesConfigMap }}
- {name: authorities, mountPath: /etc/charter/authorities, readOnly: true}
{{- end }}
{{- if .Values.filesSecret }}
- {name: secrets, mountPath: /etc/charter/secrets, readOnly: true}
{{- end }}
{{- end }}

{{- define "charter.egress" -}}
- ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
{{ toYaml .Values.networkPolicy.egress }}
{{- end }}

{{- /* The variables of a pod that calls the servers. It takes `root`, and the name of the `secret` with its token. */}}
{{- define "charter.clientEnv" -}}
{{- $server := printf "%s.%s.svc:%v" (include "charter.name" .root) .root.Release.Namespace .root.Values.service.port -}}
- {name: CHARTER_SERVER, value: "{{ include "charter.scheme" .root }}://{{ $server }}"}
- {name: CHARTER_TOKEN, valueFrom: {{ include "charter.fromSecret" (dict "secret" .secret "key" "token") }}}
{{- if .root.Values.authoritiesConfigMap }}
- {name: SSL_CERT_FILE, value: /etc/ssl/certs/ca-certificates.crt}
- {name: SSL_CERT_DIR, value: /etc/charter/authorities}
{{- end }}
{{- end }}
