//! The page of metrics. The server's table is generated from its descriptions. The rows of escalations and of the other
//! programs are written by hand, and compared with the source here.

use super::codes::literals;
use crate::tree::Tree;
use std::collections::BTreeSet;

pub(super) const PAGE: &str = "docs/reference/metrics.md";

/// The folders that record the metrics which the server's table lacks. Their names are literals in the source.
const FOLDERS: &[&str] = &[
    "crates/extensions/actors/src/",
    "crates/storage/bus-nats/src/",
    "crates/sdk/follower/src/",
    "crates/applications/sync/src/",
    "crates/escalation/escalation-host/src/",
    "crates/extensions/kubernetes/src/",
];
const PREFIXES: &[&str] = &[
    "charter_actors_",
    "charter_escalation",
    "charter_follower_",
    "charter_kubernetes_",
    "charter_sync_",
    "kube_escalate_",
];

pub(super) fn table() -> String {
    let mut text = "| metric | type | meaning |\n|---|---|---|\n".to_owned();
    for (name, kind) in charter_server::described_metrics() {
        text +=
            &format!("| `{name}` | {kind} | {} |\n", charter_server::metric_help(name).unwrap_or_default());
    }
    text
}

/// Returns a fault for each of the other metrics that has no row, and for each row whose metric no source has.
pub(super) fn check(tree: &Tree, page: &str) -> Vec<String> {
    let has_prefix = |name: &&str| PREFIXES.iter().any(|prefix| name.starts_with(prefix));
    let recorded: BTreeSet<&str> = literals(tree, FOLDERS).filter(has_prefix).collect();
    let names_of_rows = page.lines().filter_map(|line| line.strip_prefix("| `")?.split(['`', '{']).next());
    let documented: BTreeSet<&str> = names_of_rows.filter(has_prefix).collect();
    let missing = recorded.difference(&documented).map(|name| format!("`{PAGE}` lacks `{name}`"));
    let unused = documented.difference(&recorded).map(|name| format!("`{PAGE}` has the unused `{name}`"));
    missing.chain(unused).collect()
}
