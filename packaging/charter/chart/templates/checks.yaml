{{- /* Refuses values that don't fit together. values.schema.json checks each by itself. */}}
{{- $settings := .Values.settings }}
{{- $several := gt (int .Values.replicas) 1 }}

{{- $name := include "charter.name" . }}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,51}$" $name) }}
  {{- fail (printf "`%s` can't name the servers: begin with a letter, use no dot, and at most 52 characters" $name) }}
{{- end }}

{{- if and $several (not (include "charter.hasDatabase" .)) }}
  {{- fail "with SQLite each replica would be an installation of its own: set postgresql.secret, or replicas: 1" }}
{{- end }}
{{- if and $several .Values.persistence.existingClaim }}
  {{- fail "servers can't share a data folder: leave out persistence.existingClaim, and each gets a volume" }}
{{- end }}
{{- if and .Values.postgresql.owner.secret (not (include "charter.hasDatabase" .)) }}
  {{- fail "postgresql.owner.secret is only for migrations: set postgresql.secret too" }}
{{- end }}

{{- $variables := dict }}
{{- range .Values.env }}
  {{- $variables = set $variables .name true }}
{{- end }}
{{- if and (include "charter.hasDatabase" .) (not (or $settings.backups $variables.CHARTER_BACKUPS)) }}
  {{- fail "with PostgreSQL, set settings.backups to a bucket, or to `none` if you take backups in another way" }}
{{- end }}
{{- if not (or $settings.wrapping_key_file $variables.CHARTER_WRAPPING_KEY_FILE) }}
  {{- range $key, $place := pick $settings "backups" "backup_keys" }}
    {{- if not (or (eq $place "none") (hasPrefix "/var/lib/charter/data/" $place)) }}
      {{- fail (printf "settings.%s gets names and keys: set settings.wrapping_key_file to a file of filesSecret, or to `none`" $key) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- if not (or .Values.tls.secret $settings.allow_plaintext) }}
  {{- fail "passwords would cross the network unencrypted: set tls.secret, or settings.allow_plaintext: true" }}
{{- end }}
{{- if and .Values.tls.secret $settings.allow_plaintext }}
  {{- fail "with tls.secret the server speaks only TLS: leave out settings.allow_plaintext" }}
{{- end }}

{{- if .Values.ingress.enabled }}
  {{- if not (regexMatch "^https?://[^/]+/?$" ($settings.public_url | default "")) }}
    {{- fail "the Ingress takes its host from settings.public_url: set that, without a path" }}
  {{- end }}
  {{- if not $settings.trusted_proxy }}
    {{- fail "all clients of the Ingress would share the limits of one address: set settings.trusted_proxy" }}
  {{- end }}
{{- end }}
{{- if and $settings.oidc_issuer (not (and $settings.oidc_client_id $settings.public_url)) }}
  {{- fail "settings.oidc_issuer needs settings.oidc_client_id and settings.public_url" }}
{{- end }}
{{- if and .Values.monitoring.serviceMonitor.enabled (not .Values.monitoring.serviceMonitor.tokenSecret) }}
  {{- fail "the metrics need a token: set monitoring.serviceMonitor.tokenSecret" }}
{{- end }}

{{- $valueOfSetting := dict
  "data" "persistence"
  "database_url" "postgresql.secret"
  "migration_url" "postgresql.owner.secret"
  "nats_url" "nats.secret"
  "listen" "service.port"
  "peer_listen" "replicas"
  "agent_listen" "agents.enabled"
  "gateway_listen" "gateways.routes"
  "gateway_routes" "gateways.routes"
  "tls_certificate" "tls.secret"
  "tls_key" "tls.secret"
}}
{{- range $key, $value := $valueOfSetting }}
  {{- if hasKey $settings $key }}
    {{- fail (printf "the chart sets settings.%s itself: use %s" $key $value) }}
  {{- end }}
{{- end }}
{{- range list "smtp_url" "webhook_url" "webhook_secret" "webhook_second_secret" }}
  {{- if hasKey $settings . }}
    {{- fail (printf "settings.%s may hold a secret: set CHARTER_%s in env, from a Secret" . (upper .)) }}
  {{- end }}
{{- end }}
{{- range $application, $sync := .Values.sync }}
  {{- if hasKey $sync.file "database" }}
    {{- fail (printf "sync.%s.file.database may hold a secret: put it into the Secret's key `database`" $application) }}
  {{- end }}
{{- end }}
