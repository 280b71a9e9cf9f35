//! The shipped alert rules, as Prometheus evaluates them on series with a sample each minute.

use super::MONITORING;
use serde_json::{Value, json};
use std::{collections::BTreeSet, process::Command};

const UNREVIEWED: &str = r#"charter_escalations_unreviewed{user="nina",role="viewer",scope="global"}"#;
const ACTIVE: &str = r#"charter_escalations_active{user="nina",role="viewer",scope="global"}"#;
const VERSION: &str = r#"charter_policy_version{job="any",instance="a"}"#;
const UP: &str = r#"up{job="any",instance="a"}"#;

/// Runs promtool on groups of tests for one file of rules.
pub(crate) fn assert_rules_pass(rules: &str, evaluation_interval: &str, groups: &[Value]) {
    let rule_files = [format!("{MONITORING}/{rules}")];
    let suite =
        json!({"rule_files": rule_files, "evaluation_interval": evaluation_interval, "tests": groups});
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, suite.to_string()).unwrap();
    charter_test_services::Tool::PROMTOOL.require().unwrap();
    assert!(Command::new("promtool").args(["test", "rules"]).arg(file.path()).status().unwrap().success());
}

/// Returns the query of a panel as Grafana sends it for a job whose targets have no further labels.
pub(crate) fn query_of_panel(panel: &Value, job: &str) -> String {
    let query = panel["targets"][0]["expr"].as_str().unwrap();
    query.replace("$__range", "3d").replace("$job", job).replace("$cluster", "").replace("$namespace", "")
}

pub(super) fn alert_names(rules: &str) -> BTreeSet<String> {
    let text = std::fs::read_to_string(format!("{MONITORING}/{rules}")).unwrap();
    text.lines().filter_map(|line| line.trim().strip_prefix("- alert: ")).map(str::to_owned).collect()
}

