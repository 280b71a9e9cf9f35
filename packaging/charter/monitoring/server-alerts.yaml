# Prometheus rules for servers and followers. They work with any name of the scrape job.
#
# The labels `cluster`, `namespace` and `job` tell installations apart, as far as the targets have these labels. Every
# rule keeps them, so that a healthy installation never hides the fault of another installation.
groups:
  - name: charter-servers
    rules:
      # The alert names itself, so that it goes on firing after the server's last metrics have become too old.
      - alert: CharterServerDown
        expr: >-
          up == 0 and on (cluster, namespace, job, instance)
          (last_over_time(charter_policy_version[1d]) or ALERTS{alertname="CharterServerDown"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} can't be scraped: it is down, has lost events, or refuses the token"
      # The first part fires for a day after all servers of an installation have disappeared. The second part fires
      # while no installation is known at all.
      - alert: CharterNotScraped
        expr: >-
          group by (cluster, namespace, job) (last_over_time(charter_policy_version[1d]))
          unless group by (cluster, namespace, job) (charter_policy_version)
          or absent_over_time(charter_policy_version[1d])
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "No server of the installation is scraped, so none of its other alerts can fire"
      # A server may take an hour to stop, if its operator has chosen so long a delay. During an upgrade, a new
      # server waits for its tables only while an older server runs.
      - alert: CharterNotReady
        expr: charter_ready{code!~"stopping|tables_not_built"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not ready: {{ $labels.code }}"
      - alert: CharterDegraded
        expr: charter_ready{code!="ready"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} still answers checks, but has a fault: {{ $labels.code }}"
      - alert: CharterStopHangs
        expr: charter_ready{code="stopping"} == 0
        for: 65m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has been stopping for more than an hour"
      # A full disk takes a small write now and then, so the readiness of its server comes and goes.
      - alert: CharterCommandsFail
        expr: increase(charter_commands_total{outcome="unavailable"}[3m]) > 0
        for: 4m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} keeps failing to record changes"
      # This notices a database that takes no writes before any user tries a change.
      - alert: CharterLeaseOld
        expr: charter_lease_age_seconds > 60
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} can't write to the database"
      - alert: CharterStoreUnavailable
        expr: charter_store_unavailable_seconds > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} can't reach the database"
      - alert: CharterClockFault
        expr: charter_clock_fault > 0 or charter_erasures_waiting > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not trust its clock: see `charter system clock`"
      - alert: CharterErasuresOverdue
        expr: max by (cluster, namespace, job) (charter_erasures_overdue) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Accounts are due for erasure, and can't be erased"
      - alert: CharterProjectionStopped
        expr: max by (cluster, namespace, job, projection) (charter_projection_stopped) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The projection {{ $labels.projection }} can't apply an event"
      # The series begins with the first difference, which `increase` does not see.
      - alert: CharterProjectionDiffers
        expr: >-
          increase(charter_projection_differences_total[1h]) > 0
          or (charter_projection_differences_total > 0 unless charter_projection_differences_total offset 1h)
        labels: {severity: warning}
        annotations:
          summary: "A rebuild of {{ $labels.projection }} made other rows than those in use"
      - alert: CharterPublishingLags
        expr: max by (cluster, namespace, job) (charter_publish_lag_seconds) > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Events do not reach the stream"
      # Only NaN differs from itself.
      - alert: CharterPublishingUnknown
        expr: charter_publish_lag_events != charter_publish_lag_events
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} gets no answer from the stream"
      - alert: CharterStreamForked
        expr: max by (cluster, namespace, job) (charter_stream_forked) > 0
        labels: {severity: critical}
        annotations:
          summary: "The stream has another history than the log"
      - alert: CharterStreamHasHole
        expr: max by (cluster, namespace, job) (charter_stream_missing_events) > 0
        labels: {severity: warning}
        annotations:
          summary: "The stream has lost events: delete it, and it is published again"
      - alert: CharterLogLinesDropped
        expr: increase(charter_log_lines_dropped_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The logs of {{ $labels.instance }} are read too slowly, and lines are lost"
      - alert: CharterDecisionsNotStored
        expr: >-
          increase(charter_decisions_dropped_total[15m]) > 0
          or increase(charter_decision_log_failures_total[15m]) > 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} can't store all decisions: see the gaps in `charter audit decisions`"
      - alert: CharterDecisionLogCut
        expr: increase(charter_decision_log_cuts_total[1d]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Decisions are deleted before their time: raise `decision_max_mib`"
      - alert: CharterDecisionsUnpublished
        expr: increase(charter_decisions_unpublished_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "NATS did not take recorded decisions of {{ $labels.instance }}"
      - alert: CharterFollowerStale
        expr: charter_follower_stale_seconds > 10
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The follower {{ $labels.instance }} has an old state"
      - alert: CharterFollowerStopped
        expr: charter_follower_stopped > 0
        labels: {severity: critical}
        annotations:
          summary: "The follower {{ $labels.instance }} has stopped, and needs a restart"
      - alert: CharterApplicationStale
        expr: max by (cluster, namespace, job, application) (charter_application_stale) == 1
        labels: {severity: critical}
        annotations:
          summary: "Charter refuses checks of {{ $labels.application }}, because its data is stale: see the log of sync"
      # These come from `charter application sync --follow`. Give the copies of each application a job of their own.
      - alert: CharterSyncAbsent
        expr: >-
          max by (cluster, namespace, job) (max_over_time(charter_sync_leader[1d]))
          unless max by (cluster, namespace, job) (charter_sync_leader) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No copy of sync works in {{ $labels.job }}, so revocations don't reach Charter"
      - alert: CharterSyncUnhealthy
        expr: charter_sync_healthy == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Sync on {{ $labels.instance }} can't copy all changes: its log says why"
      - alert: CharterSyncBehind
        expr: charter_sync_oldest_mark_seconds > 60
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A change has waited for over a minute in sync on {{ $labels.instance }}"
      - alert: CharterSyncRefusals
        expr: charter_sync_refusals > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Sync on {{ $labels.instance }} can't apply some rows: its log names them"
      - alert: CharterSyncMissesMarks
        expr: increase(charter_sync_unmarked_repairs_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Only a whole pass on {{ $labels.instance }} has found a change: check the file's `tables`"
      - alert: CharterBackupMissing
        expr: max by (cluster, namespace, job) (charter_last_backup_timestamp_seconds) == 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The place of the backups has no backup of this installation"
      - alert: CharterBackupOld
        expr: time() - max by (cluster, namespace, job) (charter_last_backup_timestamp_seconds != 0) > 2 * 86400
        labels: {severity: warning}
        annotations:
          summary: "No backup was taken for two days"
      - alert: CharterBackupBehind
        expr: charter_backup_lag_seconds > 600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has changes that no backup has had for ten minutes: its log says why"
      - alert: CharterBackupFailed
        expr: increase(charter_backups_total{outcome="failed"}[1h]) > 0 or increase(charter_backup_failures_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "A backup has failed on {{ $labels.instance }}: its log says why"
      # Charter can't see the size of a database's disk. Set this to half of that size, since a rebuild needs room.
      - alert: CharterStoreLarge
        expr: max by (cluster, namespace, job) (charter_store_bytes) > 20e9
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The store has grown to {{ $value | humanize }}B"
      - alert: CharterKeyOld
        expr: max by (cluster, namespace, job, key) (charter_key_age_seconds) > 365 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The key {{ $labels.key }} is more than a year old: see `charter system keys rotate`"
      - alert: CharterTokensEnding
        expr: max by (cluster, namespace, job) (charter_tokens_ending) > 0
        labels: {severity: warning}
        annotations:
          summary: "Tokens end within 14 days: see `charter account token ls --everyone`"
      - alert: CharterTokensOfInactiveIssuers
        expr: max by (cluster, namespace, job) (charter_tokens_of_inactive_issuers) > 0
        labels: {severity: warning}
        annotations:
          summary: "Tokens end because their issuer is inactive: see `charter audit findings leavers`"
      - alert: CharterModuleRestarts
        expr: increase(charter_module_starts_total[15m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "The module {{ $labels.module }} keeps starting on {{ $labels.instance }}"
      - alert: CharterAgentDisconnected
        expr: >-
          max by (cluster, namespace, job) (charter_agents_connected)
          < max by (cluster, namespace, job) (charter_agents_enrolled)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Fewer agents are connected than enrolled"
      - alert: CharterAgentAlarm
        expr: max by (cluster, namespace, job) (charter_agents_alarmed) > 0
        labels: {severity: critical}
        annotations:
          summary: "The replaced certificate of an agent was used"
