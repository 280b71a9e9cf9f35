{{- /* It runs before anything else changes: if it fails, the old servers continue. */}}
{{- if and (include "charter.hasDatabase" .) (not .Values.maintenance) }}
{{- /* A claim may be attached to a server on another node, and the Job would wait for it. */}}
{{- $volumes := dict }}
{{- range .Values.volumes }}
  {{- if not .persistentVolumeClaim }}
    {{- $volumes = set $volumes .name . }}
  {{- end }}
{{- end }}
{{- /* Without Helm this is a plain Job, which can't be changed. So other values give it another name. */}}
{{- $revision := list .Values .Chart.Version .Chart.AppVersion | toJson | sha256sum | trunc 8 }}
{{- $hook := dict "helm.sh/hook" "pre-install,pre-upgrade" }}
{{- $hook = set $hook "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- $selector := set (include "charter.release" . | fromYaml) "app.kubernetes.io/component" "migration" -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "charter.name" . | trunc 46 }}-migrate-{{ $revision }}
  {{- include "charter.metadata" . | nindent 2 }}
  annotations: {{ merge dict .Values.migrationAnnotations $hook | toJson }}
spec:
  ttlSecondsAfterFinished: 86400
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
          args: [system, migrate]
          env:
            {{- if .Values.postgresql.secret }}
            - {name: CHARTER_DATABASE_URL, valueFrom: {{ include "charter.fromSecret" .Values.postgresql }}}
            {{- end }}
            {{- if .Values.postgresql.owner.secret }}
            - {name: CHARTER_MIGRATION_URL, valueFrom: {{ include "charter.fromSecret" .Values.postgresql.owner }}}
            {{- end }}
            {{- /* With these settings, the Job finds out whether the new servers would start. */}}
            - {name: CHARTER_DATA, value: /var/lib/charter/data}
            {{- range $key, $value := pick .Values.settings "backups" "backup_keys" "wrapping_key_file" }}
            - {name: CHARTER_{{ upper $key }}, value: {{ quote $value }}}
            {{- end }}
            {{- range .Values.env }}
            - {{ toJson . }}
            {{- end }}
          volumeMounts:
            {{- range .Values.volumeMounts }}
            {{- if hasKey $volumes .name }}
            - {{ toJson . }}
            {{- end }}
            {{- end }}
            {{- include "charter.mounts" . | nindent 12 }}
      volumes:
        {{- range $volumes }}
        - {{ toJson . }}
        {{- end }}
        {{- include "charter.volumes" . | nindent 8 }}
{{- if and .Values.networkPolicy.enabled .Values.networkPolicy.egress }}
---
{{- /* A hook too, as the Job must reach the database also in a namespace that denies everything by default. */}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "charter.name" . }}-migrate
  {{- include "charter.metadata" . | nindent 2 }}
  annotations: {{ merge (dict "helm.sh/hook-weight" "-1") .Values.migrationAnnotations $hook | toJson }}
spec:
  podSelector:
    matchLabels:
      {{- toYaml $selector | nindent 6 }}
  policyTypes: [Ingress, Egress]
  egress:
    {{- include "charter.egress" . | nindent 4 }}
{{- end }}
{{- end }}
