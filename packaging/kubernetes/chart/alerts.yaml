# Prometheus rules for connectors. The labels `cluster`, `namespace` and `job` tell those of several clusters apart.
groups:
  - name: charter-kubernetes
    rules:
      - alert: CharterKubernetesNoLeader
        expr: >-
          group by (cluster, namespace, job) (last_over_time(charter_kubernetes_leader[1d]))
          unless group by (cluster, namespace, job) (charter_kubernetes_leader == 1)
          or absent_over_time(charter_kubernetes_leader[1d])
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No connector leads: escalations and revocations do not reach the cluster"
      - alert: CharterKubernetesUnreachable
        expr: charter_kubernetes_reachable == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The connector {{ $labels.instance }} can't reach its peer: {{ $labels.peer }}"
      # `increase` does not see refusals before the first scrape.
      - alert: CharterKubernetesJobsRefused
        expr: >-
          increase(charter_kubernetes_refused_jobs_total[15m]) > 0
          or (charter_kubernetes_refused_jobs_total > 0 unless charter_kubernetes_refused_jobs_total offset 15m)
        labels: {severity: warning}
        annotations:
          summary: "The cluster refuses the Jobs that end escalations: run `charter-kubernetes check`"
      - alert: CharterKubernetesBindingWithoutJob
        expr: max by (cluster, namespace, job) (charter_kubernetes_bindings_without_job) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "An escalation has no Job, so it ends only while a connector runs"
      - alert: CharterKubernetesEscalationUnreported
        expr: max by (cluster, namespace, job) (charter_kubernetes_unreported_escalations) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "A user has escalated directly, and Charter does not know yet"
