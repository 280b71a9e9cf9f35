{{- /* src/install/manifests/rights.rs explains these. */}}
{{- $rolesByPlace := include "connector.boundRolesByPlace" .Values.settings | fromYaml }}
{{- $rolesByNamespace := omit $rolesByPlace "" -}}
apiVersion: v1
kind: ServiceAccount
{{ include "connector.metadata" (dict "namespace" "kube-escalate") }}
---
{{ include "connector.role" dict }}
rules:
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [rolebindings, clusterrolebindings]
    verbs: [list, watch, patch, delete]
  - {apiGroups: [batch], resources: [jobs], verbs: [list, patch, delete]}
  - {apiGroups: [batch], resources: [jobs/finalizers], verbs: [update]}
  - {apiGroups: [""], resources: [events], verbs: [create]}
  {{- with get $rolesByPlace "" }}
  - {apiGroups: [rbac.authorization.k8s.io], resources: [clusterrolebindings], verbs: [create]}
  {{- include "connector.mayBind" . }}
  {{- end }}
  {{- with include "connector.groupRoles" .Values.settings | fromYamlArray }}
  - {apiGroups: [""], resources: [namespaces], verbs: [list]}
  {{- include "connector.mayBindWithJob" . }}
  {{- end }}
---
{{ include "connector.role" (dict "namespace" "kube-escalate") }}
rules:
  - {apiGroups: [""], resources: [configmaps], verbs: [patch], resourceNames: [charter-kubernetes-status]}
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, update], resourceNames: [charter-kubernetes]}
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
{{- range $namespace, $roles := $rolesByNamespace }}
---
{{ include "connector.role" (dict "namespace" $namespace) }}
rules:
  {{- include "connector.mayBindWithJob" $roles }}
{{- end }}
{{- range concat (list "" "kube-escalate") (keys $rolesByNamespace | sortAlpha) }}
---
{{ include "connector.binding" (dict "namespace" .) }}
subjects:
  {{- include "connector.subject" . }}
{{- end }}
