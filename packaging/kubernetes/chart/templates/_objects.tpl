{{/* Parts of objects, as in src/install/manifests/objects.rs. An empty `namespace` stands for the cluster. */}}

{{- define "connector.metadata" -}}
metadata:
  name: {{ .name | default "charter-kubernetes" | quote }}
  {{- with .namespace }}
  namespace: {{ quote . }}
  {{- end }}
  labels: {{ merge (dict "app.kubernetes.io/name" "charter-kubernetes") (.labels | default dict) | toJson }}
  {{- with .annotations }}
  annotations: {{ toJson . }}
  {{- end }}
{{- end }}

{{- define "connector.selector" -}}
{matchLabels: {app.kubernetes.io/name: charter-kubernetes}}
{{- end }}

{{/* The beginning of a role, which its rules follow. */}}
{{- define "connector.role" -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ if not .namespace }}Cluster{{ end }}Role
{{ include "connector.metadata" . }}
{{- end }}

{{/* The beginning of a binding to the role of the same name, or to `role`. Its subjects follow. */}}
{{- define "connector.binding" -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ if not .namespace }}Cluster{{ end }}RoleBinding
{{ include "connector.metadata" . }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: {{ if not .namespace }}Cluster{{ end }}Role
  name: {{ .role | default .name | default "charter-kubernetes" | quote }}
{{- end }}

{{- define "connector.subject" }}
  - {kind: ServiceAccount, namespace: kube-escalate, name: charter-kubernetes}
{{- end }}

{{- define "connector.usersAndGroups" }}
  {{- range .users }}
  - {apiGroup: rbac.authorization.k8s.io, kind: User, name: {{ toJson . }}}
  {{- end }}
  {{- range .groups }}
  - {apiGroup: rbac.authorization.k8s.io, kind: Group, name: {{ toJson . }}}
  {{- end }}
{{- end }}

{{/* Gives `verbs` on those `roles` that are of one `kind`. Without any there is no rule: it would stand for all. */}}
{{- define "connector.ruleOnRoles" }}
  {{- $names := list }}
  {{- range .roles }}
    {{- if eq (dir .) $.kind }}
      {{- $names = append $names (base .) }}
    {{- end }}
  {{- end }}
  {{- if $names }}
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [{{ lower .kind }}s]
    verbs: [{{ .verbs }}]
    resourceNames: {{ $names | uniq | sortAlpha | toJson }}
  {{- end }}
{{- end }}

{{- define "connector.mayBind" }}
  {{- include "connector.ruleOnRoles" (dict "roles" . "kind" "ClusterRole" "verbs" "bind") }}
  {{- include "connector.ruleOnRoles" (dict "roles" . "kind" "Role" "verbs" "bind, get") }}
{{- end }}

{{- define "connector.mayBindWithJob" }}
  - {apiGroups: [rbac.authorization.k8s.io], resources: [rolebindings], verbs: [create]}
  - {apiGroups: [batch], resources: [jobs], verbs: [create]}
  {{- include "connector.mayBind" . }}
{{- end }}

{{/* What the pods of the connectors and of the hook share. */}}
{{- define "connector.pod" -}}
serviceAccountName: charter-kubernetes
enableServiceLinks: false
securityContext: {{ toJson .Values.podSecurityContext }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- range $key, $value := pick .Values "priorityClassName" "nodeSelector" "tolerations" }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{- define "connector.container" -}}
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
