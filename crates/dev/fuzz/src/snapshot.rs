//! Snapshots behind their checksum: one that loads is a policy that answers.

use crate::{fixture_log, questions, seeds::Seeds};
use charter_policy::Policy;
use charter_testkit::{History, to_group, to_user};

pub(crate) fn run(input: &[u8]) -> bool {
    Policy::from_snapshot(input).inspect(questions::check).is_ok()
}

pub(crate) fn seeds() -> Seeds {
    let mut policies = fixture_log::policies()?;
    policies.push(small_policy()?);
    let newest = policies.iter().rev().take(2);
    newest.chain(policies.iter().step_by(50)).map(|policy| Ok(policy.to_snapshot()?)).collect()
}

/// Most bytes of the fixtures' snapshots are texts of the catalog. Most of this one's refer to something.
fn small_policy() -> anyhow::Result<Policy> {
    let key = "game.server.use";
    let history = History::new()
        .keys(&[key], &["server"])
        .object_type("core", "folder")
        .object_type("game", "server")
        .user("ann")
        .group("team", ["ann"])
        .role("user", "both", [key])
        .folder("f", None)
        .folder("g", Some("f"))
        .object("server", "s", Some("g"), Some("ann"))
        .grant("g1", to_group("team").role("user").on("folder", "f"))
        .grant("g2", to_user("ann").keys([key]));
    let mut policy = Policy::new();
    history.events().iter().try_for_each(|(meta, event)| policy.apply(meta, event))?;
    Ok(policy)
}
