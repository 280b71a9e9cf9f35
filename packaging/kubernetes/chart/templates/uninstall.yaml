{{- /*
Without a connector, a binding that has no Job would stay for good. So Helm runs this first, and stops if it fails.

`helm template` leaves it out: kubectl and Kustomize would run it at once, and end all escalations at every apply.
*/ -}}
{{- if include "connector.seesCluster" . }}
{{- $hook := dict "helm.sh/hook" "pre-delete" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" -}}
apiVersion: batch/v1
kind: Job
{{ include "connector.metadata" (dict "namespace" "kube-escalate" "name" "end-all" "annotations" $hook) }}
spec:
  backoffLimit: 2
  template:
    metadata:
      labels: {{ merge (dict "app.kubernetes.io/name" "charter-kubernetes-end-all") .Values.podLabels | toJson }}
    spec:
      {{- include "connector.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: end-all
          {{- include "connector.container" . | nindent 10 }}
          args: [end-all]
{{- end }}
