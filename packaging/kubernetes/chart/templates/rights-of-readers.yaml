{{- $settings := .Values.settings }}
{{- $inNamespace := dict "namespace" "kube-escalate" "name" "charter-kubernetes-users" }}
{{- $inCluster := omit $inNamespace "namespace" }}
{{- $roles := include "connector.allRoles" $settings | fromYamlArray -}}
{{ include "connector.role" $inNamespace }}
rules:
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get]
    resourceNames: [charter-kubernetes-status, kube-escalate-config]
---
{{ include "connector.role" $inCluster }}
rules:
  {{- include "connector.ruleOnRoles" (dict "roles" $roles "kind" "ClusterRole" "verbs" "get") | default " []" }}
{{- range list $inNamespace $inCluster }}
---
{{ include "connector.binding" . }}
subjects:
  {{- include "connector.usersAndGroups" (dict "groups" ($settings.readers | default (list "system:authenticated"))) }}
  {{- include "connector.usersAndGroups" ($settings.direct | default dict) }}
  {{- include "connector.subject" . }}
{{- end }}