/// Returns a group of tests in which exactly these alerts fire in a minute.
fn firing(series: &[(&str, &str)], minute: u32, alerts: &[&str]) -> Value {
    let series: Vec<_> =
        series.iter().map(|(series, values)| json!({"series": series, "values": values})).collect();
    let samples: Vec<_> = alerts
        .iter()
        .map(|name| json!({"labels": format!(r#"{{alertname="{name}"}}"#), "value": 1}))
        .collect();
    let query = "group by (alertname) (ALERTS{alertstate='firing'})";
    let test = json!({"expr": query, "eval_time": format!("{minute}m"), "exp_samples": samples});
    json!({"interval": "1m", "input_series": series, "promql_expr_test": [test]})
}

#[test]
#[ignore = "needs promtool: make test SUITE=protocols"]
fn break_glass_between_two_scrapes_fires_the_critical_alert() {
    let mut groups = Vec::new();
    // Each has its break-glass before the sample of minute 31.
    for unreviewed in ["_x31 1x30", "0x30 1x30", "1x30 2x30", "1x28 0 0 1x30", "1x9 _x21 2x30"] {
        let series = [(UNREVIEWED, unreviewed), (ACTIVE, "0x60")];
        groups.push(firing(&series, 32, &["CharterBreakGlass"]));
        groups.push(firing(&series, 50, &[]));
    }
    groups.push(firing(&[(UNREVIEWED, "1x60"), (ACTIVE, "1x60")], 50, &["CharterBreakGlass"]));
    groups.push(firing(&[(UNREVIEWED, "2x30 1x30"), (ACTIVE, "0x60")], 32, &[]));
    groups.push(firing(&[(UNREVIEWED, "_x31 0x30"), (ACTIVE, "_x31 1x30")], 32, &[]));
    let dropped = r#"charter_webhook_events_total{outcome="dropped"}"#;
    groups.push(firing(&[(dropped, "0x30 1x30")], 32, &["CharterWebhookDropped"]));
    assert_rules_pass("escalations-alerts.yaml", "1m", &groups);
}

#[test]
#[ignore = "needs promtool: make test SUITE=protocols"]
fn alerts_name_each_scope_if_the_target_has_a_namespace() {
    let scopes = ["global", "cluster:prod"];
    let series = scopes.map(|scope| {
        let labels = format!(r#"namespace="charter-system",scope="{scope}""#);
        json!({"series": UNREVIEWED.replace(r#"scope="global""#, &labels), "values": "1x5"})
    });
    let alerts = scopes.map(|scope| {
        json!({
            "exp_labels": {"severity": "critical", "namespace": "charter-system",
                           "user": "nina", "role": "viewer", "scope": scope},
            "exp_annotations": {"summary": format!("Break-glass was used: nina as viewer on {scope}")},
        })
    });
    let test = json!({"alertname": "CharterBreakGlass", "eval_time": "2m", "exp_alerts": alerts});
    let group = json!({"interval": "1m", "input_series": series, "alert_rule_test": [test]});
    assert_rules_pass("escalations-alerts.yaml", "1m", &[group]);
}

#[test]
#[ignore = "needs promtool: make test SUITE=protocols"]
fn each_alert_of_servers_fires_on_its_fault_and_none_without() {
    // The alert, its series, and the values of a healthy and of a faulty server.
    let cases = [
        ("CharterServerDown", UP, "1x70", "1x9 0x60"),
        ("CharterNotReady", r#"charter_ready{code="log_damaged"}"#, "_x70", "0x70"),
        ("CharterNotReady", r#"charter_ready{code="store_unavailable"}"#, "_x70 0", "0x70"),
        ("CharterStoreUnavailable", "charter_store_unavailable_seconds", "0x70", "0+60x70"),
        ("CharterClockFault", "charter_clock_fault", "0x70", "1x70"),
        ("CharterErasuresOverdue", "charter_erasures_overdue", "0x60 1x10", "1x70"),
        ("CharterProjectionStopped", "charter_projection_stopped", "0x70", "1x70"),
        ("CharterTokensOfInactiveIssuers", "charter_tokens_of_inactive_issuers", "0x70", "1x70"),
        ("CharterProjectionDiffers", "charter_projection_differences_total", "1x70", "_x60 1x10"),
        ("CharterPublishingLags", "charter_publish_lag_seconds", "1x70", "0+60x70"),
        ("CharterStreamForked", "charter_stream_forked", "0x70", "1x70"),
        ("CharterStreamHasHole", "charter_stream_missing_events", "0x70", "4x70"),
        ("CharterLogLinesDropped", "charter_log_lines_dropped_total", "5x70", "0+1x70"),
        ("CharterDecisionsNotStored", "charter_decisions_dropped_total", "5x70", "0+1x70"),
        ("CharterDecisionsNotStored", "charter_decision_log_failures_total", "1x65 2x5", "0+2x70"),
        ("CharterDecisionsUnpublished", "charter_decisions_unpublished_total", "5x70", "0+1x70"),
        ("CharterFollowerStale", "charter_follower_stale_seconds", "1x70", "0+60x70"),
        ("CharterFollowerStopped", "charter_follower_stopped", "0x70", "1x70"),
        ("CharterApplicationStale", "charter_application_stale", "0x70", "1x70"),
        ("CharterSyncAbsent", "charter_sync_leader", "1x70", "1x9 stale"),
        ("CharterSyncUnhealthy", "charter_sync_healthy", "1x70", "0x70"),
        ("CharterSyncBehind", "charter_sync_oldest_mark_seconds", "1x70", "0+60x70"),
        ("CharterSyncRefusals", "charter_sync_refusals", "0x70", "1x70"),
        ("CharterSyncMissesMarks", "charter_sync_unmarked_repairs_total", "5x70", "0+1x70"),
        ("CharterBackupOld", "charter_last_backup_timestamp_seconds", "1x70", "-200000+0x70"),
        ("CharterBackupMissing", r#"charter_last_backup_timestamp_seconds{instance="b"}"#, "0x70", "0x70"),
        ("CharterBackupBehind", "charter_backup_lag_seconds", "30x70", "30x60 700x10"),
        ("CharterBackupFailed", r#"charter_backup_failures_total{step="deletion"}"#, "1x70", "0x60 1x10"),
        ("CharterBackupFailed", r#"charter_backups_total{outcome="failed"}"#, "1x70", "0x60 1x10"),
        ("CharterDegraded", r#"charter_ready{code="store_unwritable"}"#, "_x70 1", "1x70"),
        ("CharterStopHangs", r#"charter_ready{code="stopping"}"#, "_x10 0x60", "0x70"),
        ("CharterCommandsFail", r#"charter_commands_total{outcome="unavailable"}"#, "0x68 9 9", "0+1x70"),
        ("CharterLeaseOld", "charter_lease_age_seconds", "0x70", "0+60x70"),
        ("CharterPublishingUnknown", "charter_publish_lag_events", "0x70", "NaN+0x70"),
        ("CharterDecisionLogCut", "charter_decision_log_cuts_total", "0x70", "0x60 1x10"),
        ("CharterStoreLarge", "charter_store_bytes", "1000000x70", "30000000000x70"),
        ("CharterKeyOld", "charter_key_age_seconds", "0+60x70", "40000000x70"),
        ("CharterTokensEnding", "charter_tokens_ending", "0x70", "1x70"),
        ("CharterModuleRestarts", "charter_module_starts_total", "1x65 2x5", "0+1x70"),
        ("CharterAgentDisconnected", "charter_agents_connected", "2x70", "1x70"),
        ("CharterAgentAlarm", "charter_agents_alarmed", "0x70", "1x70"),
    ];
    let always = [(VERSION, "1x70"), ("charter_agents_enrolled", "2x70"), (r#"up{job="other"}"#, "0x70")];
    let mut healthy = always.to_vec();
    let mut groups = vec![firing(&[(UP, "1x70")], 70, &["CharterNotScraped"])];
    let mut tested = BTreeSet::from(["CharterNotScraped".to_owned()]);
    for (alert, series, good, bad) in cases {
        healthy.push((series, good));
        groups.push(firing(&[&always[..], &[(series, bad)]].concat(), 70, &[alert]));
        tested.insert(alert.to_owned());
    }
    groups.push(firing(&healthy, 70, &[]));
    let down_for_a_day = [(VERSION, "1x9"), (UP, "1x9 0x1500")];
    groups.push(firing(&down_for_a_day, 1_500, &["CharterNotScraped", "CharterServerDown"]));

    assert_eq!(tested, alert_names("server-alerts.yaml"));
    assert_rules_pass("server-alerts.yaml", "1m", &groups);
}

/// Returns a group of tests in which a faulty and a healthy installation differ only in one label, and the alert fires
/// for the faulty installation alone. Each entry of `series` has a name, the faulty values and the healthy values.
fn only_production_fires(label: &str, series: &[[&str; 3]], alert: &str) -> Value {
    let of = |name: &str, installation: &str, values: &str| json!({"series": format!(r#"{name}{{{label}="{installation}",instance="a"}}"#), "values": values});
    let both = |[name, bad, good]: &[&str; 3]| [of(name, "production", bad), of(name, "staging", good)];
    let test = json!({
        "expr": format!("group by ({label}) (ALERTS{{alertname='{alert}', alertstate='firing'}})"),
        "eval_time": "70m",
        "exp_samples": [{"labels": format!(r#"{{{label}="production"}}"#), "value": 1}],
    });
    let series: Vec<_> = series.iter().flat_map(both).collect();
    json!({"name": format!("{alert} by {label}"), "interval": "1m", "input_series": series, "promql_expr_test": [test]})
}

#[test]
#[ignore = "needs promtool: make test SUITE=protocols"]
fn healthy_installation_does_not_hide_the_fault_of_another() {
    let backup = "charter_last_backup_timestamp_seconds";
    let version = "charter_policy_version";
    let mut of_servers = Vec::new();
    let mut of_escalations = Vec::new();
    for label in ["job", "namespace", "cluster"] {
        let mut add =
            |alert, series: &[[&str; 3]]| of_servers.push(only_production_fires(label, series, alert));
        add("CharterBackupMissing", &[[backup, "0x70", "60x70"]]);
        add("CharterBackupOld", &[[backup, "-200000+0x70", "60x70"]]);
        add("CharterNotScraped", &[[version, "9x5 stale", "9x70"]]);
        // The other target is down too, but it has never been a server of Charter.
        add("CharterServerDown", &[[version, "9x5 stale", "_x70"], ["up", "1x5 0x70", "0x70"]]);
        let agents =
            [["charter_agents_connected", "1x70", "5x70"], ["charter_agents_enrolled", "2x70", "5x70"]];
        add("CharterAgentDisconnected", &agents);
        let unreviewed = ["charter_escalations_unreviewed", "0x65 1x5", "3x70"];
        of_escalations.push(only_production_fires(label, &[unreviewed], "CharterBreakGlass"));
    }
    assert_rules_pass("server-alerts.yaml", "1m", &of_servers);
    assert_rules_pass("escalations-alerts.yaml", "1m", &of_escalations);
}

#[test]
fn every_rule_and_panel_keeps_installations_apart() {
    let read = |name: &str| std::fs::read_to_string(format!("{MONITORING}/{name}")).unwrap();
    for rules in [read("server-alerts.yaml"), read("escalations-alerts.yaml")] {
        for merging in ["max(", "min(", "sum(", "count(", "avg(", "group(", "absent("] {
            assert!(!rules.contains(merging), "{merging}");
        }
        for labels in rules.split(" by (").skip(1).chain(rules.split(" on (").skip(1)) {
            assert!(labels.starts_with("cluster, namespace, job"), "{labels}");
        }
    }
    for file in ["server-dashboard.json", "escalations-dashboard.json"] {
        let dashboard: Value = serde_json::from_str(&read(file)).unwrap();
        let panels = dashboard["panels"].as_array().unwrap();
        for target in panels.iter().flat_map(|panel| panel["targets"].as_array().unwrap()) {
            let query = target["expr"].as_str().unwrap();
            for selected in [r#"{job="$job",cluster="$cluster","#, r#""$namespace""#] {
                assert_eq!(query.matches(selected).count(), query.matches("charter_").count(), "{query}");
            }
        }
    }
}

#[test]
#[ignore = "needs promtool: make test SUITE=protocols"]
fn every_metric_that_the_manual_says_to_alert_on_has_a_rule() {
    let manual = include_str!("../../../../docs/reference/metrics.md");
    let table = manual.split_once("**Alert on these").unwrap().1.split("\n\n").nth(1).unwrap();
    let rules = std::fs::read_to_string(format!("{MONITORING}/server-alerts.yaml")).unwrap();
    let rows: Vec<_> = table.lines().skip(2).collect();
    assert!(rows.len() > 5, "{table}");
    for row in rows {
        let mut metrics = row.split(['`', '{']).filter(|word| word.starts_with("charter_"));
        assert!(metrics.any(|metric| rules.contains(metric)), "{row}");
    }
}
