{{- /* Refuses what src/settings/validation.rs refuses, where values.schema.json can't, or can't say why. */}}
{{- $settings := include "connector.settings" . | fromJson }}
{{- $direct := $settings.direct | default dict }}

{{- if ne .Release.Namespace "kube-escalate" }}
  {{- fail "the plug-in and the policies expect one namespace: install with `-n kube-escalate --create-namespace`" }}
{{- end }}
{{- if not $settings.cluster }}
  {{- fail "set settings.cluster, the name of this cluster" }}
{{- end }}
{{- if $settings.deployment }}
  {{- fail "the chart has its own Deployment: replace settings.deployment with image and charter.server" }}
{{- end }}
{{- if gt (len (toJson $settings)) 102400 }}
  {{- fail "the settings have more than 100 KiB" }}
{{- end }}

{{- $throughCharter := or (include "connector.rolesByPlace" $settings) $settings.namespace_groups }}
{{- if not (or $throughCharter $direct) }}
  {{- fail "the settings name no role: add `cluster_roles`, `namespaces`, `namespace_groups` or `direct`" }}
{{- end }}
{{- if $settings.standalone }}
  {{- if $throughCharter }}
    {{- fail "`standalone` has no Charter to ask: move the roles below `direct`" }}
  {{- end }}
  {{- if .Values.charter.server }}
    {{- fail "with settings.standalone nothing is reported to Charter: leave out that, or charter.server" }}
  {{- end }}
{{- else if not (and .Values.charter.server .Values.charter.tokenSecret) }}
  {{- fail "the connector needs charter.server and charter.tokenSecret, or settings.standalone: true" }}
{{- end }}

{{- $lease := include "connector.seconds" $settings.lease | int }}
{{- if or (lt $lease 6) (gt $lease 3600) }}
  {{- fail "`lease` must be from 6s to 1h" }}
{{- end }}
{{- if and (eq $settings.cluster_wide "binding") (ne $settings.during_outages "keep_access") }}
  {{- fail "`cluster_wide: binding` needs `during_outages: keep_access`: no lease can end a ClusterRoleBinding" }}
{{- end }}

{{- if and $direct (not (or $direct.users $direct.groups)) }}
  {{- fail "`direct` needs `users` or `groups`" }}
{{- end }}
{{- if and $direct (not (include "connector.rolesByPlace" $direct)) }}
  {{- fail "`direct` names no role: add `cluster_roles` or `namespaces` to it" }}
{{- end }}
{{- range concat (list $settings.user_prefix) ($direct.users | default list) ($direct.groups | default list) }}
  {{- if hasPrefix "system:" . }}
    {{- fail "Kubernetes reserves the prefix `system:`" }}
  {{- end }}
{{- end }}

{{- $directNamespaces := $direct.namespaces | default dict }}
{{- range keys $settings.namespaces $directNamespaces }}
  {{- if has . (list "kube-escalate" "kube-escalate-roles" "kube-escalate-records") }}
    {{- fail (printf "a role in `%s` would give every other role" .) }}
  {{- end }}
{{- end }}

{{- $listsOfRoles := concat (values $settings.namespaces) (values $directNamespaces) }}
{{- range $settings.namespace_groups }}
  {{- $listsOfRoles = append $listsOfRoles .roles }}
{{- end }}
{{- range $roles := $listsOfRoles }}
  {{- range $roles }}
    {{- if has (print "Role/" .) $roles }}
      {{- fail (printf "a namespace has `%s` twice" .) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- $roleOfAccount := dict }}
{{- range include "connector.allRoles" $settings | fromYamlArray }}
  {{- $role := base . }}
  {{- $account := include "connector.account" $role }}
  {{- $other := get $roleOfAccount $account | default $role }}
  {{- if ne $other $role }}
    {{- fail (printf "the roles `%s` and `%s` differ only in punctuation" $other $role) }}
  {{- end }}
  {{- $_ := set $roleOfAccount $account $role }}
{{- end }}

{{- if and .Values.monitoring.podMonitor.enabled .Values.networkPolicy.enabled (not .Values.networkPolicy.from) }}
  {{- fail "the metrics name users: allow your Prometheus to read them in `networkPolicy.from`" }}
{{- end }}
