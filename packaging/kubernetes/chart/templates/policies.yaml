{{- /*
Users must not have `bind` without the policies. Every tool has its own order, and goes on past a policy that fails.
So the users' bindings name no user until the policies exist. Helm deletes their roles before this List.
*/ -}}
apiVersion: v1
kind: List
items:
  {{- include "connector.policies" . }}
  {{- with $direct := .Values.settings.direct }}
  {{- $hasPolicies := include "connector.hasPolicies" $ }}
  {{- $binding := dict "name" "charter-kubernetes-direct" "labels" (dict "charter/step" "users") }}
  {{- $binding = set $binding "annotations" (dict "argocd.argoproj.io/sync-wave" "1") }}
  {{- $places := include "connector.rolesByPlace" . | fromYaml | keys | sortAlpha }}
  {{- range append $places "kube-escalate-records" }}
  - {{- include "connector.binding" (set $binding "namespace" .) | nindent 4 }}
    {{- if $hasPolicies }}
    subjects:
      {{- include "connector.usersAndGroups" $direct | indent 4 }}
    {{- else }}
    subjects: []
    {{- end }}
  {{- end }}
  {{- end }}
