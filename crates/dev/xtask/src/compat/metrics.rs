//! The metrics that the server's table of metrics lacks: those of escalations, of a follower, of `sync`, of the
//! connector and of an actor node. Their names are literals in the source, so they are searched for as text.

use super::codes::literals;
use crate::tree::Tree;
use charter_testkit::Surface;

/// The folders whose source records these metrics.
const FOLDERS: &[&str] = &[
    "crates/deploys/actors/src/",
    "crates/sdk/bus-nats/src/",
    "crates/sdk/follower/src/",
    "crates/sdk/sync/src/",
    "crates/escalation/escalation-host/src/",
    "crates/escalation/kubernetes/src/",
];
const PREFIXES: &[&str] = &[
    "charter_actors_",
    "charter_escalation",
    "charter_follower_",
    "charter_kubernetes_",
    "charter_sync_",
    "kube_escalate_",
];

/// Returns the names of the metrics.
pub(crate) fn names(tree: &Tree) -> impl Iterator<Item = &str> {
    literals(tree, FOLDERS).filter(|name| PREFIXES.iter().any(|prefix| name.starts_with(prefix)))
}

pub(super) fn surface(tree: &Tree) -> Surface {
    let mut surface = Surface::default();
    names(tree).for_each(|name| surface.offer(name));
    surface
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tree::File;

    #[test]
    fn renamed_metric_is_reported() {
        let recording = |name: &str| {
            let path = "crates/sdk/follower/src/replica.rs".to_owned();
            let text = format!("gauge!(\"{name}\", \"peer\" => peer)");
            surface(&Tree { files: vec![File { path, text }], ..Tree::default() })
        };
        assert_eq!(
            recording("charter_follower_version")
                .broken_by(&recording("charter_follower_head"), "alarms read it"),
            ["`charter_follower_version` is gone: alarms read it"]
        );
    }
}
