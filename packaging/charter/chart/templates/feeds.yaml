{{- /* For each entry of `feeds`, this runs `charter feed --follow --publish`. */}}
{{- range $key, $feed := .Values.feeds }}
{{- $selector := set (include "charter.release" $ | fromYaml) "app.kubernetes.io/component" (print "feed-" $key) }}
{{- $args := concat (list "feed" "--follow" (print "--publish=" $feed.subject)) $feed.permissions }}
{{- range $option, $value := pick $feed "type" "folder" "start" }}
  {{- $args = append $args (printf "--%s=%s" $option $value) }}
{{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "charter.name" $ }}-feed-{{ $key }}
  {{- include "charter.metadata" $ | nindent 2 }}
spec:
  replicas: {{ dig "replicas" 1 $feed }}
  selector:
    matchLabels:
      {{- toYaml $selector | nindent 6 }}
  template:
    metadata:
      labels:
        {{- merge dict $selector $.Values.podLabels | toYaml | nindent 8 }}
      annotations: {{ toJson $.Values.podAnnotations }}
    spec:
      {{- /* The servers' init containers may need the servers' volumes. */}}
      {{- include "charter.pod" (dict "Values" (omit $.Values "initContainers")) | nindent 6 }}
      containers:
        - name: feed
          {{- include "charter.container" $ | nindent 10 }}
          args: {{ toJson $args }}
          env:
            {{- include "charter.clientEnv" (dict "root" $ "secret" $feed.secret) | nindent 12 }}
            - {name: CHARTER_NATS_URL, valueFrom: {{ include "charter.fromSecret" (dict "secret" $feed.secret "key" "nats") }}}
      {{- with $.Values.authoritiesConfigMap }}
          volumeMounts:
            - {name: authorities, mountPath: /etc/charter/authorities, readOnly: true}
      volumes:
        - {name: authorities, configMap: {name: {{ quote . }}}}
      {{- end }}
{{- end }}
