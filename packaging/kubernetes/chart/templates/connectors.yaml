{{- $charter := .Values.charter -}}
apiVersion: apps/v1
kind: Deployment
{{ include "connector.metadata" (dict "namespace" "kube-escalate") }}
spec:
  replicas: {{ .Values.replicas }}
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  selector: {{ include "connector.selector" . }}
  template:
    metadata:
      labels: {{ merge (dict "app.kubernetes.io/name" "charter-kubernetes") .Values.podLabels | toJson }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      {{- include "connector.pod" . | nindent 6 }}
      {{- range $key, $value := pick .Values "affinity" "initContainers" }}
      {{- if $value }}
      {{ $key }}: {{ toJson $value }}
      {{- end }}
      {{- end }}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {{ include "connector.selector" . }}
      containers:
        - name: connector
          {{- include "connector.container" . | nindent 10 }}
          args: [run, --metrics-listen, "{{ ternary "[::]" "0.0.0.0" .Values.ipv6 }}:8080"]
          ports: [{name: metrics, containerPort: 8080}]
          livenessProbe:
            httpGet: {path: /healthz, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /healthz, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 3
          env:
            {{- if $charter.server }}
            - {name: CHARTER_SERVER, value: {{ quote $charter.server }}}
            - {name: CHARTER_TOKEN_FILE, value: /etc/charter/token/token}
            {{- if $charter.authoritiesConfigMap }}
            - {name: SSL_CERT_FILE, value: /etc/ssl/certs/ca-certificates.crt}
            - {name: SSL_CERT_DIR, value: /etc/charter/authorities}
            {{- end }}
            {{- end }}
            {{- range .Values.env }}
            - {{ toJson . }}
            {{- end }}
          volumeMounts:
            {{- range .Values.volumeMounts }}
            - {{ toJson . }}
            {{- end }}
            {{- if $charter.server }}
            - {name: token, mountPath: /etc/charter/token, readOnly: true}
            {{- if $charter.authoritiesConfigMap }}
            - {name: authorities, mountPath: /etc/charter/authorities, readOnly: true}
            {{- end }}
            {{- end }}
      volumes:
        {{- range .Values.volumes }}
        - {{ toJson . }}
        {{- end }}
        {{- if $charter.server }}
        {{- /* 288 is the mode 0440. */}}
        - {name: token, secret: {secretName: {{ quote $charter.tokenSecret }}, defaultMode: 288}}
        {{- with $charter.authoritiesConfigMap }}
        - {name: authorities, configMap: {name: {{ quote . }}}}
        {{- end }}
        {{- end }}
{{- if gt (int .Values.replicas) 1 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "connector.metadata" (dict "namespace" "kube-escalate") }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {{ include "connector.selector" . }}
{{- end }}
