{{/* Fills in the files of policies/, as src/install/manifests/policies.rs does. */}}

{{- define "connector.offers" -}}
{{- $offers := list }}
{{- range $place, $roles := fromYaml . }}
  {{- range $roles }}
    {{- $offers = append $offers (print $place "/" .) }}
  {{- end }}
{{- end }}
{{- sortAlpha $offers | toJson }}
{{- end }}

{{- define "connector.groupOffers" -}}
{{- $offers := list }}
{{- range .namespace_groups }}
  {{- $labels := list }}
  {{- range $key, $value := .labels }}
    {{- $labels = append $labels (print $key "=" $value) }}
  {{- end }}
  {{- $roles := list }}
  {{- range .roles }}
    {{- $roles = append $roles (include "connector.withKind" .) }}
  {{- end }}
  {{- $offers = append $offers (dict "labels" $labels "roles" $roles) }}
{{- end }}
{{- toJson $offers }}
{{- end }}

{{/* The policies and their bindings, as the items of a list. */}}
{{- define "connector.policies" -}}
{{- $settings := include "connector.settings" . | fromJson }}
{{- $direct := $settings.direct | default dict }}
{{- $files := list "limits" "protection" "nothing-lasting" "offers" }}
{{- if $direct }}
  {{- $files = concat $files (list "direct" "records") }}
{{- end }}
{{- $bindsAnywhere := or (eq $settings.cluster_wide "binding") (hasKey $settings "namespace_groups") }}
{{- $listed := ternary (include "connector.boundRolesByPlace" $settings) "" $bindsAnywhere }}
{{- $maximum := include "connector.seconds" $settings.max_duration }}
{{- $directMaximum := include "connector.seconds" ($direct.max_duration | default $settings.max_duration) }}
{{- $values := dict
  "@KEEPS_ACCESS@" (eq $settings.during_outages "keep_access")
  "@ALLOW_RBAC_CHANGES@" (hasKey $settings "allow_rbac_changes")
  "@BINDS_ANYWHERE@" $bindsAnywhere
  "@LISTED_OFFERS@" (include "connector.offers" $listed)
  "@GROUP_OFFERS@" (include "connector.groupOffers" $settings)
  "@HAS_DIRECT@" (hasKey $settings "direct")
  "@DIRECT_OFFERS@" (include "connector.offers" (include "connector.rolesByPlace" $direct))
  "@DIRECT_SECONDS_MAX@" (min $maximum $directMaximum)
}}
{{- range $files }}
  {{- $text := $.Files.Get (printf "policies/%s.yaml" .) | required (printf "the chart lacks the policy %s" .) }}
  {{- range $placeholder, $value := $values }}
    {{- $text = replace $placeholder (toString $value) $text }}
  {{- end }}
  {{- range splitList "\n---\n" $text }}
  - {{- trim . | nindent 4 }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Not empty under `helm install` and `helm upgrade`. */}}
{{- define "connector.seesCluster" -}}
{{- if lookup "v1" "Namespace" "" "kube-system" }}true{{ end }}
{{- end }}

{{/* Not empty if the cluster has every policy already. Without a cluster to ask, the operator has to say so. */}}
{{- define "connector.hasPolicies" -}}
{{- $hasAll := .Values.policiesApplied }}
{{- if include "connector.seesCluster" . }}
  {{- $hasAll = true }}
  {{- range include "connector.policies" . | fromYamlArray }}
    {{- if not (lookup .apiVersion .kind "" .metadata.name) }}
      {{- $hasAll = false }}
    {{- end }}
  {{- end }}
{{- end }}
{{- if $hasAll }}true{{ end }}
{{- end }}
