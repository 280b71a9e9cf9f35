//! The page of metrics. The server's table is generated from its descriptions. The rows of escalations and of the other
//! programs are written by hand, and compared with the source here.

use crate::{compat, tree::Tree};

pub(super) const PAGE: &str = "docs/reference/metrics.md";

pub(super) fn table() -> String {
    let mut text = "| metric | type | meaning |\n|---|---|---|\n".to_owned();
    for (name, kind) in charter_server::described_metrics() {
        text +=
            &format!("| `{name}` | {kind} | {} |\n", charter_server::metric_help(name).unwrap_or_default());
    }
    text
}

/// Returns a fault for each of the other metrics that has no row.
pub(super) fn check(tree: &Tree, page: &str) -> Vec<String> {
    let missing = compat::metrics::names(tree).filter(|name| !page.contains(&format!("\n| `{name}` |")));
    missing.map(|name| format!("`{PAGE}` lacks `{name}`")).collect()
}
