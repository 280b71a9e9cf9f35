{{- /* For each application in `sync`, this runs `charter application sync --follow`. */}}
{{- range $application, $sync := .Values.sync }}
{{- $name := printf "%s-sync-%s" (include "charter.name" $) $application }}
{{- $selector := set (include "charter.release" $ | fromYaml) "app.kubernetes.io/component" (print "sync-" $application) }}
{{- $file := toYaml $sync.file }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  {{- include "charter.metadata" $ | nindent 2 }}
data:
  sync.yaml: {{ toJson $file }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  {{- include "charter.metadata" $ | nindent 2 }}
spec:
  replicas: {{ dig "replicas" 1 $sync }}
  selector:
    matchLabels:
      {{- toYaml $selector | nindent 6 }}
  template:
    metadata:
      labels:
        {{- merge dict $selector $.Values.podLabels | toYaml | nindent 8 }}
      annotations: {{ merge (dict "checksum/file" (sha256sum $file)) $.Values.podAnnotations | toJson }}
    spec:
      {{- /* The servers' init containers may need the servers' volumes. */}}
      {{- include "charter.pod" (dict "Values" (omit $.Values "initContainers")) | nindent 6 }}
      containers:
        - name: sync
          {{- include "charter.container" $ | nindent 10 }}
          args: [application, sync, /etc/charter/sync/sync.yaml, --follow, --metrics-listen, "{{ ternary "[::]" "0.0.0.0" $.Values.ipv6 }}:7410"]
          ports:
            - {name: metrics, containerPort: 7410}
          {{- /* /healthz also fails in an outage, which a restart would only prolong. */}}
          livenessProbe:
            httpGet: {path: /metrics, port: metrics}
            timeoutSeconds: 5
          env:
            {{- include "charter.clientEnv" (dict "root" $ "secret" $sync.secret) | nindent 12 }}
            - {name: CHARTER_SYNC_DATABASE, valueFrom: {{ include "charter.fromSecret" (dict "secret" $sync.secret "key" "database") }}}
          volumeMounts:
            - {name: file, mountPath: /etc/charter/sync, readOnly: true}
            {{- if $.Values.authoritiesConfigMap }}
            - {name: authorities, mountPath: /etc/charter/authorities, readOnly: true}
            {{- end }}
      volumes:
        - {name: file, configMap: {name: {{ $name }}}}
        {{- with $.Values.authoritiesConfigMap }}
        - {name: authorities, configMap: {name: {{ quote . }}}}
        {{- end }}
{{- end }}
