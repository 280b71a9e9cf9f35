{{- /* A Job can't own a ClusterRoleBinding. So a service account has the role, and users impersonate it for a time. */ -}}
apiVersion: v1
kind: Namespace
{{ include "connector.metadata" (dict "name" "kube-escalate-roles") }}
{{- if ne .Values.settings.cluster_wide "binding" }}
{{- range .Values.settings.cluster_roles }}
{{- $name := include "connector.account" . }}
{{- $account := dict "namespace" "kube-escalate-roles" "name" $name }}
---
apiVersion: v1
kind: ServiceAccount
{{ include "connector.metadata" $account }}
automountServiceAccountToken: false
---
{{ include "connector.binding" (dict "name" (print "kube-escalate-roles-" $name) "role" .) }}
subjects:
  - {kind: ServiceAccount, namespace: kube-escalate-roles, name: {{ quote $name }}}
---
{{ include "connector.role" $account }}
rules:
  - {apiGroups: [""], resources: [serviceaccounts], verbs: [impersonate], resourceNames: [{{ quote $name }}]}
{{- end }}
{{- end }}
