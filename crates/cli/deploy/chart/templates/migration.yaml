{{- /* It runs before anything else changes: if it fails, the old servers continue. */}}
{{- if and .Values.postgresql.secret (not .Values.maintenance) }}
{{- $selector := set (include "charter.release" . | fromYaml) "app.kubernetes.io/component" "migration" -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "charter.name" . }}-migrate
  {{- include "charter.metadata" . | nindent 2 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 2
  activeDeadlineSeconds: {{ int .Values.startupSeconds }}
  template:
    metadata:
      labels:
        {{- merge dict $selector .Values.podLabels | toYaml | nindent 8 }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      {{- include "charter.pod" . | nindent 6 }}
      {{- with .Values.affinity.nodeAffinity }}
      affinity: {nodeAffinity: {{ toJson . }}}
      {{- end }}
      restartPolicy: Never
      containers:
        - name: migrate
          {{- include "charter.container" . | nindent 10 }}
          args: [migrate]
          env:
            - {name: CHARTER_DATABASE_URL, valueFrom: {{ include "charter.fromSecret" .Values.postgresql }}}
            {{- if .Values.postgresql.owner.secret }}
            - {name: CHARTER_MIGRATION_URL, valueFrom: {{ include "charter.fromSecret" .Values.postgresql.owner }}}
            {{- end }}
          volumeMounts:
            {{- include "charter.mounts" . | nindent 12 }}
      volumes:
        {{- include "charter.volumes" . | nindent 8 }}
{{- if and .Values.networkPolicy.enabled .Values.networkPolicy.egress }}
---
{{- /* A hook too, as the Job must reach the database also in a namespace that denies everything by default. */}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "charter.name" . }}-migrate
  {{- include "charter.metadata" . | nindent 2 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  podSelector:
    matchLabels:
      {{- toYaml $selector | nindent 6 }}
  policyTypes: [Ingress, Egress]
  egress:
    {{- include "charter.egress" . | nindent 4 }}
{{- end }}
{{- end }}
