{{/* What follows from the settings, as in src/settings. A template can return only text, so lists are YAML. */}}

{{- define "connector.seconds" -}}
{{- toDate "2006-01-02Z07" "1970-01-01Z" | mustDateModify . | unixEpoch -}}
{{- end }}

{{/* Writes a length as the program does: 90m is 1h30m. */}}
{{- define "connector.duration" -}}
{{- $seconds := include "connector.seconds" . }}
{{- if eq $seconds "0" }}
  {{- fail (printf "`%s`: use a length above zero, such as 90s, 30m or 1h30m" .) }}
{{- end }}
{{- with div $seconds 3600 }}{{ . }}h{{ end }}
{{- with mod (div $seconds 60) 60 }}{{ . }}m{{ end }}
{{- with mod $seconds 60 }}{{ . }}s{{ end }}
{{- end }}

{{/* The settings with their defaults. Members that say nothing are left out. */}}
{{- define "connector.settings" -}}
{{- $settings := dict "user_name" "username" "user_prefix" "" "max_duration" "24h" "lease" "1m"
  "cluster_roles" list "namespaces" dict "deployment" nil }}
{{- range $key, $value := deepCopy .Values.settings }}
  {{- if $value }}
    {{- $_ := set $settings $key $value }}
  {{- end }}
{{- end }}
{{- if eq $settings.cluster_wide "impersonation" }}
  {{- $_ := unset $settings "cluster_wide" }}
{{- end }}
{{- range list "max_duration" "lease" }}
  {{- $_ := set $settings . (include "connector.duration" (get $settings .)) }}
{{- end }}
{{- with $settings.direct }}
  {{- $_ := merge . (dict "users" list "groups" list "cluster_roles" list "namespaces" dict) }}
  {{- if .max_duration }}
    {{- $_ := set . "max_duration" (include "connector.duration" .max_duration) }}
  {{- end }}
{{- end }}
{{- toJson $settings }}
{{- end }}

{{/* `edit` is ClusterRole/edit. */}}
{{- define "connector.withKind" -}}
{{- if not (hasPrefix "Role/" .) }}ClusterRole/{{ end }}{{ . -}}
{{- end }}

{{/* The service account that holds a cluster-wide role. */}}
{{- define "connector.account" -}}
{{- regexReplaceAll "[:._]" . "-" -}}
{{- end }}

{{/* The KIND/ROLE of `cluster_roles` and `namespaces`, by the namespace of their bindings. "" is the cluster. */}}
{{- define "connector.rolesByPlace" -}}
{{- range $place, $roles := merge (dict "" .cluster_roles) (.namespaces | default dict) }}
{{- if $roles }}
{{ quote $place }}:
  {{- range $roles }}
  - {{ include "connector.withKind" . | quote }}
  {{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* The same for what the connector binds: in place of a cluster-wide role, usually the Role that impersonates it. */}}
{{- define "connector.boundRolesByPlace" -}}
{{- if and .cluster_roles (ne .cluster_wide "binding") }}
{{- include "connector.rolesByPlace" (omit . "cluster_roles") }}
kube-escalate-roles:
  {{- range .cluster_roles }}
  - Role/{{ include "connector.account" . }}
  {{- end }}
{{- else }}
{{- include "connector.rolesByPlace" . }}
{{- end }}
{{- end }}

{{/* The KIND/ROLE of all groups of namespaces. */}}
{{- define "connector.groupRoles" -}}
{{- range .namespace_groups }}
{{- range .roles }}
- {{ include "connector.withKind" . | quote }}
{{- end }}
{{- end }}
{{- end }}

{{/* The KIND/ROLE of all that is offered, in any way. */}}
{{- define "connector.allRoles" -}}
{{- include "connector.groupRoles" . }}
{{- range list . (.direct | default dict) }}
{{- range include "connector.rolesByPlace" . | fromYaml }}
{{ toYaml . }}
{{- end }}
{{- end }}
{{- end }}
