{{- $settings := include "connector.settings" . -}}
apiVersion: v1
kind: ConfigMap
{{ include "connector.metadata" (dict "namespace" "kube-escalate" "name" "kube-escalate-config") }}
data:
  settings.json: {{ toJson $settings }}
  maxDuration: {{ (fromJson $settings).max_duration }}
---
{{- /* The connector fills these two. An upgrade leaves alone what the chart does not name. */}}
apiVersion: v1
kind: ConfigMap
{{ include "connector.metadata" (dict "namespace" "kube-escalate" "name" "charter-kubernetes-status") }}
---
apiVersion: coordination.k8s.io/v1
kind: Lease
{{ include "connector.metadata" (dict "namespace" "kube-escalate") }}
