{{- $name := include "charter.name" . }}
{{- $scheme := include "charter.scheme" . | upper -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  {{- include "charter.metadata" . | nindent 2 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-servers
  {{- /* In order, a server that is not ready would keep the others from starting. Upgrades still go one by one. */}}
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "charter.servers" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- merge (include "charter.servers" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      annotations:
        checksum/configuration: {{ include (print .Template.BasePath "/configuration.yaml") . | sha256sum | quote }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- include "charter.pod" . | nindent 6 }}
      {{- /* After the delay, the server finishes its commands and writes a snapshot. */}}
      terminationGracePeriodSeconds: {{ add 60 .Values.settings.shutdown_delay }}
      {{- if or .Values.maintenance (not .Values.settings.no_modules) }}
      {{- /* As process 1, the server would have to reap what modules leave behind, and sleep would ignore SIGTERM. */}}
      shareProcessNamespace: true
      {{- end }}
      {{- with .Values.affinity }}
      affinity: {{ toJson . }}
      {{- end }}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "charter.servers" . | nindent 14 }}
      containers:
        - name: charter
          {{- include "charter.container" . | nindent 10 }}
          {{- if .Values.maintenance }}
          command: [sleep, infinity]
          {{- else }}
          args: [serve]
          startupProbe:
            httpGet: {path: /healthz, port: api, scheme: {{ $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: {{ div .Values.startupSeconds 2 }}
          livenessProbe:
            httpGet: {path: /healthz, port: api, scheme: {{ $scheme }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: api, scheme: {{ $scheme }}}
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 3
          {{- end }}
          ports:
            {{- range $port, $number := include "charter.ports" . | fromYaml }}
            - {name: {{ $port }}, containerPort: {{ $number }}}
            {{- end }}
          env:
            - {name: CHARTER_SERVER_CONFIG, value: /etc/charter/config/charter.toml}
            {{- if .Values.postgresql.secret }}
            - {name: CHARTER_DATABASE_URL, valueFrom: {{ include "charter.fromSecret" .Values.postgresql }}}
            {{- end }}
            {{- if include "charter.hasDatabase" . }}
            {{- /* The other servers connect to the address that this one listens on. */}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: CHARTER_PEER_LISTEN, value: "{{ ternary "[$(POD_IP)]" "$(POD_IP)" .Values.ipv6 }}:7401"}
            {{- end }}
            {{- if .Values.nats.secret }}
            - {name: CHARTER_NATS_URL, valueFrom: {{ include "charter.fromSecret" .Values.nats }}}
            {{- end }}
            {{- if .Values.authoritiesConfigMap }}
            - {name: SSL_CERT_FILE, value: /etc/ssl/certs/ca-certificates.crt}
            - {name: SSL_CERT_DIR, value: /etc/charter/authorities}
            {{- end }}
            {{- range .Values.env }}
            - {{ toJson . }}
            {{- end }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/charter}
            - {name: config, mountPath: /etc/charter/config, readOnly: true}
            {{- if .Values.tls.secret }}
            - {name: tls, mountPath: /etc/charter/tls, readOnly: true}
            {{- end }}
            {{- include "charter.mounts" . | nindent 12 }}
            {{- range .Values.volumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - {name: config, configMap: {name: {{ $name }}}}
        {{- with .Values.persistence.existingClaim }}
        - {name: data, persistentVolumeClaim: {claimName: {{ quote . }}}}
        {{- end }}
        {{- with .Values.tls.secret }}
        - {name: tls, secret: {{ include "charter.privateSecret" . }}}
        {{- end }}
        {{- include "charter.volumes" . | nindent 8 }}
        {{- range .Values.volumes }}
        - {{ toJson . }}
        {{- end }}
  {{- if not .Values.persistence.existingClaim }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ .Values.persistence.size | quote }}}}
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
  {{- end }}
{{- if gt (int .Values.replicas) 1 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  {{- include "charter.metadata" . | nindent 2 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "charter.servers" . | nindent 6 }}
{{- end }}
