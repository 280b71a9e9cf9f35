{{- /* src/install/manifests/rights.rs explains these. The bindings of the users are in policies.yaml. */}}
{{- with .Values.settings.direct }}
{{- $records := "kube-escalate-records" -}}
apiVersion: v1
kind: Namespace
{{ include "connector.metadata" (dict "name" $records) }}
  {{- /* The records are evidence, and Charter may not have them yet. */}}
  annotations: {helm.sh/resource-policy: keep}
---
{{ include "connector.role" (dict "namespace" $records "name" "record") }}
rules:
  - {apiGroups: [kube-escalate], resources: [records], verbs: [vouch]}
---
{{ include "connector.role" (dict "namespace" $records) }}
  {{- /* The connector still closes the last records after direct escalation is turned off. */}}
  annotations: {helm.sh/resource-policy: keep}
rules:
  - {apiGroups: [rbac.authorization.k8s.io], resources: [roles], verbs: [bind], resourceNames: [record]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "connector.metadata" (dict "namespace" $records) }}
  annotations: {helm.sh/resource-policy: keep}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: charter-kubernetes}
subjects:
  {{- include "connector.subject" . }}
---
{{ include "connector.role" (dict "namespace" $records "name" "charter-kubernetes-direct") }}
rules:
  - {apiGroups: [rbac.authorization.k8s.io], resources: [rolebindings], verbs: [create]}
  - {apiGroups: [rbac.authorization.k8s.io], resources: [roles], verbs: [bind], resourceNames: [record]}
{{- range $namespace, $roles := include "connector.rolesByPlace" . | fromYaml }}
---
{{ include "connector.role" (dict "namespace" $namespace "name" "charter-kubernetes-direct") }}
rules:
  {{- if $namespace }}
  - {apiGroups: [kube-escalate], resources: [rolebindings, jobs, direct-escalations], verbs: [escalate-directly]}
  - {apiGroups: [rbac.authorization.k8s.io], resources: [rolebindings], verbs: [create, list, delete]}
  - {apiGroups: [batch], resources: [jobs], verbs: [create]}
  {{- else }}
  - apiGroups: [kube-escalate]
    resources: [rolebindings, clusterrolebindings, direct-escalations]
    verbs: [escalate-directly]
  - {apiGroups: [rbac.authorization.k8s.io], resources: [clusterrolebindings], verbs: [create, list, delete]}
  {{- end }}
  {{- include "connector.mayBind" $roles }}
{{- end }}
{{- end }}
