# Prometheus rules. Every server reports the same numbers, so they take the maximum and not the sum.
#
# The labels `cluster`, `namespace` and `job` tell installations apart.
groups:
  - name: charter-escalations
    rules:
      # A break-glass can end between two scrapes. So this also fires for 15 minutes when the number of unreviewed ones
      # has risen, or was not known before.
      - alert: CharterBreakGlass
        expr: >-
          max by (cluster, namespace, job, user, role, scope) (charter_escalations_unreviewed) > 0
          and (
            max by (cluster, namespace, job, user, role, scope) (charter_escalations_active) > 0
            or max by (cluster, namespace, job, user, role, scope) (charter_escalations_unreviewed)
              > min by (cluster, namespace, job, user, role, scope)
                (min_over_time(charter_escalations_unreviewed[15m]))
            or (
              max by (cluster, namespace, job, user, role, scope) (charter_escalations_unreviewed)
              unless max by (cluster, namespace, job, user, role, scope)
                (charter_escalations_unreviewed offset 15m)
            )
          )
        for: 0m
        labels: {severity: critical}
        annotations:
          summary: "Break-glass was used: {{ $labels.user }} as {{ $labels.role }} on {{ $labels.scope }}"
      - alert: CharterReviewOverdue
        expr: max by (cluster, namespace, job, user, role, scope) (charter_escalations_unreviewed) > 0
        for: 24h
        labels: {severity: warning}
        annotations:
          summary: "No review for a day: {{ $labels.user }} as {{ $labels.role }} on {{ $labels.scope }}"
      - alert: CharterApprovalWaiting
        expr: max by (cluster, namespace, job, user, role, scope) (charter_escalations_pending) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A request waits: {{ $labels.user }} as {{ $labels.role }} on {{ $labels.scope }}"
      - alert: CharterAlwaysEscalated
        expr: max by (cluster, namespace, job, user, role, scope) (charter_escalations_active) > 0
        for: 25h
        labels: {severity: warning}
        annotations:
          summary: "Escalated for over a day: {{ $labels.user }} as {{ $labels.role }} on {{ $labels.scope }}"
      - alert: CharterWebhookFailing
        expr: max by (cluster, namespace, job) (charter_webhook_failing) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Events of escalations do not reach the webhook"
      - alert: CharterWebhookDropped
        expr: >-
          sum by (cluster, namespace, job)
          (increase(charter_webhook_events_total{outcome="dropped"}[2h])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Events of escalations were given up, and the webhook will not get them"
