{{- /*
Users must not have `bind` without the policies. Helm both creates and deletes roles before policies, but it keeps the
order within a List. So the users' bindings come last here, and their roles, which are outside, are deleted first.
*/ -}}
apiVersion: v1
kind: List
items:
  {{- include "connector.policies" . }}
  {{- with $direct := .Values.settings.direct }}
  {{- $places := include "connector.rolesByPlace" . | fromYaml | keys | sortAlpha }}
  {{- range append $places "kube-escalate-records" }}
  - {{- include "connector.binding" (dict "namespace" . "name" "charter-kubernetes-direct") | nindent 4 }}
    subjects:
      {{- include "connector.usersAndGroups" $direct | indent 4 }}
  {{- end }}
  {{- end }}
